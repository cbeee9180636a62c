package raftstore

import (
	"os"

	"golang.org/x/sys/unix"
)

// dropFromCache asks the kernel to forget the file's clean pages. It keeps those that are mapped.
func dropFromCache(file *os.File) { _ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED) }
