//go:build !linux

package raftstore

import (
	"io/fs"
	"os"
)

func dropFromCache(*os.File) {}

func openToRead(path string) (*os.File, error) { return os.Open(path) }

func surelyNames(string, fs.FileInfo) bool { return false }
