package raftshim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/cluster/raftstore"
	"jeton/internal/integrity"
	"jeton/internal/testing/rafttest"
)

const heartbeat = 100 * time.Millisecond

var at = rafttest.At

// testNode is Raft with all wrappers of this package, on the store that ships. It runs in a bubble, and the test
// writes the messages of the other members.
type testNode struct {
	*Shim
	*rafttest.Members
	t     *testing.T
	dir   string
	disk  *refusingDisk
	state *state
	stop  func()
	// stacks are the outermost wrappers, for a test that calls them as Raft does.
	stacks struct {
		log       raft.LogStore
		snapshots raft.SnapshotStore
		transport raft.Transport
	}
	network *raft.InmemTransport // below the stack

	retried, installed atomic.Int32 // calls of Node.Retrying and Node.Installing
	halted             chan error   // gets the argument of Node.Fatal
}

// follow runs a story about one of three voters, which has the entries 2 to 5 of term 1. It does not
// know whether they are committed.
func follow(t *testing.T, name string, story func(f *testNode)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f := newNode(t, "self", "a", "b")
			f.MustAccept(1, at(1, 1), 1, entriesOf(1, 2, 5)...)
			story(f)
		})
	})
}

// newNode returns a node whose log has one entry of term 1, with the voters.
func newNode(t *testing.T, voters ...string) *testNode {
	t.Helper()
	dir := t.TempDir()
	store, err := raftstore.Open(dir, hclog.NewNullLogger())
	must(t, err)
	first := &raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(rafttest.Voters(voters...))}
	must(t, errors.Join(store.Stable.SetUint64([]byte(raftstore.KeyTerm), 1), store.Log.StoreLog(first), store.Close()))
	return openNode(t, dir)
}

// restarted stops the node, which writes nothing, and returns its next run.
func (n *testNode) restarted() *testNode {
	n.t.Helper()
	n.stop()
	return openNode(n.t, n.dir)
}

func openNode(t *testing.T, dir string) *testNode {
	t.Helper()
	n, err := tryOpenNode(t, dir, new(refusingDisk))
	must(t, err)
	return n
}

func tryOpenNode(t *testing.T, dir string, disk *refusingDisk) (*testNode, error) {
	t.Helper()
	store, err := raftstore.Open(dir, hclog.NewNullLogger())
	must(t, err)
	disk.LogStore, disk.StableStore, disk.SnapshotStore = store.Log, store.Stable, store.Snapshots
	store.Log, store.Stable, store.Snapshots = disk, disk, disk
	n := &testNode{t: t, dir: dir, state: new(state), disk: disk, halted: make(chan error, 1)}
	_, n.network = raft.NewInmemTransport("self")
	n.Members = rafttest.NewMembers(t, n.network, time.Minute, stateOf)

	ctx, cancel := context.WithCancel(context.Background())
	if n.Shim, err = Open(ctx, n.config(store, rafttest.Unpiped{InmemTransport: n.network})); err != nil {
		cancel()
		return nil, errors.Join(err, store.Close())
	}
	go n.Run()
	n.stop = sync.OnceFunc(func() {
		cancel()
		must(t, errors.Join(n.Raft.Shutdown().Error(), store.Close()))
		if len(n.halted) > 0 {
			t.Errorf("Raft was halted: %v", <-n.halted)
		}
	})
	t.Cleanup(n.stop)
	return n, nil
}

// newFollowerOf returns a second node, which gets what the sender's stack sends to "follower".
func newFollowerOf(sender *testNode) *testNode {
	follower := newNode(sender.t, "self", "a", "b")
	sender.network.Connect("follower", follower.network)
	return follower
}

func (n *testNode) config(store *raftstore.Store, transport raftstore.Transport) Config {
	conf := raft.DefaultConfig()
	conf.LocalID, conf.Logger, conf.NoLegacyTelemetry = "self", hclog.NewNullLogger(), true
	conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = heartbeat, heartbeat, heartbeat
	conf.SnapshotThreshold, conf.TrailingLogs = math.MaxUint64, math.MaxUint64
	fatal := func(err error) { n.halted <- err }
	return Config{
		Raft: conf, FSM: raftstore.NewFSM(n.state, fatal), Store: store, Transport: transport,
		Dir: n.dir, Heartbeat: heartbeat, RetryInterval: heartbeat, PieceSize: MaxPiece, NewRaft: n.newRaft,
		Node: Node{
			Fatal:       fatal,
			Retrying:    func(error) { n.retried.Add(1) },
			Installing:  func(uint64) { n.installed.Add(1) },
			WaitForDisk: func() {},
			RefusesVote: func(string) bool { return false },
			LeadsIn:     func(uint64) bool { return false },
			Applied:     func() uint64 { index, _ := n.state.Position(); return index },
		},
		Layers: Layers{
			Stall:       unwrapped[raftstore.Transport],
			Idle:        func(t *EarlyTransport) raftstore.Transport { return t },
			WatchLog:    unwrapped[raft.LogStore],
			WatchStable: unwrapped[raft.StableStore],
			Frugal:      unwrapped[raft.SnapshotStore],
		},
	}
}

