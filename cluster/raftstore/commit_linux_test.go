package raftstore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"

	"jeton/internal/integrity"
	"jeton/internal/testing/disktest"
	"jeton/internal/testing/testkit"
)

// waitingWrite is an append whose meta page the disk does not sync.
type waitingWrite struct {
	*Store
	dir    string
	faults *disktest.Faults
	result chan error
	cancel context.CancelFunc // ends the retries
}

func failFromSecondSync(faults *disktest.Faults) {
	var commitSyncs atomic.Int32
	faults.Fail(func(call disktest.Call) bool {
		if call.Op == disktest.Fdatasync {
			commitSyncs.Add(1)
		}
		return commitSyncs.Load() >= 2 && (call.Op == disktest.Fdatasync || call.Op == disktest.Fsync)
	})
}

func withWaitingWrite(t *testing.T, story func(*testing.T, waitingWrite)) {
	t.Parallel()
	disktest.WithFaults(t, func(t *testing.T, faults *disktest.Faults) {
		synctest.Test(t, func(t *testing.T) {
			w := waitingWrite{dir: t.TempDir(), faults: faults, result: make(chan error, 1)}
			var err error
			if w.Store, err = Open(w.dir, hclog.NewNullLogger()); err != nil {
				t.Fatal(err)
			}
			defer w.Close()
			ctx, cancel := context.WithCancel(t.Context())
			w.cancel = cancel
			w.RetryUntil(ctx)
			failFromSecondSync(faults)
			go func() { w.result <- w.Log.StoreLog(&raft.Log{Index: 1, Term: 1}) }()
			if time.Sleep(time.Minute); len(w.result) > 0 {
				t.Fatalf("the write has ended with %v", <-w.result)
			}
			story(t, w)
		})
	})
}

func TestAWriteThatHasTakenEffectSucceedsOnceTheDiskDoes(t *testing.T) {
	withWaitingWrite(t, func(t *testing.T, w waitingWrite) {
		w.faults.Heal()
		if err := errors.Join(<-w.result, w.Log.StoreLog(&raft.Log{Index: 2, Term: 1}), w.Log.GetLog(1, new(raft.Log))); err != nil {
			t.Error(err)
		}
	})
}

func TestACloseEndsAWaitingWrite(t *testing.T) {
	withWaitingWrite(t, func(t *testing.T, w waitingWrite) {
		if err := w.Close(); err != nil {
			t.Error(err)
		}
		testkit.WantError(t, <-w.result, errUnfinished.Error())
	})
}

func TestNoWriteFollowsAWriteThatWasGivenUp(t *testing.T) {
	withWaitingWrite(t, func(t *testing.T, w waitingWrite) {
		w.cancel()
		testkit.WantError(t, <-w.result, errUnfinished.Error())
		w.faults.Heal()
		if err := w.Stable.SetUint64([]byte(KeyTerm), 2); !errors.Is(err, errUnfinished) {
			t.Errorf("the next write ends with %v", err)
		}
	})
}

func TestAWaitingWriteReportsThatItsFileWasMoved(t *testing.T) {
	withWaitingWrite(t, func(t *testing.T, w waitingWrite) {
		if err := os.Rename(filepath.Join(w.dir, logFile), filepath.Join(w.dir, "away")); err != nil {
			t.Fatal(err)
		}
		if err := <-w.result; err == nil || w.Broken() == nil || !w.Broken().Is(integrity.ErrMoved) {
			t.Errorf("the write has ended with %v", err)
		}
	})
}

func TestAWriteDuringAStartDoesNotWaitForever(t *testing.T) {
	t.Parallel()
	disktest.WithFaults(t, func(t *testing.T, faults *disktest.Faults) {
		synctest.Test(t, func(t *testing.T) {
			s, err := Open(t.TempDir(), hclog.NewNullLogger())
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			failFromSecondSync(faults)
			if err := s.SetOwner("self"); !errors.Is(err, errUnfinished) {
				t.Errorf("the write has ended with %v", err)
			}
		})
	})
}

func TestALogThatCannotBeMappedAgainIsGivenUpButIntact(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, err := Open(dir, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	disktest.NewThread(t, func(call disktest.Call) unix.Errno {
		if filepath.Base(call.Path) == logFile {
			return unix.ENOMEM
		}
		return 0
	}, disktest.Mmap).Do(func() { err = s.Log.StoreLog(&raft.Log{Index: 1, Term: 1, Data: make([]byte, 1<<20)}) })
	if err == nil || s.Broken() == nil {
		t.Fatalf("the write has ended with %v, and the store's damage is %v", err, s.Broken())
	}
	if err := errors.Join(s.Close(), Recheck(dir, "self", integrity.Promises{})); err != nil {
		t.Errorf("the node cannot resume: %v", err)
	}
}
