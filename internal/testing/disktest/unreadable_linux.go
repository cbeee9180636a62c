package disktest

import (
	"bytes"
	"os"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

const blockSize = 4096

// FailReads makes reads of a file on a Btrfs fail with EIO, in the blocks at the offsets, or in all blocks if no
// offset is given. It flips a bit of each block in the image, and undo flips it back.
//
// As on any disk, a block stays readable while a process has it mapped, and a write of the whole block cures it.
func (d Disk) FailReads(t testing.TB, path string, offsets ...int64) (undo func()) {
	t.Helper()
	undo = d.Rot(t, path, offsets...)
	file, err := os.Open(path)
	must(t, err)
	defer file.Close()
	must(t, unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED))
	return undo
}

// Rot is like FailReads, but leaves the intact blocks in the page cache.
func (d Disk) Rot(t testing.TB, path string, offsets ...int64) (undo func()) {
	t.Helper()
	file, err := os.Open(path)
	must(t, err)
	defer file.Close()
	must(t, file.Sync())
	if len(offsets) == 0 {
		info, err := file.Stat()
		must(t, err)
		for offset := int64(0); offset < info.Size(); offset += blockSize {
			offsets = append(offsets, offset)
		}
	}
	flipped := map[int64][]byte{}
	for _, offset := range offsets {
		if address, stored := addressOf(t, file, offset/blockSize*blockSize); stored && flipped[address] == nil {
			flipped[address] = d.flip(t, address, nil)
		}
	}
	return func() {
		for address, block := range flipped {
			d.flip(t, address, block)
		}
	}
}

// flip changes a bit of a block, and returns the block. It leaves a block alone that differs from a non-nil
// expected, because the file system has reused that block.
func (d Disk) flip(t testing.TB, address int64, expected []byte) []byte {
	t.Helper()
	image, err := os.OpenFile(d.image, os.O_RDWR, 0)
	must(t, err)
	defer image.Close()
	block := make([]byte, blockSize)
	_, err = image.ReadAt(block, address)
	must(t, err)
	if expected == nil || bytes.Equal(block, expected) {
		block[0] ^= 1
		_, err = image.WriteAt(block[:1], address)
		must(t, err)
	}
	return block
}

// addressOf returns where the disk stores the byte at an offset. A hole is not stored.
func addressOf(t testing.TB, file *os.File, offset int64) (address int64, stored bool) {
	t.Helper()
	const fiemap = 0xC020660B // FS_IOC_FIEMAP

	request := struct { // a struct fiemap with one extent
		start, length      int64
		_, found, count, _ uint32
		logical, physical  int64
		_                  [40]byte
	}{start: offset, length: 1, count: 1}
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, file.Fd(), fiemap, uintptr(unsafe.Pointer(&request))); errno != 0 {
		t.Fatal(errno)
	}
	return request.physical + offset - request.logical, request.found == 1
}
