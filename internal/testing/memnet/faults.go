package memnet

import (
	"context"
	"net"
	"net/netip"
	"time"
)

// Write describes a write that is about to happen.
type Write struct {
	Link *Link
	// From and To are the names of hosts. An end that was opened directly on the Network has no name.
	From, To string
	// ByDialer reports whether From has opened the connection.
	ByDialer bool
	Data     []byte
}

// Watch makes the network call before at each write, in the writer's goroutine. A fault that before causes
// already affects that write.
func (n *Network) Watch(before func(Write)) { n.watcher.Store(&before) }

// Link is a connection, with both of its directions. Its faults lose no data, as in TCP.
type Link struct {
	ends   [2]*conn // the dialer's end is first
	frozen bool
	rate   int // in bytes per second; 0 is no limit
	broken bool
}

// crawlStep is how often a slow link delivers.
const crawlStep = 100 * time.Millisecond

// Freeze stops the link, like a firewall that has forgotten the connection. Writes succeed until the buffer is
// full, and neither end learns that the other end has closed.
func (l *Link) Freeze() { l.change(func() { l.frozen = true }) }

// Crawl limits each direction to a number of bytes per second. 0 removes the limit. Data that was written before
// a Close still arrives.
func (l *Link) Crawl(rate int) { l.change(func() { l.rate = rate }) }

// Reset makes reads and writes fail at both ends.
func (l *Link) Reset() { l.change(func() { l.broken = true }) }

func (l *Link) change(f func()) {
	network := l.ends[0].network
	network.mu.Lock()
	defer network.mu.Unlock()
	f()
	for _, end := range l.ends {
		end.deliver()
		end.wake()
	}
}

// blocked reports whether nothing passes between the ends.
func (l *Link) blocked() bool {
	return l.frozen || l.ends[0].unreachable() || l.ends[1].unreachable()
}

func (c *conn) unreachable() bool { return c.forgotten || c.host.state != running }

// deliver lets the bytes in flight arrive at this end, as fast as the link allows.
func (c *conn) deliver() {
	switch {
	case c.link.blocked():
	case c.link.rate == 0:
		c.inFlight = 0
	case c.inFlight > 0 && !c.crawling && !c.closed:
		c.crawling = true
		time.AfterFunc(crawlStep, c.crawl)
	}
	c.readable.Broadcast()
}

func (c *conn) crawl() {
	c.link.change(func() {
		c.crawling = false
		if !c.link.blocked() {
			c.inFlight -= min(c.inFlight, max(1, c.link.rate/int(time.Second/crawlStep)))
		}
	})
}

// Host is a part of the Network that can fail as a whole. All hosts share the addresses and ports.
type Host struct {
	network *Network
	name    string
	state   hostState
}

type hostState int

const (
	running hostState = iota
	frozen
	vanished
)

// Host returns the host with that name, and creates it at the first call.
func (n *Network) Host(name string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.hosts[name] == nil {
		n.hosts[name] = &Host{network: n, name: name}
	}
	return n.hosts[name]
}

// Listen is Network.Listen on this host.
func (h *Host) Listen(address string) (net.Listener, error) { return h.network.listen(h, address) }

// DialContext is Network.DialContext from this host.
func (h *Host) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return h.network.dial(ctx, h, network, address)
}

// LookupNetIP is Network.LookupNetIP.
func (h *Host) LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error) {
	return h.network.LookupNetIP(ctx, network, host)
}

// Freeze makes the host look like a stopped process until Resume: it accepts connections, but sends and receives
// nothing. Its goroutines and timers keep running.
func (h *Host) Freeze() { h.change(func() { h.state = frozen }) }

// Vanish is Freeze for a whole machine: a dial to one of its listeners waits too.
func (h *Host) Vanish() { h.change(func() { h.state = vanished }) }

// Resume ends Freeze or Vanish. Everything that was sent meanwhile arrives.
func (h *Host) Resume() { h.change(func() { h.state = running }) }

// Reboot is Resume for a machine that has forgotten its connections. A peer learns that only when it sends data.
func (h *Host) Reboot() {
	h.change(func() {
		h.state = running
		for c := range h.network.conns {
			if c.peer.host == h {
				c.peer.forgotten = true
				c.link.broken = c.link.broken || c.peer.inFlight > 0
			}
		}
	})
}

func (h *Host) change(f func()) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
	for c := range n.conns {
		c.deliver()
		c.wake()
	}
	n.dialable.Broadcast()
}

// waitForRoute waits while a dial would get no response. The caller holds n.mu.
func (n *Network) waitForRoute(ctx context.Context, from *Host, to netip.AddrPort) error {
	unanswered := func() bool {
		l := n.listenerAt(to)
		return !n.closed && (from.state != running || (l != nil && l.host.state == vanished))
	}
	for unanswered() {
		if err := ctx.Err(); err != nil {
			return err
		}
		stop := context.AfterFunc(ctx, func() {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.dialable.Broadcast()
		})
		n.dialable.Wait()
		stop()
	}
	return nil
}
