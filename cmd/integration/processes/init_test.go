package processes_test

import (
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
)

func initialize(t *testing.T, p *programtest.Process) programtest.Outcome {
	t.Helper()
	args := []string{"init", "-E", "node.name=" + p.Name, "-E", "path.data=" + filepath.Join(p.Dir, "data"), "--config", filepath.Join(p.Dir, "config")}
	return programtest.Finish(t, programtest.Command(t, append(args, p.Ports...)...))
}

func TestInitDoesNotResumeAJoin(t *testing.T) {
	t.Parallel()
	member, p := programtest.NewProcess(t, "node0"), programtest.NewProcess(t, "node0")
	member.Start("--bootstrap")
	p.Start("--join", strings.TrimSpace(programtest.MustClient(t, member.Ready(), "node", "join-token")))
	p.WaitLogged("the cluster refused this node")
	<-p.Gone

	if o := initialize(t, p); o.Code != 1 || !strings.Contains(o.Stderr, "has begun to join a cluster, so nothing was changed") {
		t.Errorf("%+v", o)
	}
}

func TestInitCreatesAClusterOnce(t *testing.T) {
	t.Parallel()
	p := programtest.NewProcess(t, "node0")

	first := initialize(t, p)
	if first.Code != exit.OK || !strings.HasPrefix(first.Stdout, "node0 is the first node of the cluster [jeton] (") {
		t.Fatalf("the first time: %+v", first)
	}
	if again := initialize(t, p); again.Code != 1 || !strings.Contains(again.Stderr, "already belongs to a cluster, so nothing was changed") {
		t.Errorf("the second time: %+v", again)
	}

	p.Start()
	programtest.WaitGreen(t, p.Ready(), 1)
	_, uuid, _ := strings.Cut(first.Stdout, "(")
	if uuid, _, _ = strings.Cut(uuid, ")"); !p.Logged(uuid) {
		t.Errorf("the node does not run the cluster %s", uuid)
	}
}
