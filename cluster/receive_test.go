package cluster

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// openSinks counts the sinks of a store that are neither closed nor cancelled.
type openSinks struct {
	raft.SnapshotStore
	count atomic.Int32
}

type countedSink struct {
	raft.SnapshotSink
	store *openSinks
}

func (s *openSinks) Create(version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	s.count.Add(1)
	sink, err := s.SnapshotStore.Create(version, index, term, conf, confIndex, trans)
	return countedSink{sink, s}, err
}

func (s countedSink) Close() error  { s.store.count.Add(-1); return s.SnapshotSink.Close() }
func (s countedSink) Cancel() error { s.store.count.Add(-1); return s.SnapshotSink.Cancel() }

// slowReceiver is a follower to which the test sends snapshots in two halves.
type slowReceiver struct {
	*scripted
	sinks *openSinks
}

func receive(t *testing.T, story func(slowReceiver)) {
	synctest.Test(t, func(t *testing.T) {
		s := newScripted(t, "self", "a", "b")
		_, s.others = raft.NewInmemTransportWithTimeout("others", time.Hour)
		s.others.Connect("self", s.receiver.transport.(unpiped).InmemTransport)
		sinks := &openSinks{SnapshotStore: s.receiver.store}
		s.receiver.store = sinks
		story(slowReceiver{s, sinks})
	})
}

// sendHalf sends half of a snapshot of the entries. finish sends the rest, and reports whether it was accepted.
func (s slowReceiver) sendHalf(term uint64, entries []*raft.Log) (finish func() bool) {
	request, data := s.snapshotOf(term, entries)
	body, sender := io.Pipe()
	accepted := make(chan bool, 1)
	go func() {
		var response raft.InstallSnapshotResponse
		accepted <- s.others.InstallSnapshot("self", "self", request, &response, body) == nil && response.Success
	}()
	s.t.Cleanup(func() { _ = sender.Close() })
	_, _ = sender.Write(data.Next(data.Len() / 2))
	synctest.Wait()
	return func() bool {
		_, _ = sender.Write(data.Bytes())
		defer synctest.Wait()
		return <-accepted
	}
}

func (s slowReceiver) wantOpenSinks(want int32) {
	s.t.Helper()
	if got := s.sinks.count.Load(); got != want {
		s.t.Errorf("%d sinks are open, want %d", got, want)
	}
}

func TestANodeVotesAndFollowsWhileASnapshotStalls(t *testing.T) {
	receive(t, func(s slowReceiver) {
		finish := s.sendHalf(2, entriesOf(2, 2, 4))
		if !s.votesFor("b", 3, logPosition{1, 1}) {
			s.t.Fatal("the node does not vote")
		}
		s.mustAccept(3, logPosition{1, 1}, 2, entriesOf(3, 2, 2)...)
		if finish() {
			s.t.Error("the deposed leader's snapshot was accepted")
		}
		s.wantApplied("2/3")
		s.wantOpenSinks(0)
	})
}

func TestAnotherTransferCancelsAStalledOne(t *testing.T) {
	for name, term := range map[string]uint64{"from the same leader": 2, "from the next leader": 3} {
		t.Run(name, func(t *testing.T) {
			receive(t, func(s slowReceiver) {
				finishFirst := s.sendHalf(2, entriesOf(2, 2, 4))
				finishSecond := s.sendHalf(term, entriesOf(2, 2, 3))
				s.wantOpenSinks(1)
				if finishFirst() || !finishSecond() {
					s.t.Error("the node has not chosen the second transfer")
				}
				s.wantApplied("2/2", "3/2")
				s.wantOpenSinks(0)
			})
		})
	}
}

func TestADeposedLeadersSnapshotGetsNoSinkAndCancelsNothing(t *testing.T) {
	receive(t, func(s slowReceiver) {
		finishCurrent := s.sendHalf(3, entriesOf(2, 2, 3))
		finishDeposed := s.sendHalf(2, entriesOf(2, 2, 4))
		s.wantOpenSinks(1)
		if finishDeposed() || !finishCurrent() {
			s.t.Error("the node has not chosen the current leader's transfer")
		}
		s.wantApplied("2/2", "3/2")
	})
}

func TestASnapshotWhoseEntriesHaveArrivedMeanwhileIsNotInstalled(t *testing.T) {
	receive(t, func(s slowReceiver) {
		s.cfg.Installing = func(uint64) { s.t.Error("the snapshot is installed") }
		finish := s.sendHalf(2, entriesOf(2, 2, 3))
		s.mustAccept(2, logPosition{1, 1}, 4, entriesOf(2, 2, 4)...)
		if !finish() {
			s.t.Error("the snapshot was refused")
		}
		s.wantApplied("2/2", "3/2", "4/2")
		s.wantOpenSinks(0)
	})
}

func TestANodeIsOccupiedOnlyWhileBytesArrive(t *testing.T) {
	receive(t, func(s slowReceiver) {
		s.sendHalf(2, entriesOf(2, 2, 4))
		if !s.ownStatus().Occupied {
			s.t.Error("the node is not occupied during a transfer")
		}
		time.Sleep(2 * s.timing.Heartbeat)
		if !s.lostLeader(s.ctx) {
			s.t.Error("the transfer hides that the leader is silent")
		}
		time.Sleep(stalledAfter * s.timing.Heartbeat)
		if s.ownStatus().Occupied {
			s.t.Error("the node is occupied by a transfer that has stalled")
		}
	})
}

func TestAConnectionMayBeSilentOnlyBetweenRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sender, accepted := net.Pipe()
		conn, one := &acceptedConn{Conn: accepted}, make([]byte, 1)
		go func() {
			for _, silence := range []time.Duration{time.Hour, requestSilence - time.Second, requestSilence - time.Second} {
				time.Sleep(silence)
				_, _ = sender.Write([]byte{1})
			}
			_, _ = sender.Read(make([]byte, 1))
			time.Sleep(time.Hour)
			_, _ = sender.Write([]byte{1})
		}()
		_, slowRequest := io.ReadFull(conn, make([]byte, 3))
		_, response := conn.Write(one)
		_, nextRequest := conn.Read(one)
		if err := errors.Join(slowRequest, response, nextRequest); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if _, err := conn.Read(one); err == nil || time.Since(began) != requestSilence {
			t.Errorf("a read within a request ends with %v after %s", err, time.Since(began))
		}
	})
}
