package cluster

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
)

// lone is one node without a network or a disk. The test answers for the other members.
type lone struct {
	*Cluster
	machine     *machine
	clock       *testClock
	fakeMembers *fakeMembers
}

// newLone returns a node whose Raft is not open.
func newLone() *lone {
	l := &lone{machine: newMachine(), clock: newTestClock(testTime()), fakeMembers: newFakeMembers()}
	l.Cluster = newCluster(Config{
		Self:     peer.Node{ID: "self"},
		Machine:  l.machine,
		Registry: &registry{machine: l.machine},
		Logger:   slog.New(slog.DiscardHandler),
		Timing:   Timing{Heartbeat: 100 * time.Millisecond, Commit: 50 * time.Millisecond},
		Clock:    l.clock.read,
		Removed:  func() {},
		Fatal:    func(error) {},
	})
	l.wire = l.fakeMembers
	return l
}

// newLoneLeader returns a ready leader of a cluster in which the others do not vote. It
// runs no housekeeping.
func newLoneLeader(t *testing.T, others ...string) *lone {
	t.Helper()
	l := newLone()
	store := raft.NewInmemStore()
	l.store = inMemory(t, store)
	_, transport := raft.NewInmemTransport("self")
	servers := []raft.Server{{ID: "self", Address: "self"}}
	for _, id := range others {
		servers = append(servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id), Suffrage: raft.Nonvoter})
	}
	conf := l.raftConfig(l.raftLog())
	if err := raft.BootstrapCluster(conf, store, store, l.store.Snapshots, transport, raft.Configuration{Servers: servers}); err != nil {
		t.Fatal(err)
	}
	if err := l.openRaft(transport, l.raftConfig(l.raftLog())); err != nil {
		t.Fatal(err)
	}
	l.cfg.Registry.(*registry).cluster.Store(l.Cluster)
	t.Cleanup(func() {
		l.cancel()
		if err := l.raft.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})
	eventually(t, "the node to lead", l.Leads)
	l.becomeReady()
	if _, ok := l.leading(); !ok {
		t.Fatal("it leads and is not ready")
	}
	return l
}

func inMemory(t *testing.T, store *raft.InmemStore) *raftstore.Store {
	t.Helper()
	s, err := raftstore.New(store, store, raft.NewInmemSnapshotStore())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// settings changes the settings on this node.
func (l *lone) settings(f Freshness) {
	l.machine.mu.Lock()
	defer l.machine.mu.Unlock()
	l.machine.ledger.Fresh = f
}

// reach makes the machine hold the index.
func (l *lone) reach(index uint64) {
	if err := l.machine.Apply(index, command{ID: peer.NewID()}.entry()); err != nil {
		panic(err)
	}
}

// restoreEarlier replaces the machine's state by one of an earlier index, as a snapshot may.
func (l *lone) restoreEarlier(index uint64) {
	l.machine.mu.Lock()
	earlier := l.machine.ledger
	l.machine.mu.Unlock()
	earlier.Index = index
	data, err := json.Marshal(earlier)
	if err != nil {
		panic(err)
	}
	l.machine.restoreFrom(data)
}

// installLease installs what a leader has answered to the request.
func (l *lone) installLease(r request, answer readAnswer) {
	l.leases.accept(promise{request: r, answer: answer})
}

func (l *lone) leaderTermNow() *leaderTerm {
	r, _ := l.leading()
	return r
}

// testClock is a machine's clock that a test can change.
type testClock struct {
	base func() Reading

	mu    sync.Mutex
	ahead Reading
}

func newTestClock(base func() Reading) *testClock { return &testClock{base: base} }

// testTime returns a clock that follows time.Now, also in a synctest bubble.
func testTime() func() Reading {
	start := time.Now()
	return func() Reading {
		passed := time.Since(start)
		return Reading{Boot: time.Hour + passed, Wall: 1000*time.Hour + passed}
	}
}

func (h *testClock) read() Reading {
	now := h.base()
	h.mu.Lock()
	defer h.mu.Unlock()
	return Reading{Boot: now.Boot + h.ahead.Boot, Wall: now.Wall + h.ahead.Wall}
}

// advance moves only this machine's time forward.
func (h *testClock) advance(d time.Duration) { h.put(d, d) }

// put changes the two clocks, each by its own amount.
func (h *testClock) put(boot, wall time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ahead.Boot += boot
	h.ahead.Wall += wall
}

// fakeMembers is a wire on which the test answers for the other members.
type fakeMembers struct {
	mu    sync.Mutex
	plays map[string]func(ctx context.Context, question logPosition) (logPosition, error)
	asked map[string]int
}

func newFakeMembers() *fakeMembers {
	return &fakeMembers{plays: map[string]func(context.Context, logPosition) (logPosition, error){}, asked: map[string]int{}}
}

// answer sets how a member answers the question what it holds. By default it does not
// answer.
func (p *fakeMembers) answer(id string, part func(ctx context.Context, question logPosition) (logPosition, error)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.plays[id] = part
}

// confirm makes the members hold whatever they are asked for.
func (p *fakeMembers) confirm(ids ...string) {
	for _, id := range ids {
		p.answer(id, func(_ context.Context, q logPosition) (logPosition, error) { return q, nil })
	}
}

// questions returns how often the member was asked.
func (p *fakeMembers) questions(id string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.asked[id]
}

func (p *fakeMembers) call(ctx context.Context, id, name string, body []byte, answer any) error {
	p.mu.Lock()
	p.asked[id]++
	part := p.plays[id]
	p.mu.Unlock()
	if part != nil && name == rpcTerm {
		return nil // term 0
	}
	if part == nil || name != rpcHolds {
		<-ctx.Done()
		return peer.ErrLost
	}
	q, err := peer.Decode[logPosition](body)
	if err == nil {
		*answer.(*logPosition), err = part(ctx, q)
	}
	return err
}

func (p *fakeMembers) transport() raftstore.Transport                      { return nil }
func (p *fakeMembers) serve(_ *raft.Raft, _, _, _ map[string]peer.Handler) {}
func (p *fakeMembers) callAt(context.Context, string, string, string, []byte, any) error {
	return peer.ErrUnreached
}
func (p *fakeMembers) ended(context.Context, string) bool { return false }
func (p *fakeMembers) failFast(bool)                      {}
func (p *fakeMembers) close()                             {}
