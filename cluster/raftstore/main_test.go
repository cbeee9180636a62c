package raftstore

import (
	"testing"

	"jeton/internal/system/machine"
	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) {
	testkit.Tune()
	machine.TestSkipsSyncs.Store(0) // syncs are a part of what this package tests
	m.Run()
}
