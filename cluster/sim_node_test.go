package cluster

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/internal/integrity"
	"jeton/internal/system/longlock"
	"jeton/protect/lending"
	"jeton/protect/outage"
)

// simNode is one node of a simulation. Its disk survives crashes.
type simNode struct {
	world *simWorld
	id    string
	disk  *simDisk
	// heartbeat differs between nodes. A leader with a long one still believes that it leads
	// when the others have elected another.
	heartbeat time.Duration
	rate      float64 // of its clock
	offset    time.Duration
	hasLent   atomic.Bool // the file on its disk; see lending.Node

	turning longlock.Mutex // held while it starts or crashes
	mu      sync.Mutex
	life    *simLife      // nil while it is down
	slow    time.Duration // Apply takes up to this
	travels time.Duration // before the next Apply the machine has an old state for this long
	jump    time.Duration // of the wall clock
	stalled bool          // its disk takes no writes
}

// simLife is a node from a start to a crash.
type simLife struct {
	node    *simNode
	wire    *simWire
	cluster *Cluster
	machine *simMachine
	lender  *lending.Lender[*simState]
	keeper  *outage.Keeper // nil unless the profile has outages
	doing   sync.WaitGroup // requests at the node

	disk        *simDisk
	diskFailed  atomic.Bool // an operation of the disk has failed
	staleSuffix atomic.Bool // see noteSnapshot
	violated    atomic.Bool // see violates

	// Only checkRaft uses these.
	checkedTerm uint64
	decodedAt   logPosition
	decoded     []raft.Server
}

// alive returns the node's present life, or nil.
func (n *simNode) alive() *simLife {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.life
}

// clock is slightly too fast or too slow.
func (n *simNode) clock() Reading {
	elapsed := n.world.elapsed()
	boot := n.offset + elapsed + time.Duration(float64(elapsed)*n.rate)
	n.mu.Lock()
	defer n.mu.Unlock()
	return Reading{Boot: boot, Wall: boot + n.jump + time.Hour}
}

var errNoCertificates = errors.New("a simulated cluster signs nothing")

// start opens the node from its disk, if it does not run.
func (n *simNode) start() {
	n.turning.Lock()
	defer n.turning.Unlock()
	if n.alive() == nil {
		n.open()
	}
}

// open begins a new life, and retries while the disk fails. The caller holds n.turning.
func (n *simNode) open() {
	for {
		l := &simLife{node: n, disk: n.disk, wire: n.world.net.newWire(n.id)}
		err := l.open()
		if err == nil {
			return
		}
		l.cluster.cancel()
		l.wire.close()
		if !l.diskFailed.Load() {
			n.world.fail("open %s: %v", n.id, err)
			return
		}
	}
}

