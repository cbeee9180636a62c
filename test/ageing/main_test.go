//go:build linux

package ageing

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

var (
	percent     = flag.Int("ageing.percent", 100, "the length of the long forms, as a percentage")
	programFlag = flag.String("ageing.program", "", "test this program, such as an earlier release, instead of building one")
)

var (
	// program returns the path of the program under test.
	program func() (string, error)
	// errNoMounts says why the tests have no mount namespace.
	errNoMounts error
)

func TestMain(m *testing.M) {
	errNoMounts = enterNamespaces()
	dir, err := os.MkdirTemp("", "jeton-ageing-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	program = sync.OnceValues(func() (string, error) {
		if *programFlag != "" {
			return *programFlag, nil
		}
		return programtest.Build(dir)
	})
	testkit.Main(m)
}

// enterNamespaces restarts the test binary in private namespaces, so that a killed test leaves no volume or node behind.
func enterNamespaces() error {
	const insideEnv = "AGEING_OWN_MOUNTS"
	if os.Getenv(insideEnv) != "" {
		return nil
	}
	unshare := []string{"unshare", "--map-root-user", "--mount", "--pid", "--kill-child"}
	probe := exec.Command(unshare[0], append(unshare[1:], "true")...)
	if out, err := probe.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return syscall.Exec(probe.Path, slices.Concat(unshare, os.Args), append(os.Environ(), insideEnv+"=1"))
}

// length returns how often a test repeats its step.
func length(short, full int) int {
	if !testkit.Ageing.Chosen() {
		return short
	}
	return max(short, full**percent/100)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
