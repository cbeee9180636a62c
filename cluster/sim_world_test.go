package cluster

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/internal/testing/history"
)

// simWorld is one simulated run: a cluster, its clients and its faults, in a bubble of
// testing/synctest, where time passes only when all goroutines wait.
type simWorld struct {
	seed    uint64
	rand    *rand.Rand // for the faults; the clients have their own
	began   time.Time
	lease   time.Duration // at first
	net     *simNet
	nodes   []*simNode
	history *history.Recorder
	profile profile
	serial  atomic.Int64
	closing sync.WaitGroup // crashed nodes, and the requests of guards and their callers
	quiet   atomic.Bool    // the clients wait
	over    chan struct{}  // closed at the end of the faults and requests
	// script replaces the random pauses of Raft's goroutines, unless it is nil.
	script atomic.Pointer[func(l *simLife, point string)]
	// onTransfer is called when half of a snapshot has arrived, unless it is nil.
	onTransfer atomic.Pointer[func(from, to string)]

	guards     []atomic.Pointer[simGuard] // empty unless the profile has guards
	guardLease time.Duration
	hangUp     chan struct{} // closed when callers end their open requests
	tally      *guardTally
	// outlasting is set once guards with an outage time must admit simLasting and keep its requests open.
	outlasting atomic.Bool

	mu       sync.Mutex
	lost     string // the node that has lost its disk; "": none yet
	replaced bool   // by another node
	failures []string
	trace    []string
	entries  map[uint64]simEntry    // the first that was applied at each index
	follows  map[logPosition]uint64 // the term of the entry before each one that was stored
	secrets  map[string][]string    // the latest ones, by name
}

const (
	simVoters    = 3
	simNonVoters = 2
	simNames     = 5
	simClients   = 5
	simSpan      = 2500 * time.Millisecond
)

func newSimWorld(seed uint64, p profile) *simWorld {
	rng := rand.New(rand.NewPCG(seed, 1))
	w := &simWorld{
		seed: seed, profile: p, rand: rng, began: time.Now(), lease: time.Duration(200+rng.IntN(400)) * time.Millisecond,
		net:  newSimNet(rand.New(rand.NewPCG(seed, 2))),
		over: make(chan struct{}), secrets: map[string][]string{}, entries: map[uint64]simEntry{}, follows: map[logPosition]uint64{},
	}
	w.profile.holds = cmp.Or(w.profile.holds, 20)
	w.profile.hashes = cmp.Or(w.profile.hashes, 12)
	w.profile.mishaps = cmp.Or(w.profile.mishaps, 40)
	w.net.midway = w.midway
	if p.lease != 0 {
		w.lease = p.lease
	}
	w.guardLease, w.hangUp, w.tally = time.Duration(2+seed%4)*100*time.Millisecond, make(chan struct{}), new(guardTally)
	w.history = history.NewRecorder(w.elapsed)
	var servers []raft.Server
	for i := range simVoters + simNonVoters {
		n := w.newNode(i)
		suffrage := raft.Voter
		if i >= simVoters {
			suffrage = raft.Nonvoter
		}
		servers = append(servers, raft.Server{ID: raft.ServerID(n.id), Address: raft.ServerAddress(n.id), Suffrage: suffrage})
	}
	for _, n := range w.nodes {
		bootstrap(n, servers)
		n.start()
	}
	return w
}

// bootstrap writes the same first entry to every disk.
func bootstrap(n *simNode, servers []raft.Server) {
	l := &raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{Servers: servers})}
	_ = n.disk.SetUint64([]byte("CurrentTerm"), 1)
	_ = n.disk.StoreLog(l)
}

func (w *simWorld) newNode(i int) *simNode {
	n := &simNode{
		world: w, id: fmt.Sprint("n", i), disk: newSimDisk(),
		heartbeat: w.profile.heartbeat(i, w.rand),
		rate:      (w.rand.Float64() - 0.5) * 0.008,
		offset:    time.Duration(w.rand.Int64N(int64(1000 * time.Hour))),
	}
	w.nodes = append(w.nodes, n)
	return n
}

func (w *simWorld) elapsed() time.Duration { return time.Since(w.began) }

// Write keeps the nodes' log lines.
func (w *simWorld) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.trace = append(w.trace, string(line))
	return len(line), nil
}

func (w *simWorld) unique(what string) string { return fmt.Sprint(what, " ", w.serial.Add(1)) }