func (n *testNode) newRaft(conf *raft.Config, fsm raft.FSM, log raft.LogStore, stable raft.StableStore, snapshots raft.SnapshotStore, transport raft.Transport) (*raft.Raft, error) {
	n.stacks.log, n.stacks.snapshots, n.stacks.transport = log, snapshots, transport
	return raft.NewRaft(conf, fsm, log, stable, snapshots, transport)
}

// wantHalted fails unless Raft was halted for that cause.
func (n *testNode) wantHalted(cause error) {
	n.t.Helper()
	synctest.Wait()
	select {
	case err := <-n.halted:
		if !errors.Is(err, cause) {
			n.t.Errorf("Raft was halted because %v, want %v", err, cause)
		}
	default:
		n.t.Error("Raft still runs")
	}
}

func unwrapped[T any](inner T) T { return inner }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (n *testNode) configuration() []raft.Server {
	return n.Raft.GetConfiguration().Configuration().Servers
}

func (n *testNode) wantApplied(ids ...string) {
	n.t.Helper()
	if got := n.state.ids(); !slices.Equal(got, ids) {
		n.t.Fatalf("the node has applied %v, want %v", got, ids)
	}
}

// entriesOf returns commands whose data is their id, "index/term".
func entriesOf(term, first, last uint64) (entries []*raft.Log) {
	for index := first; index <= last; index++ {
		entries = append(entries, &raft.Log{Index: index, Term: term, Data: fmt.Append(nil, index, "/", term)})
	}
	return entries
}

// state is a raftstore.Machine that lists the ids of its entries. Its snapshot has an id on each line.
type state struct {
	mu      sync.Mutex
	applied []string
}

func stateOf(entries []*raft.Log) (snapshot []byte) {
	for _, entry := range entries {
		snapshot = fmt.Appendf(snapshot, "%s\n", entry.Data)
	}
	return snapshot
}

func (s *state) ids() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.applied)
}

func (s *state) Apply(_ uint64, entries ...[]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, entry := range entries {
		s.applied = append(s.applied, string(entry))
	}
	return nil
}

func (s *state) Position() (index, epoch uint64) {
	if ids := s.ids(); len(ids) > 0 {
		_, _ = fmt.Sscanf(ids[len(ids)-1], "%d/", &index)
	}
	return index, 0
}

func (s *state) Snapshot() io.WriterTo { return strings.NewReader(strings.Join(s.ids(), "\n")) }

func (s *state) Restore(snapshot io.Reader) error {
	data, err := io.ReadAll(snapshot)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.applied = strings.Fields(string(data))
	return err
}

var errDiskFull = errors.New("no space left on device")

// refusingDisk refuses some calls. It also counts the sinks that are neither closed nor cancelled.
type refusingDisk struct {
	raft.LogStore
	raft.StableStore
	raft.SnapshotStore
	noEntries, noCandidate, noTerm atomic.Bool
	damaged                        atomic.Uint64 // the index of an entry that cannot be read
	openSinks                      atomic.Int32
	closedAgain                    func() // if set, it runs when Raft closes a sink that Persist has closed
}

func (d *refusingDisk) StoreLogs(entries []*raft.Log) error {
	if d.noEntries.Load() {
		return errDiskFull
	}
	return d.LogStore.StoreLogs(entries)
}

func (d *refusingDisk) GetLog(index uint64, entry *raft.Log) error {
	if index == d.damaged.Load() {
		return integrity.Damaged("raft.db", integrity.ErrChecksum)
	}
	return d.LogStore.GetLog(index, entry)
}

func (d *refusingDisk) SetUint64(key []byte, value uint64) error {
	if d.noTerm.Load() {
		return errDiskFull
	}
	return d.StableStore.SetUint64(key, value)
}

func (d *refusingDisk) Set(key, value []byte) error {
	if d.noCandidate.Load() {
		return errDiskFull
	}
	return d.StableStore.Set(key, value)
}

func (d *refusingDisk) Create(version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	d.openSinks.Add(1)
	sink, err := d.SnapshotStore.Create(version, index, term, conf, confIndex, trans)
	if d.closedAgain != nil {
		sink = &twiceClosedSink{SnapshotSink: sink, again: d.closedAgain}
	}
	return countedSink{sink, &d.openSinks}, err
}

type twiceClosedSink struct {
	raft.SnapshotSink
	closed bool
	again  func()
}

func (s *twiceClosedSink) Close() error {
	if s.closed {
		s.again()
	}
	s.closed = true
	return s.SnapshotSink.Close()
}

type countedSink struct {
	raft.SnapshotSink
	open *atomic.Int32
}

func (s countedSink) Close() error  { s.open.Add(-1); return s.SnapshotSink.Close() }
func (s countedSink) Cancel() error { s.open.Add(-1); return s.SnapshotSink.Cancel() }
