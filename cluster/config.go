package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"time"

	"jeton/cluster/formation"
	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/internal/capacity"
	"jeton/internal/integrity"
)

// Machine is the replicated state machine.
type Machine interface {
	raftstore.Machine
	// Check reports why an entry must not get into the log.
	Check(entry []byte) error
	// Wait returns once a published state has reached index.
	Wait(ctx context.Context, index uint64) error
}

// Registry is what the replicated state knows of nodes. Lookups answer from this node's
// state. Admit, Update, Retire and Raise are called on the leader and change the state
// through Commit. They return only a *Refusal or an error of Commit.
type Registry interface {
	// Nodes are the admitted nodes.
	Nodes() []peer.Node
	// Removed reports whether the id was retired; RemovedNodes returns all retired ids.
	Removed(id string) bool
	RemovedNodes() []string
	// CheckToken reports why Admit would refuse the request because of its join token, and
	// changes nothing.
	CheckToken(ctx context.Context, req peer.JoinRequest) error
	// Admit spends a join token on a node. inCluster reports whether an id is in Raft's
	// configuration: a name is free if its holder is not.
	Admit(ctx context.Context, req peer.JoinRequest, inCluster func(id string) bool) error
	// Admissible reports why AdmitSeeded would refuse the node for another reason than
	// its name. It changes nothing, and its errors are those of AdmitSeeded.
	Admissible(ctx context.Context, n peer.Node) error
	// AdmitSeeded records a node that has proven the join secret to a member. inCluster
	// is as for Admit.
	AdmitSeeded(ctx context.Context, n peer.Node, inCluster func(id string) bool) error
	// Sign issues a node certificate with the cluster's CA.
	Sign(csr []byte, id string) (peer.Certificate, error)
	// Update records a member's changed name or addresses.
	Update(ctx context.Context, n peer.Node) error
	// Retire records that an id must never be used again. That is a revocation, so it is
	// committed by Revoke, in the term.
	Retire(ctx context.Context, term uint64, id string) error
	// Level is the cluster's feature level; 1 before it was first raised.
	Level() int
	// Raise records that every member knows the level. members are the ids of all members
	// and admitted nodes: it has no effect if there is another one.
	Raise(ctx context.Context, level int, members []string) error
	// Replica reports whether the member is never to vote.
	Replica(id string) bool
	// SetVoting records whether a member is to vote. It is called on the leader and
	// committed in the term. Its errors are those of Update.
	SetVoting(ctx context.Context, term uint64, id string, vote bool) error
	// Autopilot returns the settings for looking after members.
	Autopilot() Autopilot
	// Freshness returns the settings for leases.
	Freshness() Freshness
	// Settle records that every answer under the settings before this version has
	// expired.
	Settle(ctx context.Context, version uint64) error
}

// Handler answers one topic of Ask.
type Handler func(ctx context.Context, body []byte) ([]byte, error)

// Config is what Open needs. All fields are required but Dial, Bootstrap, Secret,
// Hosts, Cluster, Others, OtherCluster, Moved, Level, Proposing, WrongSecret, Guards, Repairs, Cured,
// Installing, Disk, Lateness, MemoryLimit, SpareDescriptors, Clock and Pause.
type Config struct {
	Self peer.Node
	// Moved is called regularly with this node, and returns it with its present
	// addresses; nil: they never change.
	Moved    func(before peer.Node) peer.Node
	Dir      string       // for the log, the snapshots and the address book; exists, 0700
	Listener net.Listener // the cluster port, plain TCP; Open takes it over
	// Dial opens plain TCP connections to the cluster ports of others; nil is
	// net.Dialer's.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Lookup resolves the names in Hosts; nil is net.Resolver's.
	Lookup func(ctx context.Context, host string) ([]string, error)
	// Certificate is this node's own, for the key that the members know. Roots are the
	// CAs of the other nodes' certificates. Both are called for each connection, so they
	// may change.
	Certificate func() *tls.Certificate
	Roots       func() *x509.CertPool
	// Bootstrap makes a cluster of this node alone if Dir is fresh.
	Bootstrap bool
	// Secret admits new nodes that prove it (package formation); nil admits none this way.
	Secret *peer.JoinSecret
	// Hosts are possible addresses of other nodes, host:port. Without a leader this node
	// asks there for the members' addresses.
	Hosts []string
	// Cluster returns a name that no other cluster has, or "" while it is not known.
	// Others is called regularly with the members of other clusters at the Hosts, if
	// there is a Secret.
	Cluster  func() string
	Others   func([]formation.Member)
	Level    int // the newest feature level that this node knows; 0 is the first
	Machine  Machine
	Registry Registry
	Topics   map[string]Handler
	Logger   *slog.Logger
	Timing   Timing
	// Floor is the feature level that the cluster must reach before this node works with others; 0 if it is known
	// to have reached it. StoredLevel returns the level that Dir has reached, or 0 without a state, and changes
	// nothing there. It may be slow, and is called only if a member is below the Floor.
	Floor       int
	StoredLevel func() int
	// Removed is called once, when this node learns that it was removed from the cluster;
	// Fatal once, when it can no longer follow the log. The error is an *integrity.Damage if
	// that is the cause. Open returns such an error too.
	Removed func()
	Fatal   func(error)
	// Proposing is called on the leader before it commits an entry of another member, which
	// CallerOf returns. end gets the error of the commit and its barrier.
	Proposing func(ctx context.Context, entry []byte) (end func(error))
	// WrongSecret is called for each connection whose other side failed to prove the join
	// secret.
	WrongSecret func(address string)
	// OtherCluster is called for each contact with a node of a different cluster.
	OtherCluster func(peer.OtherCluster)
	// Guards borrow from this node's lease; nil: there are none.
	Guards Guards
	// Repairs lets damaged members rejoin as new ones; nil: they cannot.
	Repairs Repairs
	// Cured is called when damaged data was replaced, and nothing was lost.
	Cured func(*integrity.Damage)
	// Installing is called before a leader's snapshot up to an index replaces this node's state.
	Installing func(index uint64)
	// Disk watches the free space in Dir; nil: there is always room.
	Disk *capacity.DiskReserve
	// Lateness returns for how long this node has recently kept its own work waiting; nil: never.
	Lateness func() time.Duration
	// MemoryLimit returns the limit that this node reports to the leader, in bytes; nil or 0: it is unknown.
	MemoryLimit func() int64
	// SpareDescriptors returns an error if this process has run out of file descriptors; nil: it never does.
	SpareDescriptors func() error
	// Clock measures leases; nil is the machine's.
	Clock func() Reading
	// Pause is called at the Pause points, where a node that stops for a while could do
	// harm; nil in every program that ships.
	Pause func(point string)
}

