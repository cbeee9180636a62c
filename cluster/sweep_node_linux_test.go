package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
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

// diskNode is a scripted node with the store that ships. It outlives its runs, as a node's supervisor does.
type diskNode struct {
	*scripted // the latest run
	dir       string
	running   bool
	onlyBolt  bool                  // as below feature level 18
	fatal     atomic.Pointer[error] // why the latest run has ended
	peers     map[*raft.Raft]*raft.InmemTransport
	confirmed []string // ids of the commands that this node has acknowledged as the leader
}

// newDiskNode returns a node whose log has one entry of term 1, with the voters.
func newDiskNode(t *testing.T, voters ...string) *diskNode {
	n := &diskNode{scripted: &scripted{t: t}, dir: t.TempDir(), peers: map[*raft.Raft]*raft.InmemTransport{}}
	store, err := raftstore.Open(n.dir, hclog.NewNullLogger())
	n.must(err)
	first := &raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(rafttest.Voters(voters...))}
	n.must(errors.Join(store.Stable.SetUint64([]byte(raftstore.KeyTerm), 1), store.Log.StoreLog(first), store.AddChecksums(), store.Close()))
	t.Cleanup(n.stop)
	return n
}

func (n *diskNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// addPeer starts another member, which campaigns only if this node cannot lead.
func (n *diskNode) addPeer(id string) {
	conf, store := raft.DefaultConfig(), raft.NewInmemStore()
	conf.LocalID, conf.Logger, conf.NoLegacyTelemetry = raft.ServerID(id), hclog.NewNullLogger(), true
	conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout, conf.CommitTimeout = 3*time.Second, 3*time.Second, 3*time.Second, time.Second
	_, transport := raft.NewInmemTransport(raft.ServerAddress(id))
	peer, err := raft.NewRaft(conf, raftstore.NewFSM(newMachine(), func(err error) { n.t.Error(err) }), store, store, raft.NewInmemSnapshotStore(), rafttest.Unpiped{InmemTransport: transport})
	n.must(err)
	n.connect(transport)
	n.peers[peer] = transport
	n.t.Cleanup(func() { n.must(peer.Shutdown().Error()) })
}

func (n *diskNode) connect(transport *raft.InmemTransport) {
	for _, peer := range n.peers {
		transport.Connect(peer.LocalAddr(), peer)
		peer.Connect(transport.LocalAddr(), transport)
	}
}

func (n *diskNode) start() (err error) {
	run := &scripted{lone: newLone(), t: n.t}
	run.cfg.Fatal = func(err error) { n.fatal.CompareAndSwap(nil, &err) }
	run.timing.Heartbeat, run.timing.Commit, run.timing.TrailingLogs = time.Second, time.Second, 1
	defer func() {
		if err != nil {
			n.fatal.Store(nil)
			run.cancel()
		}
	}()
	if run.store, err = raftstore.Open(n.dir, hclog.NewNullLogger()); err != nil {
		return err
	}
	if !n.onlyBolt {
		run.store.UseJournal()
	}
	_, transport := raft.NewInmemTransport("self")
	n.connect(transport)
	run.Members = rafttest.NewMembers(n.t, transport, 2*lastingFault, run.stateOf)
	if err := run.openRaft(rafttest.Unpiped{InmemTransport: transport}, run.raftConfig(run.raftLog())); err != nil {
		return errors.Join(err, run.store.Close())
	}
	n.scripted, n.running = run, true
	return nil
}

func (n *diskNode) stop() {
	if n.running {
		n.running = false
		_ = n.Close() // it may report the fault
		n.fatal.Store(nil)
	}
}

func (n *diskNode) restart() bool {
	n.stop()
	err := n.start()
	if integrity.IsDamage(err) {
		n.t.Fatalf("a start reports damage: %v", err)
	}
	return err == nil
}

// crash stops the node, and leaves its files as they were before the stop.
func (n *diskNode) crash() {
	files := n.copyOfFiles()
	n.stop()
	n.dir = files
}

func (n *diskNode) copyOfFiles() (dir string) {
	synctest.Wait()
	dir = n.t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(n.dir)); !errors.Is(err, fs.ErrNotExist) {
		n.must(err)
	}
	return dir
}

// supervise does what a node does after a fault, and reports whether that was a restart.
func (n *diskNode) supervise() (restarted bool) {
	fatal := n.fatal.Load()
	if fatal != nil && !errors.Is(*fatal, integrity.ErrNotInstalled) {
		n.t.Fatalf("the node stops: %v", *fatal)
	}
	if fatal != nil || !n.running {
		n.stop()
		n.must(n.start())
	}
	n.must(n.disk.do(func() error { return n.store.SetOwner("self") })) // as checkDisk does
	return fatal != nil
}

// resume does what a node does after its store has reported damage that passes.
func (n *diskNode) resume() {
	n.stop()
	n.must(raftstore.Recheck(n.dir, "self", n.Promises()))
	n.must(n.start())
}

// leadsAnd waits until the node leads, and reports whether an operation of Raft then succeeds.
func (n *diskNode) leadsAnd(operation func() raft.Future) bool {
	ctx := within(n.t, 30*time.Second)
	for !n.Leads() && ctx.Err() == nil {
		for peer := range n.peers {
			_ = await(ctx, peer.LeadershipTransferToServer("self", "self")) // it fails unless that peer leads
		}
		time.Sleep(n.timing.Heartbeat)
	}
	return n.Leads() && await(ctx, operation()) == nil
}

// commitsAll commits commands as the leader. They are large enough to make the log's file grow.
func (n *diskNode) commitsAll(ids ...string) bool {
	for _, id := range ids {
		if !n.leadsAnd(func() raft.Future { return n.raft.Apply(command{ID: id, Fill: make([]byte, 12<<10)}.entry(), 0) }) {
			return false
		}
		n.confirmed = append(n.confirmed, id)
	}
	return true
}

// raftView is what decides a node's votes and majorities.
type raftView struct {
	Term, LastIndex, LastTerm uint64
	Members                   string
}

func (n *diskNode) view() raftView {
	return raftView{n.raft.CurrentTerm(), n.raft.LastIndex(), n.lastLogTerm(), fmt.Sprint(n.configuration())}
}

// wantFilesToAgree starts a second node from a copy of the files, as if this node were killed now.
func (n *diskNode) wantFilesToAgree() {
	n.t.Helper()
	copied := &diskNode{scripted: &scripted{t: n.t}, dir: n.copyOfFiles()}
	n.must(copied.start())
	defer copied.stop()
	if running, stored := n.view(), copied.view(); running != stored {
		n.t.Fatalf("Raft has %+v, and its files have %+v", running, stored)
	}
}

func (n *diskNode) hasApplied(ids []string) bool {
	synctest.Wait()
	n.machine.mu.Lock()
	defer n.machine.mu.Unlock()
	return !slices.ContainsFunc(ids, func(id string) bool { return !slices.Contains(n.machine.ledger.Applied, id) })
}
