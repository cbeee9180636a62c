package raftstore

import (
	"os"

	"golang.org/x/sys/unix"
)

// dropFromCache asks the kernel to forget the file's clean pages. It keeps those that are mapped.
//
// It also ends readahead for this descriptor. A recent Linux reads ahead in groups of pages, and fails each group as
// a whole, so one bad page would make its intact neighbours unreadable.
func dropFromCache(file *os.File) {
	if raw, err := file.SyscallConn(); err == nil { // unlike Fd, it is safe while the store closes
		_ = raw.Control(func(fd uintptr) {
			_ = unix.Fadvise(int(fd), 0, 0, unix.FADV_RANDOM)
			_ = unix.Fadvise(int(fd), 0, 0, unix.FADV_DONTNEED)
		})
	}
}

// hasName reports whether an open file still has a name, and whether that is known. Unlike os.Stat, it does not ask
// for the file's times, which would make Linux store a new time at the next write.
func hasName(file *os.File) (named, known bool) {
	var info unix.Statx_t
	err := unix.Statx(int(file.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_NLINK, &info)
	return info.Nlink > 0, err == nil && info.Mask&unix.STATX_NLINK != 0
}
