package raftstore

import (
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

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
			var commitSyncs atomic.Int32
			faults.Fail(func(call disktest.Call) bool {
				if call.Op == disktest.Fdatasync {
					commitSyncs.Add(1)
				}
				return commitSyncs.Load() >= 2 && (call.Op == disktest.Fdatasync || call.Op == disktest.Fsync)
			})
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
		w.StopRetrying()
		<-w.result
		w.faults.Heal()
		if err := w.Stable.SetUint64([]byte(termKey), 2); !errors.Is(err, errUnfinished) {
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
