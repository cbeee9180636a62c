package programtest

import (
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
)

// EnterNamespaces restarts the test binary in private mount and PID namespaces, so that a killed test leaves no mount
// or node behind. The flags of unshare add more namespaces. Unlike disktest.InNamespace, it keeps the rows that -run
// has picked.
func EnterNamespaces(t *testing.T, flags ...string) {
	t.Helper()
	if os.Getpid() == 1 {
		return
	}
	unshare := append([]string{"unshare", "--mount-proc", "--pid", "--kill-child"}, flags...)
	probe := exec.Command(unshare[0], append(unshare[1:], "true")...)
	if out, err := probe.CombinedOutput(); err != nil {
		t.Skipf("nothing can be mounted here: %v: %s", err, out)
	}
	t.Fatal(syscall.Exec(probe.Path, slices.Concat(unshare, os.Args), os.Environ()))
}
