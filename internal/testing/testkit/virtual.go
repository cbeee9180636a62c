package testkit

import (
	"os"
	"os/signal"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/system/machine"
	"jeton/internal/testing/memnet"
)

// machines has the machine of each test that runs in virtual time, by its testing.TB.
var machines sync.Map

// Virtual runs a story in virtual time, on a network in memory. Time passes only while every goroutine
// waits, so a sleep costs nothing, and a busy computer makes nobody miss a deadline. The nodes,
// servers, clients and commands that the test kits make for t use that network.
//
// t.Parallel and t.Run must be called outside. With the race detector, which can crash in virtual time
// (golang/go#78156), or with the build tag realtime, the story runs on real sockets and the real clock.
func Virtual(t *testing.T, story func(t *testing.T)) {
	t.Helper()
	if RealTime {
		story(t)
		return
	}
	startSignals()
	present := time.Now().Round(0)
	skipped, bubble := false, ""
	defer reportLeaks(t, &bubble)
	synctest.Test(t, func(t *testing.T) {
		bubble = currentBubble()
		defer func() { skipped = t.Skipped() }()
		// The clock begins in 2000, but files get the real time, and certificates are valid for it.
		time.Sleep(time.Until(present))
		network, booted := memnet.New(), time.Now().Add(-time.Hour)
		machines.Store(t, machine.Machine{Network: network, Clock: func() time.Duration { return time.Since(booted) }, PollFiles: true})
		t.Cleanup(func() {
			machines.Delete(t)
			network.Close()
			// Time stops with the story, and a goroutine that still waits for a timeout would count as a leak.
			time.Sleep(time.Hour)
		})
		story(t)
	})
	if skipped { // synctest would report a pass
		t.SkipNow()
	}
}

// OnlyVirtual skips the test if Virtual would use the real clock. The reason says what would go wrong.
func OnlyVirtual(t testing.TB, reason string) {
	t.Helper()
	if RealTime {
		t.Skip("the race detector is on, so " + reason)
	}
}

// startSignals starts the goroutines of os/signal, which the first command would start within virtual
// time. They never count as waiting there.
var startSignals = sync.OnceFunc(func() {
	c := make(chan os.Signal, 1)
	signal.Notify(c, os.Interrupt)
	signal.Stop(c)
})

// Machine returns the machine on which the test runs: the real one, except within Virtual. Its
// disk always has room, so that no test depends on how full the real disk is.
func Machine(t testing.TB) machine.Machine {
	found, _ := machines.Load(t)
	m, _ := found.(machine.Machine)
	m.MeasureDisk = func(string) machine.Disk { return machine.Disk{Bytes: 100 << 30, FreeBytes: 80 << 30} }
	m.MeasureMemory = func() machine.Memory { return machine.Memory{Limit: 16 << 30, High: machine.Unlimited} }
	return m
}

// IsVirtual reports whether the test runs in virtual time.
func IsVirtual(t testing.TB) bool { return Machine(t).Network != nil }

// Case takes the place of t.Run within Virtual. It names the case if the test fails during it.
func Case(t *testing.T, name string, run func(t *testing.T)) {
	t.Helper()
	failedBefore := t.Failed()
	defer func() {
		if t.Failed() && !failedBefore {
			t.Logf("the first failure was in the case %q", name)
		}
	}()
	run(t)
}
