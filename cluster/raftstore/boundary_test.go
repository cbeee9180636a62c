package raftstore

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/internal/testing/testkit"
)

func TestTheLogKnowsTheEntryAtWhichASnapshotEnds(t *testing.T) {
	s, err := Open(t.TempDir(), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Log.StoreLog(&raft.Log{Index: 19, Term: 3, Data: []byte("after the snapshot")}); err != nil {
		t.Fatal(err)
	}
	sink, err := s.Snapshots.Create(raft.SnapshotVersionMax, 18, 2, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	var l raft.Log
	if err := s.Log.GetLog(18, &l); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("%v for an entry of a snapshot that is not complete", err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	for index, term := range map[uint64]uint64{18: 2, 19: 3} {
		if err := s.Log.GetLog(index, &l); err != nil || l.Index != index || l.Term != term {
			t.Errorf("entry %d: %+v, %v, want term %d", index, l, err, term)
		}
	}
	if err := s.Log.GetLog(17, &l); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("%v for an entry within the snapshot", err)
	}
}

// unpiped is Raft's transport within a process, without pipelines, like that of package cluster.
type unpiped struct{ *raft.InmemTransport }

func (unpiped) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// openBare opens Raft over the log, without the rest of a node.
func openBare(t *testing.T, name raft.ServerID, log raft.LogStore) (*raft.Raft, *raft.InmemTransport) {
	t.Helper()
	conf := raft.DefaultConfig()
	conf.LocalID, conf.Logger = raft.ServerID(name), hclog.NewNullLogger()
	conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = 100*time.Millisecond, 100*time.Millisecond, 50*time.Millisecond
	conf.CommitTimeout = 5 * time.Millisecond
	conf.SnapshotThreshold, conf.SnapshotInterval, conf.TrailingLogs = 1<<40, time.Hour, 1<<40
	snapshots := raft.NewInmemSnapshotStore()
	_, transport := raft.NewInmemTransport(raft.ServerAddress(name))
	fsm := NewFSM(&words{}, func(err error) { t.Error(err) })
	r, err := raft.NewRaft(conf, fsm, boundaryLog{log, snapshots}, raft.NewInmemStore(), snapshots, WithoutBoundary(unpiped{transport}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Shutdown().Error() })
	return r, transport
}

func catchUp(t *testing.T, follower, leader *raft.Raft) {
	t.Helper()
	testkit.Eventually(t, "the follower to catch up", func() bool { return follower.AppliedIndex() == leader.AppliedIndex() })
}

// compactedMeanwhile is a log that is compacted as soon as a certain entry has been read, up
// to the entry after that one.
type compactedMeanwhile struct {
	*raft.InmemStore
	read atomic.Uint64
}

func (l *compactedMeanwhile) GetLog(index uint64, out *raft.Log) error {
	err := l.InmemStore.GetLog(index, out)
	if err == nil && l.read.CompareAndSwap(index, 0) {
		first, _ := l.FirstIndex()
		err = l.DeleteRange(first, index+1)
	}
	return err
}

// A leader reads the entry before those that it sends, and then these. If it compacts its
// log in between, it finds the boundary in place of the first of them, which its follower
// could not apply.
func TestALeaderThatCompactsItsLogSendsNoBoundary(t *testing.T) {
	t.Parallel()
	log := &compactedMeanwhile{InmemStore: raft.NewInmemStore()}
	leader, near := openBare(t, "leader", log)
	if err := leader.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "leader", Address: "leader"}}}).Error(); err != nil {
		t.Fatal(err)
	}
	apply := func(ids ...string) {
		t.Helper()
		for _, id := range ids {
			if err := leader.Apply([]byte(id), 10*time.Second).Error(); err != nil {
				t.Fatal(err)
			}
		}
	}
	<-leader.LeaderCh()
	apply("shared")
	follower, far := openBare(t, "follower", raft.NewInmemStore())
	near.Connect("follower", far)
	if err := leader.AddNonvoter("follower", "follower", 0, 10*time.Second).Error(); err != nil {
		t.Fatal(err)
	}
	catchUp(t, follower, leader)
	near.DisconnectAll()
	last := leader.LastIndex()
	apply("in the snapshot")
	if err := leader.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	apply("after it", "after that")
	log.read.Store(last)
	near.Connect("follower", far)
	catchUp(t, follower, leader)
	if log.read.Load() != 0 {
		t.Error("the log was not compacted meanwhile")
	}
}
