package disktest

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"jeton/internal/testing/testkit"
)

// insideVariable is set in a process that has its own mount namespace.
const insideVariable = "TEST_MOUNT_NAMESPACE"

// InNamespace runs a test in a second process with its own mount namespace, so that even a test that is killed
// leaves no mount behind. That process gets the flags that the test's package defines.
func InNamespace(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	if os.Getenv(insideVariable) != "" {
		testkit.RealSyncs(t)
		test(t)
		return
	}
	if os.Geteuid() != 0 {
		t.Skip("only root can mount a disk")
	}
	cmd := secondProcess(t, insideVariable)
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	out, err := cmd.CombinedOutput()
	if errors.Is(err, os.ErrPermission) || err == nil && bytes.Contains(out, []byte("--- SKIP")) {
		t.Skipf("nothing can be mounted here: %v %s", err, out)
	}
	t.Logf("%s", out)
	must(t, err)
}

// secondProcess returns a command that runs the test again, with a variable set.
func secondProcess(t *testing.T, variable string) *exec.Cmd {
	args := []string{"-test.v", "-test.run=^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"}
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") || f.Name == "test.timeout" {
			args = append(args, "-"+f.Name+"="+f.Value.String())
		}
	})
	cmd := exec.CommandContext(t.Context(), os.Args[0], args...)
	cmd.Env = append(os.Environ(), variable+"=1")
	return cmd
}

// Disk is a file system that stays mounted until its test ends. The process must have its own mount namespace.
type Disk struct {
	Dir   string // the mount point
	image string
}

// Btrfs mounts a btrfs of 256 MiB, on which reads can fail.
func Btrfs(t testing.TB) Disk {
	t.Helper()
	// With these options, even a small file has its own block, whose address is its offset in the image.
	return mount(t, 256<<20, "loop,max_inline=0,nodiscard", "mkfs.btrfs", "--mixed", "--data=single", "--metadata=single")
}

// DefaultBtrfs mounts a btrfs with the usual layout, whose data can run out of space before its metadata.
func DefaultBtrfs(t testing.TB) Disk {
	t.Helper()
	return mount(t, 256<<20, "loop", "mkfs.btrfs")
}

// XFS mounts an XFS of 300 MiB, which is the smallest size.
func XFS(t testing.TB) Disk {
	t.Helper()
	return mount(t, 300<<20, "loop", "mkfs.xfs")
}

// Tmpfs creates the directory dir, and mounts a tmpfs of that size there.
func Tmpfs(t testing.TB, dir string, size int64) Disk {
	t.Helper()
	must(t, os.Mkdir(dir, 0o700))
	runOrSkip(t, "mount", "-t", "tmpfs", "-o", fmt.Sprintf("size=%d,mode=0700", size), "tmpfs", dir)
	t.Cleanup(func() { must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	return Disk{Dir: dir}
}

func mount(t testing.TB, size int64, options string, mkfs ...string) Disk {
	t.Helper()
	image := filepath.Join(t.TempDir(), "image")
	must(t, errors.Join(os.WriteFile(image, nil, 0o600), os.Truncate(image, size)))
	runOrSkip(t, append(mkfs, image)...)
	return mountImage(t, image, options)
}

func mountImage(t testing.TB, image, options string) Disk {
	t.Helper()
	d := Disk{Dir: t.TempDir(), image: image}
	runOrSkip(t, "mount", "-o", options, d.image, d.Dir)
	t.Cleanup(func() { must(t, syscall.Unmount(d.Dir, syscall.MNT_DETACH)) }) // that also frees the loop device
	return d
}

func runOrSkip(t testing.TB, words ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), words[0], words[1:]...).CombinedOutput(); err != nil {
		t.Skipf("nothing can be mounted here: %v %s", err, out)
	}
}

// Fill uses up the disk's space, until undo is called.
func (d Disk) Fill(t testing.TB) (undo func()) {
	t.Helper()
	dir := filepath.Join(d.Dir, "ballast")
	must(t, os.Mkdir(dir, 0o700))
	file, err := os.Create(filepath.Join(dir, "large"))
	must(t, err)
	defer file.Close()
	for size, step := int64(0), int64(64<<20); step >= blockSize; step /= 2 {
		for syscall.Fallocate(int(file.Fd()), 0, size, step) == nil {
			size += step
		}
	}
	for i := 0; err == nil; i++ {
		err = os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), make([]byte, blockSize), 0o600)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	return func() { must(t, os.RemoveAll(dir)) }
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
