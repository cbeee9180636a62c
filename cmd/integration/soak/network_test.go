//go:build linux && !race && !realtime

package soak_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"jeton/internal/system/machine"
)

// A network can cut the connections that the estate's processes open to nodes.
type network struct {
	machine.Machine
	hosts []*host

	mu      sync.Mutex
	nodes   map[string]*host  // by the addresses on which they listen
	moved   map[string]string // the next address of each node that was replaced
	changed chan struct{}     // is closed when a cut begins or ends
	// countdown is the number of messages until reached is closed.
	countdown int
	reached   chan struct{}
	// calledBack gets the next leader that calls a new member back, unless it is nil.
	calledBack chan *host
}

// A cut is what is wrong with a host's connections. The zero cut is nothing.
type cut struct {
	fromNodes, fromClients bool
	// resets is set if connections are closed and refused. Otherwise they hang, and go on after the cut.
	resets bool
}

// A host is the network of one process.
type host struct {
	machine.Network
	network *network
	isNode  bool
	// fixedURL is set for a guard or a caller that is not enrolled.
	fixedURL bool
	cut      cut
}

var errCut = errors.New("the network is cut")

func (n *network) newHost(isNode bool) *host {
	h := &host{Network: n.Network, network: n, isNode: isNode}
	n.hosts = append(n.hosts, h)
	return h
}

// hostOf returns a new host for the holder of a token.
func (n *network) hostOf(f *tokenFile) *host {
	h := n.newHost(false)
	h.fixedURL = !f.enrolled
	return h
}

// afterMessages returns a channel that is closed just before the nth message from now is delivered.
func (n *network) afterMessages(count int) <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.countdown, n.reached = count, make(chan struct{})
	return n.reached
}

func (n *network) countMessage() {
	n.mu.Lock()
	n.countdown--
	last, reached := n.countdown == 0, n.reached
	n.mu.Unlock()
	if last {
		close(reached)
		time.Sleep(time.Microsecond) // so that a cut comes first
	}
}

// nextCallBack returns a channel for the host that next calls a new member back. A leader does that after it has
// confirmed its majority, and before it appends the member's admission to its log.
func (n *network) nextCallBack() <-chan *host {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.calledBack = make(chan *host, 1)
	return n.calledBack
}

// noteCallBack recognises a call back by its ALPN protocol, which TLS does not encrypt.
func (h *host) noteCallBack(message []byte) {
	n := h.network
	n.mu.Lock()
	awaited := n.calledBack != nil && bytes.Contains(message, []byte("jeton-callback/1"))
	if awaited {
		n.calledBack <- h
		n.calledBack = nil
	}
	n.mu.Unlock()
	if awaited {
		time.Sleep(time.Microsecond) // so that a cut comes first
	}
}

func (h *host) machine() machine.Machine {
	m := h.network.Machine
	m.Network = h
	return m
}

func (h *host) setCut(c cut) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	h.cut = c
	close(n.changed)
	n.changed = make(chan struct{})
}

// between returns what has become of the way from this host to a node, and a channel for the next change.
func (h *host) between(to *host) (blocked, resets bool, changed <-chan struct{}) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	here, there := h != to && h.cut.fromNodes, h != to && (to.cut.fromClients || h.isNode && to.cut.fromNodes)
	return here || there, here && h.cut.resets || there && to.cut.resets, h.network.changed
}

// await returns once the way is open, or false if it is reset or ctx ends.
func (h *host) await(ctx context.Context, to *host) bool {
	for {
		blocked, resets, changed := h.between(to)
		if !blocked || resets {
			return !blocked
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// Listen implements machine.Network.
func (h *host) Listen(address string) (net.Listener, error) {
	l, err := h.Network.Listen(address)
	if err == nil && h.isNode {
		h.network.mu.Lock()
		defer h.network.mu.Unlock()
		h.network.nodes[l.Addr().String()] = h
	}
	return l, err
}

// DialContext implements machine.Network. A connection to a node leads through a relay, which obeys the cuts.
func (h *host) DialContext(ctx context.Context, protocol, address string) (net.Conn, error) {
	h.network.mu.Lock()
	for h.fixedURL && h.network.moved[address] != "" {
		address = h.network.moved[address]
	}
	to := h.network.nodes[address]
	h.network.mu.Unlock()
	if to == nil {
		return h.Network.DialContext(ctx, protocol, address)
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if !h.await(ctx, to) {
		return nil, &net.OpError{Op: "dial", Net: protocol, Err: errCut}
	}
	relay, err := h.Network.Listen("127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer relay.Close()
	far, err := h.Network.DialContext(ctx, protocol, address)
	if err != nil {
		return nil, err
	}
	near, err := h.Network.DialContext(context.Background(), protocol, relay.Addr().String())
	if err != nil {
		return nil, errors.Join(err, far.Close())
	}
	middle, err := relay.Accept()
	if err == nil {
		go h.relay(to, middle, far)
	}
	return near, err
}

// relay passes data on in both directions, until one end closes or the way is reset.
func (h *host) relay(to *host, near, far net.Conn) {
	ctx, end := context.WithCancel(context.Background())
	defer near.Close()
	defer far.Close()
	pass := func(from, onto net.Conn) {
		defer end()
		for buffer := make([]byte, 8<<10); ; {
			n, err := from.Read(buffer)
			h.noteCallBack(buffer[:n])
			if h.network.countMessage(); !h.await(ctx, to) || err != nil {
				return
			}
			if _, err := onto.Write(buffer[:n]); err != nil {
				return
			}
		}
	}
	go pass(near, far)
	go pass(far, near)
	for {
		_, resets, changed := h.between(to)
		if resets {
			end()
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
