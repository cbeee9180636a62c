package raftstore

import (
	"bytes"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// largeMachine has a snapshot that may be written in a sixteenth of a second.
type largeMachine struct{ Machine }

func (largeMachine) Snapshot() io.WriterTo { return bytes.NewReader(make([]byte, snapshotRate/16)) }

func TestAnOverdueSnapshotIsNotPaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := NewFSM(largeMachine{new(words)}, nil)
		f.SetOverdueAbove(5)
		for i, overdue := range []bool{false, true} {
			if f.Apply(entry(uint64(i+1), "four")); f.Overdue() != overdue {
				t.Fatalf("overdue is %v after %d bytes", f.Overdue(), f.UnsavedBytes())
			}
		}
		began := time.Now()
		s, err := f.Snapshot()
		must(t, err)
		f.Apply(entry(3, "two"))
		must(t, s.Persist(new(raft.DiscardSnapshotSink)))
		if took := time.Since(began); took != 0 || f.UnsavedBytes() != 3 {
			t.Errorf("the snapshot took %v, and left %d bytes; want no time, and the last entry", took, f.UnsavedBytes())
		}
	})
}

func TestASnapshotIsPacedUntilTheNodeStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := NewFSM(largeMachine{}, nil)
		for _, want := range []time.Duration{time.Second / 16, 0} {
			began := time.Now()
			s, err := f.Snapshot()
			if err == nil {
				err = s.Persist(new(raft.DiscardSnapshotSink))
				s.Release()
			}
			if took := time.Since(began); err != nil || took != want {
				t.Errorf("%v after %v, want success after %v", err, took, want)
			}
			f.Hurry()
		}
	})
}