// The points at which Pause is called.
const (
	PauseRoundAnswer  = "round-answer"  // a leader has confirmed a round and not answered yet
	PauseLeaseLookup  = "lease-lookup"  // a lease was found valid, and nothing looked up yet
	PauseApplyBarrier = "apply-barrier" // a revocation is applied, and no member waited for yet
	PauseDiskWrite    = "disk-write"    // Raft's log, term or vote is about to be written
)

// Timing are the protocol's times. The zero value of a field is its default.
type Timing struct {
	Heartbeat time.Duration // the unit of the timeouts of elections; default 1 s
	// Commit is how soon a follower learns of a commit if it waits for nothing: after one to
	// two of these; default 500 ms.
	Commit  time.Duration
	Attempt time.Duration // one try to reach the leader; default 5 s
	Tick    time.Duration // membership housekeeping; default 200 ms
	Grain   time.Duration // the part of a lease's margin that is for timers; default 100 ms
	// Survey is how often a leader asks the members how they are; default 500 ms.
	Survey time.Duration
	// Stabilization and DeadAfter take the place of the replicated settings; 0: the
	// settings count.
	Stabilization time.Duration
	DeadAfter     time.Duration
	// Unreachable is how long a member must not have answered before a new node may take
	// over its name; default 5 s.
	Unreachable time.Duration
	// Replacement is how long after the removal of a voter another one is expected in its
	// place; default 10 min.
	Replacement time.Duration
	// Snapshots are taken after this many entries, or more if the state is large; default
	// 8192. They are counted once in one to two SnapshotIntervals; default 2 s.
	// TrailingLogs are kept behind a snapshot; by default, the entries since the previous snapshot.
	// Large entries cause earlier snapshots and a shorter log; see docs/internals/state.md.
	SnapshotThreshold uint64
	TrailingLogs      uint64
	SnapshotInterval  time.Duration
	// Verify is how often a node reads its files again, so that it finds damage while its peers
	// are well; default 24 h.
	Verify time.Duration
}

func (t Timing) withDefaults() Timing {
	t.Heartbeat = cmp.Or(t.Heartbeat, time.Second)
	t.Commit = cmp.Or(t.Commit, 500*time.Millisecond)
	t.Attempt = cmp.Or(t.Attempt, 5*time.Second)
	t.Tick = cmp.Or(t.Tick, 200*time.Millisecond)
	t.Survey = cmp.Or(t.Survey, 500*time.Millisecond)
	t.Grain = cmp.Or(t.Grain, 100*time.Millisecond)
	t.Unreachable = cmp.Or(t.Unreachable, 5*time.Second)
	t.Replacement = cmp.Or(t.Replacement, 10*time.Minute)
	t.SnapshotThreshold = cmp.Or(t.SnapshotThreshold, 8192)
	t.SnapshotInterval = cmp.Or(t.SnapshotInterval, 2*time.Second)
	t.Verify = cmp.Or(t.Verify, 24*time.Hour)
	return t
}
