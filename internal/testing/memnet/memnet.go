// Package memnet is TCP in memory. A goroutine that waits for it is idle for testing/synctest, so
// virtual time can pass. Unlike net.Pipe, a connection has buffers and can be closed in one direction.
//
// Nothing is delayed, unless a test gives a [Link] or a [Host] a fault. A goroutine that waits for a mutex
// is not idle, so the clock stands still for ever if the holder of that mutex waits for a delayed message.
package memnet

import (
	"context"
	"net"
	"net/netip"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"jeton/internal/system/machine"
)

// Network is one machine, which has every IP address. It knows no name but localhost.
type Network struct {
	mu        sync.Mutex // for the network, its listeners and its connections
	listeners map[netip.AddrPort]*listener
	conns     map[*conn]bool
	hosts     map[string]*Host
	dialable  *sync.Cond // a dial that waits may be able to continue
	watcher   atomic.Pointer[func(Write)]
	lastPort  uint16
	closed    bool
}

// The ports that the Network chooses are those that Linux would.
const firstPort, lastPort = 32768, 60999

var loopback = netip.MustParseAddr("127.0.0.1")

// New returns a Network on which nobody listens. It must be created in the bubble that uses it.
func New() *Network {
	n := &Network{listeners: map[netip.AddrPort]*listener{}, conns: map[*conn]bool{}, hosts: map[string]*Host{}, lastPort: lastPort}
	n.dialable = sync.NewCond(&n.mu)
	return n
}

// Close closes all listeners and connections, so that the goroutines that wait for them can end.
func (n *Network) Close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.closed = true
	n.dialable.Broadcast()
	for _, l := range n.listeners {
		l.close()
	}
	for c := range n.conns {
		c.close()
	}
}

// Listen listens on host:port. With port 0, it chooses a free one.
func (n *Network) Listen(address string) (net.Listener, error) { return n.listen(n.Host(""), address) }

func (n *Network) listen(on *Host, address string) (net.Listener, error) {
	at, err := resolve(address, netip.IPv6Unspecified())
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: err}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if at.Port() == 0 {
		at = netip.AddrPortFrom(at.Addr(), n.freePort())
	}
	for other := range n.listeners {
		if other == at || other.Port() == at.Port() && (other.Addr().IsUnspecified() || at.Addr().IsUnspecified()) {
			return nil, opError("listen", at, os.NewSyscallError("bind", machine.EADDRINUSE))
		}
	}
	l := &listener{network: n, host: on, at: at, changed: sync.NewCond(&n.mu)}
	n.listeners[at] = l
	return l, nil
}

// DialContext connects at once, or is refused at once. It waits only for a host that has a fault.
func (n *Network) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return n.dial(ctx, n.Host(""), network, address)
}

func (n *Network) dial(ctx context.Context, from *Host, network, address string) (net.Conn, error) {
	to, err := resolve(address, loopback)
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	if to.Addr().IsUnspecified() {
		to = netip.AddrPortFrom(loopback, to.Port())
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := n.waitForRoute(ctx, from, to); err != nil {
		return nil, opError("dial", to, err)
	}
	l := n.listenerAt(to)
	if l == nil || n.closed {
		return nil, opError("dial", to, os.NewSyscallError("connect", machine.ECONNREFUSED))
	}
	near, far := n.connect(netip.AddrPortFrom(loopback, n.freePort()), to)
	near.host, far.host = from, l.host
	l.queue = append(l.queue, far)
	l.changed.Broadcast()
	return near, nil
}

func (n *Network) listenerAt(at netip.AddrPort) *listener {
	for _, host := range []netip.Addr{at.Addr(), netip.IPv4Unspecified(), netip.IPv6Unspecified()} {
		if l := n.listeners[netip.AddrPortFrom(host, at.Port())]; l != nil {
			return l
		}
	}
	return nil
}

// freePort takes the ports in turn, so that one that was closed stays free for long.
func (n *Network) freePort() uint16 {
	for {
		if n.lastPort++; n.lastPort > lastPort {
			n.lastPort = firstPort
		}
		if n.listenerAt(netip.AddrPortFrom(loopback, n.lastPort)) == nil {
			return n.lastPort
		}
	}
}

// resolve parses host:port. An empty host stands for unnamed.
func resolve(address string, unnamed netip.Addr) (netip.AddrPort, error) {
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		return netip.AddrPort{}, err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return netip.AddrPort{}, &net.AddrError{Err: "invalid port", Addr: portText}
	}
	ip, err := netip.ParseAddr(host)
	switch {
	case host == "":
		ip = unnamed
	case host == "localhost":
		ip = loopback
	case err != nil:
		return netip.AddrPort{}, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	return netip.AddrPortFrom(ip, uint16(port)), nil
}

// LookupNetIP resolves a host. The real resolver has channels that one virtual time must not share with another.
func (n *Network) LookupNetIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	at, err := resolve(net.JoinHostPort(host, "0"), loopback)
	if err != nil {
		return nil, err
	}
	return []netip.Addr{at.Addr()}, nil
}

func opError(op string, at netip.AddrPort, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Addr: net.TCPAddrFromAddrPort(at), Err: err}
}

type listener struct {
	network  *Network
	host     *Host
	at       netip.AddrPort
	changed  *sync.Cond
	queue    []*conn
	deadline time.Time
	closed   bool
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	for ; ; wait(l.changed, l.deadline) {
		switch {
		case l.closed:
			return nil, opError("accept", l.at, net.ErrClosed)
		case hasPassed(l.deadline):
			return nil, opError("accept", l.at, os.ErrDeadlineExceeded)
		case len(l.queue) > 0:
			c := l.queue[0]
			l.queue = l.queue[1:]
			return c, nil
		}
	}
}

// SetDeadline is that of net.TCPListener.
func (l *listener) SetDeadline(t time.Time) error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	l.deadline = t
	l.changed.Broadcast()
	return nil
}

// Close implements net.Listener.
func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.closed {
		return opError("close", l.at, net.ErrClosed)
	}
	l.close()
	return nil
}

func (l *listener) close() {
	l.closed = true
	delete(l.network.listeners, l.at)
	for _, c := range l.queue {
		c.reset = true
		c.close()
	}
	l.changed.Broadcast()
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }

func hasPassed(deadline time.Time) bool { return !deadline.IsZero() && !time.Now().Before(deadline) }

// wait is changed.Wait, which also returns at the deadline.
func wait(changed *sync.Cond, deadline time.Time) {
	if !deadline.IsZero() {
		defer time.AfterFunc(time.Until(deadline), func() {
			changed.L.Lock()
			defer changed.L.Unlock()
			changed.Broadcast()
		}).Stop()
	}
	changed.Wait()
}
