package cluster_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
)

// With a mistyped name, a node would start with the default settings and bootstrap a cluster.
func TestAConfigDirectoryThatWasNamedMustExist(t *testing.T) {
	t.Chdir(t.TempDir())
	missing := filepath.Join(t.TempDir(), "jetn")
	for _, command := range []string{"start", "ready", "node recover"} {
		for _, named := range []struct{ flags, environ []string }{
			{flags: []string{"--config", missing}},
			{environ: []string{"JETON_PATH_CONF=" + missing}},
		} {
			commandtest.Jeton(t, named.environ, "", append(strings.Fields(command), named.flags...)...).Expect(t, exit.Failed, "",
				"jeton: the config directory cannot be used: stat "+missing+": no such file or directory; correct --config or JETON_PATH_CONF, or create the directory\n")
		}
	}
	if left, err := os.ReadDir("."); err != nil || len(left) > 0 {
		t.Errorf("a refused start left %v, %v", left, err)
	}
	if _, err := os.Stat(missing); err == nil {
		t.Error("the directory was created")
	}
}

func TestAnUnknownSettingPreventsTheStart(t *testing.T) {
	commandtest.Jeton(t, nil, "", "start", "--config", t.TempDir(), "-E", "nod.name=x").Expect(t, exit.Failed, "", "jeton: unknown setting [nod.name] in -E: did you mean [node.name]?\n")
}
