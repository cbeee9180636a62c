package disktest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// Ext4 mounts an ext4 of 16 MiB, on which writeback can fail.
func Ext4(t testing.TB) Disk {
	t.Helper()
	// Without flex_bg, the inodes and the journal precede every file's data.
	return mount(t, 16<<20, "loop", "mkfs.ext4", "-b", fmt.Sprint(blockSize), "-O", "^flex_bg")
}

// FailWriteback makes the device of an Ext4 end before the file's block at an offset, until undo is called. Writes of
// that block still reach the page cache, but their writeback fails with EIO, and the device keeps the old content.
// The same holds for all later blocks of the device. The journal keeps working, so the file system stays writable.
func (d Disk) FailWriteback(t testing.TB, path string, offset int64) (undo func()) {
	t.Helper()
	file, err := os.Open(path)
	must(t, err)
	defer file.Close()
	address, stored := addressOf(t, file, offset/blockSize*blockSize)
	if !stored || address == 0 {
		t.Fatalf("%s has no block at %d yet; sync it first", path, offset)
	}
	d.limitDevice(t, uint64(address))
	return func() { d.limitDevice(t, 0) }
}

// limitDevice sets the size of the loop device. Zero is the size of the image.
func (d Disk) limitDevice(t testing.TB, size uint64) {
	t.Helper()
	var root unix.Stat_t
	must(t, unix.Stat(d.Dir, &root))
	name, err := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(root.Dev), unix.Minor(root.Dev)))
	must(t, err)
	device, err := os.Open(filepath.Join("/dev", filepath.Base(name)))
	must(t, err)
	defer device.Close()
	status, err := unix.IoctlLoopGetStatus64(int(device.Fd()))
	must(t, err)
	status.Sizelimit = size
	must(t, unix.IoctlLoopSetStatus64(int(device.Fd()), status))
}

// AfterPowerCut mounts a copy of an Ext4's device, which lacks whatever is only in the page cache.
func (d Disk) AfterPowerCut(t testing.TB) Disk {
	t.Helper()
	content, err := os.ReadFile(d.image)
	must(t, err)
	image := filepath.Join(t.TempDir(), "image")
	must(t, os.WriteFile(image, content, 0o600))
	return mountImage(t, image, "loop")
}
