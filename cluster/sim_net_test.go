package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
)

// simNet is the network of a simulation. Messages take time. Where a direction is cut they
// wait, like bytes on a connection.
type simNet struct {
	mu      sync.Mutex
	rand    *rand.Rand
	wires   map[string]*simWire
	cut     map[[2]string]bool
	delay   map[[2]string]time.Duration       // added to what is sent in a direction
	refuses map[[2]string]bool                // for the first node, the process of the second seems to have ended
	holds   func(to string, command any) bool // which of Raft's messages do not arrive; nil: none
	midway  func(from, to string) error       // runs when half of a snapshot has arrived; an error ends the transfer
	changed broadcast
}

func newSimNet(rng *rand.Rand) *simNet {
	return &simNet{rand: rng, wires: map[string]*simWire{}, cut: map[[2]string]bool{}, delay: map[[2]string]time.Duration{}, refuses: map[[2]string]bool{}}
}

func (n *simNet) change(f func()) {
	n.mu.Lock()
	f()
	n.mu.Unlock()
	n.changed.notify()
}

func (n *simNet) sever(from, to []string) {
	n.change(func() {
		for _, f := range from {
			for _, t := range to {
				n.cut[[2]string{f, t}] = true
			}
		}
	})
}

func (n *simNet) refuse(node string, others []string) {
	n.change(func() {
		for _, other := range others {
			n.refuses[[2]string{other, node}] = true
		}
	})
}

func (n *simNet) heal() {
	n.change(func() { clear(n.cut); clear(n.delay); clear(n.refuses) })
}

// chance returns a random duration below max.
func (n *simNet) chance(max time.Duration) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	return time.Duration(n.rand.Int64N(int64(max)))
}

// travel takes a message from one node to the other. It returns false if the message was lost
// with its connection, or the caller has given up.
func (n *simNet) travel(from, to *simWire, done <-chan struct{}) bool {
	if to == nil {
		return false
	}
	direction := [2]string{from.id, to.id}
	sleepUntil(done, 100*time.Microsecond+n.chance(400*time.Microsecond))
	for {
		changed := n.changed.wait()
		n.mu.Lock()
		cut, delay := n.cut[direction], n.delay[direction]
		n.mu.Unlock()
		switch {
		case from.dead() || to.dead():
			return false
		case cut || from.paused() || to.paused():
			select {
			case <-changed:
				continue
			case <-done:
				return false
			}
		}
		if delay > 0 {
			sleepUntil(done, n.chance(delay))
		}
		return true
	}
}

func sleepUntil(done <-chan struct{}, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-done:
	}
}

// simWire is a node's wire in the simulated network.
type simWire struct {
	net      *simNet
	id       string
	consumer chan raft.RPC
	closed   chan struct{}
	once     sync.Once

	mu        sync.Mutex
	isDead    bool
	isPaused  bool
	handlers  map[string]peer.Handler
	answering sync.WaitGroup
	ctx       context.Context
	cancel    context.CancelFunc
}

func (n *simNet) newWire(id string) *simWire {
	w := &simWire{net: n, id: id, consumer: make(chan raft.RPC), closed: make(chan struct{})}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	n.change(func() { n.wires[id] = w })
	return w
}

func (n *simNet) isHeld(to string, command any) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.holds != nil && n.holds(to, command)
}

// wire returns that of the running node, or nil.
func (n *simNet) wire(id string) *simWire {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.wires[id]
}

func (w *simWire) dead() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.isDead
}

func (w *simWire) paused() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.isPaused
}

// kill drops everything that the node sends and receives.
func (w *simWire) kill() {
	w.mu.Lock()
	w.isDead, w.isPaused = true, false
	w.mu.Unlock()
	w.net.changed.notify()
}

func (w *simWire) pause(on bool) {
	w.mu.Lock()
	w.isPaused = on
	w.mu.Unlock()
	w.net.changed.notify()
}

// gate blocks while the node is paused.
func (w *simWire) gate() {
	for {
		changed := w.net.changed.wait()
		if !w.paused() {
			return
		}
		<-changed
	}
}

// ended is true for a node that has crashed and can be reached, and for one that refuses
// connections although it runs, as if all proxies around it were restarted.
func (w *simWire) ended(_ context.Context, id string) bool {
	w.net.mu.Lock()
	defer w.net.mu.Unlock()
	there, back := [2]string{w.id, id}, [2]string{id, w.id}
	return w.net.refuses[there] || w.net.wires[id].dead() && !w.net.cut[there] && !w.net.cut[back]
}

func (w *simWire) transport() raftstore.Transport { return simTransport{w} }
func (w *simWire) failFast(bool)                  {}

// callAt always fails: simulated nodes have no addresses.
func (w *simWire) callAt(context.Context, string, string, string, []byte, any) error {
	return peer.ErrUnreached
}

func (w *simWire) serve(_ *raft.Raft, members, _, _ map[string]peer.Handler) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.handlers = members
}

func (w *simWire) close() {
	w.kill()
	w.cancel()
	w.answering.Wait()
}

var errSimTimeout = errors.New("simulated call timed out")

// call asks another node a question.
func (w *simWire) call(ctx context.Context, id, name string, body []byte, answer any) error {
	far := w.net.wire(id)
	if !w.net.travel(w, far, ctx.Done()) {
		return peer.ErrUnreached
	}
	type reply struct {
		data []byte
		err  error
	}
	replies := make(chan reply, 1)
	if !far.answer(ctx, func(ctx context.Context, handlers map[string]peer.Handler) {
		v, err := handlers[name](ctx, w.id, body)
		if err != nil {
			replies <- reply{err: peer.Transmitted(err)}
			return
		}
		data, err := json.Marshal(v)
		replies <- reply{data, err}
	}) {
		return peer.ErrUnreached
	}
	select {
	case r := <-replies:
		if !w.net.travel(far, w, ctx.Done()) {
			return peer.ErrLost
		}
		if r.err != nil {
			return r.err
		}
		return json.Unmarshal(r.data, answer)
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", peer.ErrLost, ctx.Err())
	}
}

// answer runs a handler. It returns false if the node does not answer questions now.
func (w *simWire) answer(ctx context.Context, f func(context.Context, map[string]peer.Handler)) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.handlers == nil || w.isDead {
		return false
	}
	handlers := w.handlers
	w.answering.Go(func() {
		ctx, cancel := context.WithCancel(ctx)
		defer context.AfterFunc(w.ctx, cancel)()
		defer cancel()
		f(ctx, handlers)
	})
	return true
}
