package memnet

import (
	"bytes"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"jeton/internal/system/machine"
)

// window is how many bytes may be sent and not yet read. Linux buffers about as much on loopback.
const window = 4 << 20

// conn is one end of a connection.
type conn struct {
	network *Network
	host    *Host
	link    *Link
	at      netip.AddrPort
	peer    *conn

	received           bytes.Buffer
	inFlight           int // how many bytes at the end of received have not arrived yet
	readable, writable *sync.Cond
	readBy, writeBy    time.Time

	writing  bool // a Write waits for room, and no other may come between its parts
	finished bool // this end sends no more
	closed   bool
	reset    bool // closing discards what the peer has not read

	crawling  bool // a timer will deliver more of the bytes in flight
	forgotten bool // the host has rebooted
}

func (n *Network) connect(from, to netip.AddrPort) (near, far *conn) {
	link := new(Link)
	end := func(at netip.AddrPort) *conn {
		c := &conn{network: n, link: link, at: at, readable: sync.NewCond(&n.mu), writable: sync.NewCond(&n.mu)}
		n.conns[c] = true
		return c
	}
	near, far = end(from), end(to)
	near.peer, far.peer, link.ends = far, near, [2]*conn{near, far}
	return near, far
}

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for ; ; wait(c.readable, c.readBy) {
		switch {
		case c.closed:
			return 0, c.fail("read", net.ErrClosed)
		case hasPassed(c.readBy):
			return 0, c.fail("read", os.ErrDeadlineExceeded)
		case c.link.broken || (c.peer.closed && c.peer.reset && !c.link.blocked()):
			return 0, c.fail("read", os.NewSyscallError("read", machine.ECONNRESET))
		case c.received.Len() > c.inFlight || len(p) == 0:
			c.peer.writable.Broadcast()
			return c.received.Read(p[:min(len(p), c.received.Len()-c.inFlight)])
		case c.peer.finished && c.inFlight == 0 && !c.link.blocked():
			return 0, io.EOF
		}
	}
}

// Write implements net.Conn.
func (c *conn) Write(p []byte) (written int, err error) {
	if before := c.network.watcher.Load(); before != nil {
		(*before)(Write{Link: c.link, From: c.host.name, To: c.peer.host.name, ByDialer: c == c.link.ends[0], Data: p})
	}
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for c.writing {
		c.writable.Wait()
	}
	c.writing = true
	defer func() {
		c.writing = false
		c.writable.Broadcast()
	}()
	for ; ; wait(c.writable, c.writeBy) {
		switch {
		case c.closed:
			return written, c.fail("write", net.ErrClosed)
		case hasPassed(c.writeBy):
			return written, c.fail("write", os.ErrDeadlineExceeded)
		case c.link.broken:
			return written, c.fail("write", os.NewSyscallError("write", machine.ECONNRESET))
		case c.finished || (c.peer.closed && !c.link.blocked()):
			return written, c.fail("write", os.NewSyscallError("write", machine.EPIPE))
		}
		part := p[written:min(len(p), written+window-c.peer.received.Len())]
		c.peer.received.Write(part)
		c.peer.inFlight += len(part)
		if c.peer.forgotten {
			c.link.broken = true
			c.wake()
		}
		c.peer.deliver()
		if written += len(part); written == len(p) {
			return written, nil
		}
	}
}

// change runs f, unless the connection is closed, and wakes whoever waits at either end.
func (c *conn) change(op string, f func()) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.fail(op, net.ErrClosed)
	}
	f()
	c.wake()
	return nil
}

func (c *conn) wake() {
	for _, changed := range []*sync.Cond{c.readable, c.writable, c.peer.readable, c.peer.writable} {
		changed.Broadcast()
	}
}

func (c *conn) close() {
	c.closed, c.finished = true, true
	delete(c.network.conns, c)
	c.wake()
}

// Close implements net.Conn.
func (c *conn) Close() error { return c.change("close", c.close) }

// CloseWrite is that of net.TCPConn.
func (c *conn) CloseWrite() error { return c.change("close", func() { c.finished = true }) }

// SetLinger with 0 makes Close reset the connection, as that of net.TCPConn does.
func (c *conn) SetLinger(seconds int) error {
	return c.change("set", func() { c.reset = seconds == 0 })
}

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(t time.Time) error {
	return c.change("set", func() { c.readBy, c.writeBy = t, t })
}

// SetReadDeadline implements net.Conn.
func (c *conn) SetReadDeadline(t time.Time) error { return c.change("set", func() { c.readBy = t }) }

// SetWriteDeadline implements net.Conn.
func (c *conn) SetWriteDeadline(t time.Time) error { return c.change("set", func() { c.writeBy = t }) }

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return net.TCPAddrFromAddrPort(c.at) }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return c.peer.LocalAddr() }

func (c *conn) fail(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}
