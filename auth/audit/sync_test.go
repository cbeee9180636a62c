package audit

import (
	"io/fs"
	"sync/atomic"
	"syscall"
	"testing"

	"jeton/internal/system/machine"
)

// failingSync is a file on a disk that takes writes, and then loses them.
type failingSync struct{ file }

func (failingSync) Sync() error { return syscall.EIO }

func TestEveryFailedSyncIsCountedAndReported(t *testing.T) {
	if machine.SyncsSkipped() {
		t.Fatal("this test needs syncs")
	}
	var reported atomic.Uint64
	o := options(t)
	o.MaxSize, o.SyncFailed = 1, func() { reported.Add(1) }
	o.open = func(path string) (file, fs.FileInfo, error) {
		f, info, err := openFile(path)
		return failingSync{f}, info, err
	}
	l := opened(t, o)
	want := func(when string, failures uint64) {
		t.Helper()
		if reported.Load() != failures || l.Stats().WriteErrors != failures {
			t.Errorf("after %s: %d reported, %+v", when, reported.Load(), l.Stats())
		}
	}
	l.Record(event(0))
	if l.Sync(t.Context()) == nil {
		t.Error("the sync succeeded")
	}
	want("a sync", 1)
	l.Record(event(1))
	l.Drain(t.Context())
	want("a rollover", 2)
	closed(t, l)
	want("the stop", 3)
}
