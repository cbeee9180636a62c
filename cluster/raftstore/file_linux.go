package raftstore

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// dropFromCache asks the kernel to forget the file's clean pages. It keeps those that are mapped.
func dropFromCache(file *os.File) { _ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED) }

// Every write of the log also reads the file and checks its name. In the usual ways, both would change the file's
// times, which made a write 8 % slower on ext4.

// openToRead opens a file whose reads leave its access time alone, if the caller owns the file.
func openToRead(path string) (*os.File, error) {
	if file, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOATIME, 0); err == nil {
		return file, nil
	}
	return os.Open(path)
}

// surelyNames reports true only if a path names a file. It does not ask for the file's times, because Linux would
// then store a new time at the next write.
func surelyNames(path string, file fs.FileInfo) bool {
	var named unix.Statx_t
	opened, ok := file.Sys().(*syscall.Stat_t)
	return ok && unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO, &named) == nil &&
		named.Ino == opened.Ino && unix.Mkdev(named.Dev_major, named.Dev_minor) == uint64(opened.Dev) //nolint:unconvert // Dev has 32 bits on some processors
}
