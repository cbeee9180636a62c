package raftshim

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/raftstore"
)

// Config is what [Open] needs.
type Config struct {
	Raft      *raft.Config // must have a Logger, which the wrappers use too
	FSM       raft.FSM
	Store     *raftstore.Store
	Transport raftstore.Transport // must not pipeline, nor handle heartbeats itself: both bypass the wrappers

	Dir           string        // of Store, for error messages
	Heartbeat     time.Duration // how long a candidate that does not hear from a leader refuses votes for its sake
	RetryInterval time.Duration // between two attempts of a write that must succeed
	PieceSize     int           // usually MaxPiece
	NewRaft       NewRaftFunc   // usually raft.NewRaft

	Node   Node
	Layers Layers
}

// NewRaftFunc is the type of raft.NewRaft.
type NewRaftFunc func(*raft.Config, raft.FSM, raft.LogStore, raft.StableStore, raft.SnapshotStore, raft.Transport) (*raft.Raft, error)

// Node has the calls from the wrappers to the node that runs them. Only Installing may be nil.
//
// Raft starts before Open returns. So Fatal, LeadsIn, Applied and the [Layers] must not need the result of Open.
type Node struct {
	// Fatal reports that Raft has been halted, and that the node must close it.
	Fatal func(error)
	// Retrying reports the error of a write to the log that will be retried. It runs inside a write of WatchLog.
	Retrying func(error)
	// Installing announces that a leader's snapshot is about to replace the state.
	Installing func(index uint64)
	// WaitForDisk returns once the disk takes writes, or the context of Open has ended.
	WaitForDisk func()
	// RefusesVote reports whether the node has its own reason not to support a candidate.
	RefusesVote func(candidate string) bool
	// LeadsIn reports whether the node leads in the term, and is ready to commit changes.
	LeadsIn func(term uint64) bool
	// Applied returns the index of the last entry that the state holds.
	Applied func() uint64
}

// A Shim is a running Raft with its wrappers.
type Shim struct {
	Raft *raft.Raft

	incoming    <-chan raft.RPC // from the transport
	inbox       inbox
	waitForDisk func()
	busy        atomic.Bool // Raft has not taken the latest incoming message yet

	follower follower
	voter    *voter
	receiver *receiver
	commits  *commits
}

// Open starts Raft, which receives no messages until [Shim.Run] is called. To stop, end ctx and then shut Raft down.
// The wrappers wait for disks and transfers until ctx ends, and Raft's shutdown waits for the wrappers.
func Open(ctx context.Context, cfg Config) (*Shim, error) {
	h := &handle{fatal: cfg.Node.Fatal}
	in := inbox{ctx: ctx, rpcs: make(chan raft.RPC)}
	follower := follower{raft: h, inbox: in, log: cfg.Store.Log, snapshotEnd: cfg.Store.SnapshotEnd}
	commits := &commits{raft: h, inbox: in, applied: cfg.Node.Applied, changed: make(chan struct{}, 1)}
	commits.resume(cfg.Store.Log)
	receiver := &receiver{
		ctx:        ctx,
		raft:       h,
		inbox:      in,
		follower:   follower,
		transport:  cfg.Transport,
		logger:     cfg.Raft.Logger,
		installing: cfg.Node.Installing,
		broken:     cfg.Store.Broken,
		complete:   make(chan *incomingSnapshot),
	}

	transport, early := transportStack(cfg, h, in)
	log := logStack(ctx, cfg, h, commits, early)
	stable := stableStack(ctx, cfg, h)
	snapshots, forReceiver := snapshotStack(cfg, &receiver.forRaft)
	receiver.store = forReceiver
	r, err := h.start(func() (*raft.Raft, error) { return cfg.NewRaft(cfg.Raft, cfg.FSM, log, stable, snapshots, transport) })
	if err != nil {
		return nil, err
	}

	return &Shim{
		Raft:        r,
		incoming:    cfg.Transport.Consumer(),
		inbox:       in,
		waitForDisk: cfg.Node.WaitForDisk,
		follower:    follower,
		voter:       &voter{raft: r, heartbeat: cfg.Heartbeat, refuses: cfg.Node.RefusesVote},
		receiver:    receiver,
		commits:     commits,
	}, nil
}

// Campaign makes Raft stand for election without a pre-vote, as if the leader had handed over to it.
func (s *Shim) Campaign(self string) {
	s.inbox.send(&raft.TimeoutNowRequest{RPCHeader: Header(self)})
}

// LearnCommit tells a follower that the leader of a term has committed an index. It ignores term 0, which
// means unknown.
func (s *Shim) LearnCommit(leader string, index, term uint64) {
	s.commits.learn(leader, position{index, term})
}

// NewestTerm returns the term of the entry that was last written to the log, or 0. It is cheaper than Raft.Stats.
func (s *Shim) NewestTerm() uint64 { return s.commits.newestTerm() }

// Busy reports whether a message of another node is waiting for Raft or for the disk.
func (s *Shim) Busy() bool { return s.busy.Load() }

// VoteRequestedWithin reports whether a candidate has asked for this node's vote during the last d.
func (s *Shim) VoteRequestedWithin(d time.Duration) bool { return within(s.voter.requested.Load(), d) }

// SnapshotArrivedWithin reports whether bytes of a leader's snapshot have been stored during the last d.
func (s *Shim) SnapshotArrivedWithin(d time.Duration) bool {
	return within(s.receiver.arrived.Load(), d)
}

func within(at *time.Time, d time.Duration) bool { return at != nil && time.Since(*at) < d }