// open opens the cluster from the disk. If that works, l becomes the node's present life.
func (l *simLife) open() error {
	n := l.node
	l.machine = newSimMachine(n.world.lease, l.delayApply, l.applied)
	l.lender = l.newLender()
	l.keeper = l.newKeeper()
	c := newCluster(Config{
		Self:     peer.Node{ID: n.id, Name: n.id},
		Machine:  l.machine,
		Registry: simRegistry{l},
		Logger:   slog.New(slog.DiscardHandler),
		Timing: Timing{
			Heartbeat: n.heartbeat, Commit: 20 * time.Millisecond, Attempt: 400 * time.Millisecond, Tick: 30 * time.Millisecond,
			Survey: 100 * time.Millisecond, Stabilization: 150 * time.Millisecond, Grain: 10 * time.Millisecond, SnapshotInterval: 30 * time.Millisecond,
			Unreachable: 200 * time.Millisecond,
		},
		Removed: l.removed,
		Fatal:   l.fatal,
		Guards:  l.lender,
		Topics:  map[string]Handler{simUninformed: l.uninformed},
		Clock:   n.clock,
		Pause:   l.pause,
	})
	l.cluster, c.newRaft = c, l.newRaft
	c.pieceSize = 1 << n.world.net.chance(12) // from one entry in each piece to a whole message
	if !n.world.profile.healthy {
		// The log is so short that a follower often needs a snapshot, which ends its lease. At some nodes the bytes
		// make a snapshot due, and at others the number of entries.
		c.leastBudget = 256
		c.timing.SnapshotThreshold = []uint64{2, 2, 12}[n.world.net.chance(3)]
	}
	wire := l.wire
	c.wire, c.book = wire, &peer.AddressBook{}
	var err error
	disk := failingDisk{l.disk, l}
	if c.store, err = raftstore.New(disk, disk, disk); err != nil {
		return err
	}
	c.busy.addresses.Store(true)
	c.busy.members.Store(true) // nobody has a key
	conf := c.raftConfig(raftstore.NewQuietLogger(c.log))
	conf.Logger = hclog.NewNullLogger()
	if *simTrace {
		conf.Logger = hclog.New(&hclog.LoggerOptions{Name: n.id, Level: hclog.Debug, Output: n.world, TimeFormat: "05.000000"})
	}
	conf.BatchApplyCh = false // Raft never answers what is in that buffer when it stops
	if err := c.run(conf); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.life = l
	if l.keeper != nil {
		n.world.closing.Go(func() { l.keeper.Run(c.ctx) })
	}
	return nil
}

// fatal is Config.Fatal. A node restarts if a failure of its disk has left a snapshot stored but not installed.
// Any other cause fails the run.
func (l *simLife) fatal(err error) {
	n := l.node
	if !errors.Is(err, integrity.ErrNotInstalled) || !l.diskFailed.Load() {
		n.world.fail("node %s stopped: %v", n.id, err)
		return
	}
	n.world.closing.Go(func() {
		time.Sleep(n.world.net.chance(2 * n.heartbeat)) // the node answers until it has closed the cluster
		n.turning.Lock()
		defer n.turning.Unlock()
		if n.alive() == l {
			n.kill()
			n.open()
		}
	})
}

// applied records what the node applies. After a crash, parts of the node may still run until
// they are closed; what they apply does not count.
func (l *simLife) applied(index uint64, id string) {
	if !l.wire.dead() {
		l.node.world.applied(l.node.id, index, id)
	}
}

// removed stops a node that learns of its removal, as package node does. Sometimes it does not,
// and clients still ask the node.
func (l *simLife) removed() {
	if l.node.world.net.chance(2) == 0 {
		l.node.world.closing.Go(l.node.crash)
	}
}

// pause is Config.Pause.
func (l *simLife) pause(point string) {
	if point != PauseDiskWrite {
		l.linger()
		return
	}
	// After a slow write, a leader's followers have entries before it. A start must not wait.
	if net := l.node.world.net; l.node.alive() == l && net.chance(8) == 0 {
		sleepUntil(l.wire.ctx.Done(), net.chance(20*time.Millisecond))
	}
	for l.node.diskStalled() && !l.wire.dead() {
		time.Sleep(5 * time.Millisecond)
	}
}

func (n *simNode) diskStalled() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.stalled
}

// linger sometimes delays the node at a Pause point, and always while it is paused.
func (l *simLife) linger() {
	net := l.node.world.net
	if net.chance(l.node.world.profile.holds) == 0 && !l.node.world.profile.healthy {
		sleepUntil(l.wire.ctx.Done(), net.chance(60*time.Millisecond))
	}
	l.wire.gate()
}

// delayApply runs before each entry is applied.
func (l *simLife) delayApply() {
	n := l.node
	n.mu.Lock()
	slow, travels, living := n.slow, n.travels, n.life == l
	if living {
		n.travels = 0
	}
	n.mu.Unlock()
	if !living {
		return
	}
	if slow > 0 {
		time.Sleep(n.world.net.chance(slow))
	}
	l.wire.gate()
	if travels > 0 && !l.cluster.Leads() { // a leader is never sent a snapshot
		l.machine.travel(travels)
	}
}

