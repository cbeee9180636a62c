package nodetest

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"jeton/internal/system/machine"
)

// gate is a proxy for a node's cluster port, at the address that the node publishes. While it is
// shut, it closes all open and new connections.
type gate struct {
	machine  machine.Machine
	listener net.Listener
	target   string       // the cluster port
	delay    atomic.Int64 // of what is sent to the node, as a time.Duration

	mu      sync.Mutex
	shut    bool
	rate    int       // of what is sent to the node, in bytes per second; 0 is no limit
	free    time.Time // when the link has carried all that it was given
	conns   map[net.Conn]bool
	serving sync.WaitGroup
}

// openGate listens on a free port, and forwards to the same port of another loopback address.
func openGate(on machine.Machine, host string) (*gate, error) {
	l, err := on.Listen("127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	g := &gate{machine: on, listener: l, conns: map[net.Conn]bool{}}
	g.target = net.JoinHostPort(host, g.port())
	g.serving.Go(g.serve)
	return g, nil
}

func (g *gate) port() string {
	_, port, _ := net.SplitHostPort(g.listener.Addr().String())
	return port
}

func (g *gate) close() {
	_ = g.listener.Close()
	g.setShut(true)
	g.serving.Wait()
}

func (g *gate) setShut(shut bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.shut = shut
	if !shut {
		return
	}
	for conn := range g.conns {
		_ = conn.Close()
	}
}

func (g *gate) isShut() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.shut
}

// track notes a connection, unless the gate is shut.
func (g *gate) track(conn net.Conn) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.shut {
		g.conns[conn] = true
	}
	return !g.shut
}

func (g *gate) forget(conn net.Conn) {
	_ = conn.Close()
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.conns, conn)
}

func (g *gate) serve() {
	for {
		near, err := g.listener.Accept()
		if err != nil {
			return
		}
		g.serving.Go(func() { g.join(near) })
	}
}

func (g *gate) join(near net.Conn) {
	defer g.forget(near)
	if !g.track(near) {
		return
	}
	far, err := g.machine.DialContext(context.Background(), "tcp", g.target)
	if err != nil {
		return
	}
	defer g.forget(far)
	if !g.track(far) {
		return
	}
	var both sync.WaitGroup
	pass := func(to net.Conn, from io.Reader) {
		_, _ = io.Copy(to, from)
		_ = near.Close()
		_ = far.Close()
	}
	both.Go(func() { pass(far, delayed{near, g}) })
	both.Go(func() { pass(near, far) })
	both.Wait()
}

// delayed holds back what it has read for its gate's delay.
type delayed struct {
	from io.Reader
	gate *gate
}

func (d delayed) Read(p []byte) (int, error) {
	n, err := d.from.Read(p)
	time.Sleep(time.Duration(d.gate.delay.Load()) + d.gate.transmit(n))
	return n, err
}

// transmit returns how long that many bytes take on the link, which all connections share.
func (g *gate) transmit(bytes int) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.rate == 0 {
		return 0
	}
	wait := max(0, time.Until(g.free)) + time.Duration(bytes)*time.Second/time.Duration(g.rate)
	g.free = time.Now().Add(wait)
	return wait
}

// Throttle limits what the other nodes send to this node, in bits per second. The node must have a gate.
func (n *Node) Throttle(rate int) {
	n.gate.mu.Lock()
	defer n.gate.mu.Unlock()
	n.gate.rate = rate / 8
}

// Delay slows down every call of another node to this one, so that clients' requests overtake it.
// The node must have a gate.
func (n *Node) Delay(by time.Duration) { n.gate.delay.Store(int64(by)) }

// Gate is where the others reach the node: host:port.
func (n *Node) Gate() string { return n.gate.listener.Addr().String() }

// CutOff isolates a follower from the leader, in both directions, until Heal. A gate cannot
// distinguish its clients, so the leader's gate is shut for all: the leader keeps its majority
// through its own connections, but other nodes cannot send it requests. The cluster must have
// three nodes, with gates.
func (c *Cluster) CutOff(n *Node) (leader *Node) {
	c.t.Helper()
	leader = c.Leader()
	if n == leader || len(c.Nodes) != 3 || n.gate == nil {
		c.t.Fatalf("%s cannot be cut off", n.Name)
	}
	n.gate.setShut(true)
	leader.gate.setShut(true)
	return leader
}

// Heal opens all gates.
func (c *Cluster) Heal() {
	for _, n := range c.Nodes {
		if n.gate != nil {
			n.gate.setShut(false)
		}
	}
}
