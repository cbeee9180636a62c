package cluster

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// network is what the nodes of a test dial through. A direction from one node to another can
// be cut, also on open connections. Data that is sent meanwhile arrives once the network
// heals. No connection can be opened while either direction is cut.
type network struct {
	mu      sync.Mutex
	at      map[string]string // address → node id
	cut     map[[2]string]bool
	changed broadcast
	delays  sync.Map // id of a sender, or a direction → linkDelay

	dial    peer.DialFunc // on the test's network, which cannot be cut
	pairing sync.Mutex
	pairs   net.Listener
}

// linkDelay returns how long a link needs for that many bytes.
type linkDelay func(size int) time.Duration

func newNetwork(t testing.TB) *network {
	t.Helper()
	n := &network{at: map[string]string{}, cut: map[[2]string]bool{}, dial: testkit.Machine(t).DialContext, pairs: testkit.Listen(t, "127.0.0.1:0")}
	// If a cut holds data in both directions of a connection, neither direction reads, so neither notices its end.
	t.Cleanup(n.heal)
	return n
}

func (n *network) place(id, address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.at[address] = id
}

// sever cuts the direction from each of the senders to each of the receivers.
func (n *network) sever(senders, receivers []*member) {
	n.mu.Lock()
	for _, s := range senders {
		for _, r := range receivers {
			n.cut[[2]string{s.self.ID, r.self.ID}] = true
		}
	}
	n.mu.Unlock()
	n.changed.notify()
}

// split cuts both directions between the two sides.
func (n *network) split(side, other []*member) {
	n.sever(side, other)
	n.sever(other, side)
}

// refuse drops what others send on connections to the member's port, old and new. Its
// own connections to them work.
func (n *network) refuse(m *member) {
	n.mu.Lock()
	n.cut[toPort(m.self.ID)] = true
	n.mu.Unlock()
	n.changed.notify()
}

// toPort is the direction of all connections that a node accepts.
func toPort(id string) [2]string { return [2]string{"", id} }

// refuseCalls drops what the callers send on connections that they open to the members.
func (n *network) refuseCalls(callers, members []*member) {
	n.mu.Lock()
	for _, from := range callers {
		for _, to := range members {
			n.cut[call(from.self.ID, to.self.ID)] = true
		}
	}
	n.mu.Unlock()
	n.changed.notify()
}

// call is the direction of the connections that a node opens to another one.
func call(from, to string) [2]string { return [2]string{from, "port of " + to} }

func (n *network) heal() {
	n.mu.Lock()
	clear(n.cut)
	n.mu.Unlock()
	n.changed.notify()
}

func (n *network) target(address string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.at[address]
}

func (n *network) isCut(from, to string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.cut[[2]string{from, to}]
}

// pass waits until nothing is cut, or until done.
func (n *network) pass(done <-chan struct{}, directions ...[2]string) bool {
	for {
		changed := n.changed.wait()
		cut := false
		for _, d := range directions {
			cut = cut || n.isCut(d[0], d[1])
		}
		if !cut {
			return true
		}
		select {
		case <-changed:
		case <-done:
			return false
		}
	}
}

// dialer returns the dial function of one node.
func (n *network) dialer(from string) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		to := n.target(address)
		if to == "" { // such a connection could never be cut
			return nil, errors.New("no node has the address " + address)
		}
		there, back := [2]string{from, to}, [2]string{to, from}
		if !n.pass(ctx.Done(), there, back, toPort(to), call(from, to)) {
			return nil, ctx.Err()
		}
		far, err := n.dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		near, inner, err := n.pair()
		if err != nil {
			_ = far.Close()
			return nil, err
		}
		closed := make(chan struct{})
		end := sync.OnceFunc(func() {
			close(closed)
			_ = inner.Close()
			_ = far.Close()
		})
		go n.carry(inner, far, closed, end, there, toPort(to), call(from, to))
		go n.carry(far, inner, closed, end, back)
		return near, nil
	}
}

func (n *network) carry(from, to net.Conn, closed <-chan struct{}, end func(), directions ...[2]string) {
	defer end()
	buffer := make([]byte, 32<<10)
	for {
		size, err := from.Read(buffer)
		if size > 0 {
			delay, impaired := n.delays.Load(directions[0][0])
			if !impaired {
				delay, impaired = n.delays.Load(directions[0])
			}
			if impaired {
				select {
				case <-time.After(delay.(linkDelay)(size)):
				case <-closed:
				}
			}
			if !n.pass(closed, directions...) {
				return
			}
			if _, err := to.Write(buffer[:size]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// pair returns the two ends of a new TCP connection.
func (n *network) pair() (near, far net.Conn, err error) {
	n.pairing.Lock()
	defer n.pairing.Unlock()
	if near, err = n.dial(context.Background(), "tcp", n.pairs.Addr().String()); err != nil {
		return nil, nil, err
	}
	if far, err = n.pairs.Accept(); err != nil {
		_ = near.Close()
		return nil, nil, err
	}
	return near, far, nil
}
