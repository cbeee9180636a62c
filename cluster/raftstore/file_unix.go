//go:build unix && !linux

package raftstore

import (
	"os"
	"syscall"
)

func dropFromCache(*os.File) {}

func surelyLinked(file *os.File) bool {
	var info syscall.Stat_t
	return syscall.Fstat(int(file.Fd()), &info) == nil && info.Nlink > 0
}
