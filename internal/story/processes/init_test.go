package processes_test

import (
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/programtest"
)

func TestInitCreatesAClusterOnce(t *testing.T) {
	t.Parallel()
	p := programtest.NewProcess(t, "node0")
	initialize := func() programtest.Outcome {
		args := []string{"init", "-E", "node.name=node0", "-E", "path.data=" + filepath.Join(p.Dir, "data"), "--config", filepath.Join(p.Dir, "config")}
		return programtest.Finish(t, programtest.Command(t, append(args, p.Ports...)...))
	}

	first := initialize()
	if first.Code != exitOK || !strings.HasPrefix(first.Stdout, "node0 is the first node of the cluster [jeton] (") {
		t.Fatalf("the first time: %+v", first)
	}
	if again := initialize(); again.Code != 1 || !strings.Contains(again.Stderr, "already belongs to a cluster, so nothing was changed") {
		t.Errorf("the second time: %+v", again)
	}

	p.Start()
	programtest.WaitGreen(t, p.Ready(), 1)
	_, uuid, _ := strings.Cut(first.Stdout, "(")
	if uuid, _, _ = strings.Cut(uuid, ")"); !p.Logged(uuid) {
		t.Errorf("the node does not run the cluster %s", uuid)
	}
}
