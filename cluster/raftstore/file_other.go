//go:build !unix

package raftstore

import "os"

func dropFromCache(*os.File) {}

func surelyLinked(*os.File) bool { return false }