// crash stops the node at once, as far as the others can see.
func (n *simNode) crash() {
	n.turning.Lock()
	defer n.turning.Unlock()
	n.kill()
}

// kill ends the node's present life, if it has one. The caller holds n.turning.
func (n *simNode) kill() {
	n.mu.Lock()
	l := n.life
	n.life = nil
	n.mu.Unlock()
	if l == nil {
		return
	}
	l.wire.kill()
	n.disk = n.disk.afterCrash() // the crashed node may still write to the old one
	n.world.closing.Go(l.end)
}

// end closes what a crash has left running. Raft answers open calls once it notices that it
// reaches nobody. It never answers those that are open when it is shut down.
func (l *simLife) end() {
	l.doing.Wait()
	time.Sleep(4*l.node.heartbeat + time.Second)
	if err := l.cluster.Close(); err != nil {
		l.node.world.fail("close %s: %v", l.node.id, err)
	}
}

// simRegistry is the Registry of a simulated node.
type simRegistry struct{ life *simLife }

func (r simRegistry) state() *simState       { return r.life.machine.current.Load() }
func (r simRegistry) Nodes() []peer.Node     { return r.life.node.world.holdersOfTheName() }
func (r simRegistry) Removed(id string) bool { return r.state().Retired[id] }
func (r simRegistry) RemovedNodes() []string { return nil }
func (r simRegistry) Freshness() Freshness   { return r.state().Fresh }

func (r simRegistry) CheckToken(context.Context, peer.JoinRequest) error { return nil }

func (r simRegistry) Admit(context.Context, peer.JoinRequest, func(string) bool) error {
	return errNoCertificates
}

func (r simRegistry) Admissible(context.Context, peer.Node) error { return nil }

func (r simRegistry) AdmitSeeded(context.Context, peer.Node, func(string) bool) error {
	return errNoCertificates
}

func (r simRegistry) Sign([]byte, string) (peer.Certificate, error) {
	return peer.Certificate{}, errNoCertificates
}

func (r simRegistry) Update(context.Context, peer.Node) error { return nil }

func (r simRegistry) Retire(ctx context.Context, term uint64, id string) error {
	_, err := r.life.cluster.Revoke(ctx, term, simCommand{ID: r.life.node.world.unique(simRetire), Op: simRetire, Name: id}.entry())
	return err
}

func (r simRegistry) Level() int { return firstLevel }

func (r simRegistry) Raise(context.Context, int, []string) error { return nil }
func (r simRegistry) Replica(id string) bool                     { return r.state().Replicas[id] }
func (r simRegistry) Autopilot() Autopilot                       { return autopilotDefaults }

func (r simRegistry) SetVoting(ctx context.Context, term uint64, id string, vote bool) error {
	op := simDemote
	if vote {
		op = simPromote
	}
	return r.life.cluster.Commit(ctx, term, simCommand{ID: r.life.node.world.unique(op), Op: op, Name: id}.entry())
}

func (r simRegistry) Settle(ctx context.Context, version uint64) error {
	return r.life.cluster.Commit(ctx, peer.AnyTerm, simCommand{ID: r.life.node.world.unique(simSettle), Op: simSettle, Seen: version}.entry())
}

// simSource is a node's state, as package auth reads it.
type simSource struct {
	cluster *Cluster
	machine *simMachine
}

func (s simSource) Permit() peer.ReadPermit { return peer.ReadPermit(s.cluster.Permit()) }
func (s simSource) Current() *simState      { return s.machine.state() }

func (s simSource) CatchUp(ctx context.Context) (*simState, error) {
	index, err := s.cluster.ReadIndex(ctx)
	if err != nil {
		return nil, err
	}
	state, err := s.machine.at(ctx, index)
	if err != nil {
		return nil, peer.ErrNoLeader
	}
	return state, nil
}
