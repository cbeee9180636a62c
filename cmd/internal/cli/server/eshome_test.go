package server

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/cli"
)

// A node that followed ES_HOME would accept the users and tokens of an Elasticsearch on the same machine.
func TestANodeSaysThatItDoesNotReadESHome(t *testing.T) {
	home := t.TempDir()
	config := filepath.Join(home, "config")
	start := func(named, wantDir string, wantWarning bool) {
		t.Helper()
		var log strings.Builder
		p := &cli.Program{Stdout: io.Discard, Stderr: &log, Environ: []string{"ES_HOME=" + home}}
		o, err := nodeOptions(p, startOptions{config: cli.ConfigFlags{Dir: named}})
		p.CloseLog()
		if warned := strings.Contains(log.String(), "or ES_HOME is not read"); err != nil || o.ConfigDir != wantDir || warned != wantWarning {
			t.Errorf("the node reads %q (%v) and logs %q; want %q, and a warning: %t", o.ConfigDir, err, log.String(), wantDir, wantWarning)
		}
	}

	t.Chdir(t.TempDir())
	start("", "config", false)
	if err := os.Mkdir(config, 0o700); err != nil {
		t.Fatal(err)
	}
	start("", "config", true)
	start(config, config, false)
	t.Chdir(home)
	start("", "config", false)
}
