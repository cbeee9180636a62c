package cluster

import (
	"bytes"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"jeton/cluster/raftstore"
)

// scripted is a node in a bubble. The test writes the messages of the other members.
type scripted struct {
	*lone
	t      *testing.T
	drive  *refusingDisk
	others *raft.InmemTransport
}

// refusingDisk is a disk that refuses some writes.
type refusingDisk struct {
	*simDisk
	noEntries, noCandidate atomic.Bool
}

func (d *refusingDisk) StoreLogs(entries []*raft.Log) error {
	if d.noEntries.Load() {
		return errDiskFull
	}
	return d.simDisk.StoreLogs(entries)
}

func (d *refusingDisk) Set(key, value []byte) error {
	if d.noCandidate.Load() {
		return errDiskFull
	}
	return d.simDisk.Set(key, value)
}

func votersOf(ids ...string) (c raft.Configuration) {
	for _, id := range ids {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
	}
	return c
}

// newScripted returns a node whose log has one entry of term 1, with the voters.
func newScripted(t *testing.T, voters ...string) *scripted {
	disk := newSimDisk()
	bootstrap(&simNode{disk: disk}, votersOf(voters...).Servers)
	return openScripted(t, disk)
}

func openScripted(t *testing.T, disk *simDisk) *scripted {
	t.Helper()
	s := &scripted{lone: newLone(), t: t, drive: &refusingDisk{simDisk: disk}}
	s.timing.TrailingLogs = 1
	var err error
	if s.store, err = raftstore.New(s.drive, s.drive, s.drive); err != nil {
		t.Fatal(err)
	}
	_, transport := raft.NewInmemTransport("self")
	_, s.others = raft.NewInmemTransport("others")
	s.others.Connect("self", transport)
	if err := s.openRaft(unpiped{transport}, s.raftConfig(s.raftLog())); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		s.cancel()
		if err := s.raft.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// entriesOf returns commands whose ids are "index/term".
func entriesOf(term, first, last uint64) (entries []*raft.Log) {
	for index := first; index <= last; index++ {
		entries = append(entries, &raft.Log{Index: index, Term: term, Data: command{ID: fmt.Sprint(index, "/", term)}.entry()})
	}
	return entries
}

// accepts sends a message of the term's leader.
func (s *scripted) accepts(term uint64, previous logPosition, commit uint64, entries ...*raft.Log) bool {
	defer synctest.Wait()
	var response raft.AppendEntriesResponse
	err := s.others.AppendEntries("self", "self", &raft.AppendEntriesRequest{
		RPCHeader: headerOf("a"), Term: term,
		PrevLogEntry: previous.Index, PrevLogTerm: previous.Term, Entries: entries, LeaderCommitIndex: commit,
	}, &response)
	return err == nil && response.Success
}

func (s *scripted) mustAccept(term uint64, previous logPosition, commit uint64, entries ...*raft.Log) {
	s.t.Helper()
	if !s.accepts(term, previous, commit, entries...) {
		s.t.Fatalf("the node refuses %d entries after %v in term %d", len(entries), previous, term)
	}
}

// snapshotOf returns a snapshot of the entries, with the first voters, and the request that sends it.
func (s *scripted) snapshotOf(term uint64, entries []*raft.Log) (*raft.InstallSnapshotRequest, *bytes.Buffer) {
	s.t.Helper()
	m, end := newMachine(), entries[len(entries)-1]
	for _, entry := range entries {
		if err := m.Apply(entry.Index, entry.Data); err != nil {
			s.t.Fatal(err)
		}
	}
	var data bytes.Buffer
	size, err := m.Snapshot().WriteTo(&data)
	if err != nil {
		s.t.Fatal(err)
	}
	return &raft.InstallSnapshotRequest{
		RPCHeader: headerOf("a"), SnapshotVersion: raft.SnapshotVersionMax, Term: term, LastLogIndex: end.Index, LastLogTerm: end.Term,
		Configuration: raft.EncodeConfiguration(votersOf("self", "a", "b")), ConfigurationIndex: 1, Size: size,
	}, &data
}

// acceptsSnapshot sends a snapshot of the entries.
func (s *scripted) acceptsSnapshot(term uint64, entries []*raft.Log) bool {
	s.t.Helper()
	defer synctest.Wait()
	request, data := s.snapshotOf(term, entries)
	var response raft.InstallSnapshotResponse
	err := s.others.InstallSnapshot("self", "self", request, &response, data)
	if data.Len() > 0 {
		s.t.Error("the rest of the snapshot is still on the connection")
	}
	return err == nil && response.Success
}

func (s *scripted) mustAcceptSnapshot(term uint64, entries []*raft.Log) {
	s.t.Helper()
	if !s.acceptsSnapshot(term, entries) {
		s.t.Fatalf("the node refuses a snapshot in term %d", term)
	}
}

func (s *scripted) votesFor(candidate string, term uint64, last logPosition) bool {
	s.t.Helper()
	var response raft.RequestVoteResponse
	err := s.others.RequestVote("self", "self", &raft.RequestVoteRequest{
		RPCHeader: headerOf(candidate), Term: term, LastLogIndex: last.Index, LastLogTerm: last.Term, LeadershipTransfer: true,
	}, &response)
	if err != nil {
		s.t.Fatal(err)
	}
	return response.Granted
}

func (s *scripted) wantApplied(ids ...string) {
	s.t.Helper()
	s.machine.mu.Lock()
	defer s.machine.mu.Unlock()
	if got := s.machine.ledger.Applied; !slices.Equal(got, ids) {
		s.t.Fatalf("the node has applied %v, want %v", got, ids)
	}
}
