//go:build unix && !linux

package raftstore

import (
	"os"
	"syscall"
)

func dropFromCache(*os.File) {}

func hasName(file *os.File) (named, known bool) {
	var info syscall.Stat_t
	err := syscall.Fstat(int(file.Fd()), &info)
	return info.Nlink > 0, err == nil
}
