package testkit

import (
	"flag"
	"os"
	"runtime/debug"
	"testing"

	"jeton/internal/system/machine"
)

// lastingDir is the temporary directory from before Tune. Files that outlive the tests must not take memory.
var lastingDir = os.TempDir()

// Tune trades memory for time, in a package whose tests take long. TestMain calls it, directly or
// through Main. The garbage collector runs less often, unless GOGC is set. Temporary files are in memory, unless
// TMPDIR is set. The test's own process skips syncs, because not every machine has a directory in memory.
//
// Benchmarks must measure the real disk and the usual collector, so Tune changes nothing for them. The same holds for
// runs with RealTime, in which a slow disk brings about other orders of events.
func Tune() {
	if !flag.Parsed() {
		flag.Parse()
	}
	if RealTime || benchmarking() {
		return
	}
	machine.TestSkipsSyncs.Add(1)
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
	if dir, ok := memoryDir(); ok && os.Getenv("TMPDIR") == "" {
		_ = os.Setenv("TMPDIR", dir) // the disk works too
	}
}

// RealSyncs makes the whole process sync again until the test ends. Call it before a node starts, because
// the Raft log reads this setting only when it is opened.
func RealSyncs(t testing.TB) {
	machine.TestSkipsSyncs.Add(-1)
	t.Cleanup(func() { machine.TestSkipsSyncs.Add(1) })
}

func benchmarking() bool { return flag.Lookup("test.bench").Value.String() != "" }