func (w *simWorld) fail(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failures = append(w.failures, fmt.Sprintf(format, args...))
}

// simEntry is an entry of the log, and the first node that applied it.
type simEntry struct{ id, node string }

// applied fails the run if two machines apply different entries at the same index. All other
// guarantees depend on that.
func (w *simWorld) applied(node string, index uint64, id string) {
	w.mu.Lock()
	first, known := w.entries[index]
	if !known {
		w.entries[index] = simEntry{id, node}
	}
	w.mu.Unlock()
	if known && first.id != id {
		w.fail("at index %d %s applied %q, and %s %q", index, first.node, first.id, node, id)
	}
}

// stored fails the run if two logs have the same entry after different ones, which breaks Raft's
// Log Matching property.
func (w *simWorld) stored(node string, previous *raft.Log, entries []*raft.Log) {
	for _, entry := range entries {
		at := logPosition{entry.Index, entry.Term}
		w.mu.Lock()
		term, known := w.follows[at]
		w.follows[at] = previous.Term
		w.mu.Unlock()
		if known && term != previous.Term {
			w.fail("%s stored entry %d of term %d after one of term %d, and another node after one of term %d", node, at.Index, at.Term, previous.Term, term)
		}
		previous = entry
	}
}

// run lets clients work during faults, ends the faults, and checks the history.
func (w *simWorld) run() []string {
	finishGuards := w.startGuards()
	var clients, faults sync.WaitGroup
	for i := range simClients {
		clients.Go(func() { w.client(rand.New(rand.NewPCG(w.seed, uint64(10+i)))) })
	}
	for i, kind := range w.profile.faults {
		faults.Go(func() { w.disturb(rand.New(rand.NewPCG(w.seed, uint64(50+i))), kind) })
	}
	time.Sleep(cmp.Or(w.profile.span, simSpan))
	close(w.over)
	faults.Wait()
	clients.Wait()
	w.recoverAll()
	finishGuards()
	for _, n := range w.nodes {
		n.crash()
	}
	w.closing.Wait()
	ops := w.history.Ops()
	for _, v := range history.Check(history.Restored(w.withLateRequests(ops), simBackups)) {
		w.fail("%v", v)
	}
	if len(w.failures) > 0 && *simTrace {
		for _, op := range ops {
			w.fail("trace %v", op)
		}
		for i := uint64(0); i < 2000; i++ {
			if e, ok := w.entries[i]; ok {
				w.fail("entry %d %v", i, e)
			}
		}
		for _, l := range w.trace {
			w.fail("raft %s", l)
		}
	}
	return w.failures
}

// recoverAll starts all nodes, and fails the run if the cluster then accepts no write.
func (w *simWorld) recoverAll() {
	w.net.heal()
	for _, n := range w.nodes {
		if !w.retired(n.id) && n.id != w.lostNode() {
			n.start()
		}
	}
	if !w.commitsWithin(20*time.Second, w.nodes) {
		w.fail("the cluster accepts no write although all faults have ended")
	}
}

// commitsWithin reports whether any of the nodes gets an entry committed in time.
func (w *simWorld) commitsWithin(limit time.Duration, nodes []*simNode) bool {
	deadline := time.Now().Add(limit)
	for i := 0; time.Now().Before(deadline); i++ {
		at, ok := nodes[i%len(nodes)].enter()
		if !ok {
			continue
		}
		ctx, cancel := context.WithTimeout(at.simLife.cluster.ctx, 500*time.Millisecond)
		err := at.simLife.cluster.Commit(ctx, peer.AnyTerm, simCommand{ID: w.unique("progress"), Op: simDelete, Name: "nothing"}.entry())
		cancel()
		at.leave()
		if err == nil {
			return true
		}
		time.Sleep(time.Millisecond)
	}
	return false
}

// retired reports whether any machine knows that the id was retired.
func (w *simWorld) retired(id string) bool {
	for _, n := range w.nodes {
		if l := n.alive(); l != nil && l.machine.current.Load().Retired[id] {
			return true
		}
	}
	return false
}

// disturbed reports whether disks and transfers may fail now.
func (w *simWorld) disturbed() bool {
	return len(w.profile.faults) > 0 && !w.profile.healthy && !w.isOver()
}

func (w *simWorld) isOver() bool {
	select {
	case <-w.over:
		return true
	default:
		return false
	}
}
