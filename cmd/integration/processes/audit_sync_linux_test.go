package processes_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// thinVolume is ext4 on a sparse file. While its pool is full, writes succeed and syncs fail.
type thinVolume struct {
	t         *testing.T
	pool, dir string
}

func newThinVolume(t *testing.T) thinVolume {
	t.Helper()
	v := thinVolume{t, t.TempDir(), t.TempDir()}
	if err := syscall.Mount("tmpfs", v.pool, "tmpfs", 0, "size=16m"); err != nil {
		t.Skipf("nothing can be mounted here: %v", err)
	}
	t.Cleanup(func() {
		_ = syscall.Unmount(v.dir, syscall.MNT_DETACH)
		_ = syscall.Unmount(v.pool, syscall.MNT_DETACH)
	})
	image := filepath.Join(v.pool, "image")
	v.run("mkfs.ext4", "-q", "-b", "4096", "-O", "^has_journal", image, "64M")
	v.run("mount", "-o", "loop,errors=continue", image, v.dir)
	return v
}

func (v thinVolume) run(name string, args ...string) {
	v.t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		v.t.Skipf("only root on a machine with loop devices can make a thin volume: %v: %s", err, out)
	}
}

func (v thinVolume) fillPool() (free func()) {
	v.run("sync", "-f", v.dir)
	filler := filepath.Join(v.pool, "filler")
	_ = os.WriteFile(filler, make([]byte, 16<<20), 0o600) // it fails once the pool is full
	return func() { v.run("rm", filler) }
}

func TestAnAuditSearchIsIncompleteAfterAFailedSync(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	volume := newThinVolume(t)
	flags := slices.Concat(auditOn, []string{"-E", "path.logs=" + filepath.Join(volume.dir, "logs")})
	node := programtest.NewProcess(t, "node0")
	node.Start(flags...)
	url := node.Ready()

	free := volume.fillPool()
	for i := range 40 {
		if status, body, err := programtest.Send(http.MethodPost, fmt.Sprint(url, tokensPath, "t", i), ""); status != http.StatusOK {
			t.Fatal(body, err)
		}
	}
	node.Terminate() // it syncs the files
	if !node.Logged("cannot sync the audit log") {
		t.Error("the node has not logged the failure")
	}
	free()

	node.Start(flags...)
	complete, problems := searchChanges(t, node.Ready(), "")
	if complete || !strings.Contains(problems, "because its disk failed to store them") {
		t.Errorf("complete is %v, with the problems %q", complete, problems)
	}
}
