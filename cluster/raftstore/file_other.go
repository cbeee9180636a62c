//go:build !unix

package raftstore

import "os"

func dropFromCache(*os.File) {}

func hasName(*os.File) (named, known bool) { return false, false }
