package operations_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	system "jeton/internal/system/machine"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

// smallDiskVariable tells the test's second process where to mount the disk.
const smallDiskVariable = "TEST_SMALL_DISK"

// rerunInMountNamespace runs the test in a second process, so that even a test that is killed leaves no mount behind.
func rerunInMountNamespace(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can mount a small disk")
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), smallDiskVariable+"="+t.TempDir())
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	out, err := cmd.CombinedOutput()
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EACCES) || bytes.Contains(out, []byte("--- SKIP")) {
		t.Skipf("nothing can be mounted here: %v %s", err, out)
	}
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func TestANodeWarnsBeforeARealDiskIsFull(t *testing.T) {
	t.Parallel()
	disk := os.Getenv(smallDiskVariable)
	if disk == "" {
		rerunInMountNamespace(t)
		return
	}
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=80m,nr_inodes=200"); err != nil {
		t.Skipf("nothing can be mounted here: %v", err)
	}
	testkit.Virtual(t, func(t *testing.T) {
		w := start(t, 1, func(_ string, o *node.Options) {
			o.Settings.PathData, o.Machine.MeasureDisk = filepath.Join(disk, "data"), nil
		})
		n, ballast := w.Nodes[0], filepath.Join(disk, "ballast")
		w.measures(n, "jeton_disk_free_bytes", 70*mib, 80*mib)
		w.prints(n, "status -o json", `"attention": []`)

		if err := os.WriteFile(ballast, make([]byte, 20*mib), 0o600); err != nil {
			t.Fatal(err)
		}
		w.prints(n, "status", "the disk of path.data at node0 is nearly full", "of 80mb is free")
		if err := os.Remove(ballast); err != nil {
			t.Fatal(err)
		}
		w.measures(n, "jeton_disk_low", 0, 0)

		for i := range 175 {
			if err := os.WriteFile(fmt.Sprint(ballast, i), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		w.prints(n, "status", "of 200 inodes are free")
	})
}

func TestASnapshotThatFillsTheDiskGivesItsSpaceBack(t *testing.T) {
	t.Parallel()
	disk := os.Getenv(smallDiskVariable)
	if disk == "" {
		rerunInMountNamespace(t)
		return
	}
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=40m"); err != nil {
		t.Skipf("nothing can be mounted here: %v", err)
	}
	testkit.Virtual(t, func(t *testing.T) { // so the node believes that its disk has room
		w := start(t, 1, func(_ string, o *node.Options) { o.Settings.PathData = filepath.Join(disk, "data") })
		free := func() uint64 { return system.Machine{}.Disk(disk).FreeBytes }
		w.storeLargestRoles(3)
		if err := os.WriteFile(filepath.Join(disk, "ballast"), make([]byte, free()-2*mib), 0o600); err != nil {
			t.Fatal(err)
		}
		w.Nodes[0].Stop()
		w.logs(w.Nodes[0], "no snapshot was written before the stop")
		if free() < mib {
			t.Errorf("only %d bytes of 2 MiB are still free", free())
		}
	})
}
