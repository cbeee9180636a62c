//go:build linux

package mishaps

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

var (
	baseline    = flag.String("mishaps.baseline", "66b49c23", "compare with the release of this commit; the default is the last release without self-repair")
	programFlag = flag.String("mishaps.program", "", "test this program instead of building one")
)

func TestMain(m *testing.M) {
	testkit.Parallel = 32                       // the rows mostly wait
	programtest.HTTP.Timeout = 10 * time.Second // a revocation may wait for a lease, but no node is restarted meanwhile
	testkit.Main(m)
}

// enterNamespaces restarts the test binary in private namespaces, so that a killed test leaves no mount or node behind.
// Unlike disktest.InNamespace, it keeps the rows that -run has picked.
func enterNamespaces(t *testing.T) {
	if os.Getpid() == 1 {
		return
	}
	unshare := []string{"unshare", "--mount-proc", "--pid", "--kill-child"}
	probe := exec.Command(unshare[0], append(unshare[1:], "true")...)
	if out, err := probe.CombinedOutput(); err != nil {
		t.Skipf("nothing can be mounted here: %v: %s", err, out)
	}
	must(t, syscall.Exec(probe.Path, slices.Concat(unshare, os.Args), os.Environ()))
}

// install copies a program to where the nodes' account can run it.
func install(t *testing.T, program string) string {
	dir := t.TempDir()
	programtest.RunIn(t, dir, "install", program, "jeton")
	programtest.RunIn(t, dir, "chmod", "755", ".", "..")
	return filepath.Join(dir, "jeton")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
