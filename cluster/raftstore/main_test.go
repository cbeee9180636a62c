package raftstore

import (
	"testing"

	"jeton/internal/system/fsync"
	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) {
	testkit.Tune()
	fsync.TestSkips.Store(0) // syncs are a part of what this package tests
	m.Run()
}
