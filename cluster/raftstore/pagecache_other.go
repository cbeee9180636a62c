//go:build !linux

package raftstore

import "os"

func dropFromCache(*os.File) {}
