package guard

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/cmd/internal/forward"
)

// The flow control windows of HTTP/2 say how much a client may send that nobody has read yet. A distant caller
// needs wide ones, but with them an unauthenticated client could fill the guard's memory. net/http announces one
// size to everybody, before the first request. So the server has wide windows, and each connection announces narrow
// ones in their place until a caller is admitted on it.
const (
	narrowStreamWindow, narrowConnectionWindow = 64 << 10, 256 << 10
	// sharedConnectionWindow is for a load balancer. It is near, and carries the requests of unauthenticated clients
	// together with those of callers, so its windows stay narrow.
	sharedConnectionWindow = 1 << 20

	// maxUnhandled limits the requests of such a client that have not reached the guard's handler. net/http answers
	// malformed ones by itself, and the client can keep them open where no other limit sees them.
	maxUnhandled = 4
	// unhandledTimeout is how long a further request waits for the handlers of these to begin.
	unhandledTimeout = 5 * time.Second
)

var (
	errWindowExceeded = errors.New("the client has sent more than its window")
	errUnhandled      = errors.New("the client has sent too many malformed requests")
)

// windowConn is a connection above TLS that narrows the windows of HTTP/2. It passes everything else on unchanged,
// and no longer looks at frames once the windows are wide.
type windowConn struct {
	net.Conn
	window    int           // of the connection, while it is narrow
	unhandled chan struct{} // has a value for each request that maxUnhandled counts; nil for a load balancer
	unlimited chan struct{} // is closed when maxUnhandled no longer applies
	lifted    sync.Once

	http2  atomic.Bool // the client has sent its preface
	wanted atomic.Bool // the next Write should widen the windows
	wide   atomic.Bool // the wide windows have been announced
	used   usedWindows

	// Only Read uses these.
	passThrough bool // nothing remains to be checked
	preface     int  // how much of it has arrived
	header      [headerSize]byte
	unread      []byte // the rest of header
	payload     int    // how much is left of the current frame
	acks        int
	latest      uint32 // the newest stream

	// Only Write uses these.
	unsent          []byte // an incomplete frame
	inHeaders       bool   // only a continuation may follow
	hiddenSetting   []byte // the server's window for streams
	hiddenIncrement uint32 // of the connection's window
}

// widen lets the client use the server's windows, as soon as the server sends anything.
func (c *windowConn) widen() { c.wanted.Store(true) }

// handled must be called for each request that reaches the guard's handler.
func (c *windowConn) handled() {
	select {
	case <-c.unhandled:
	default:
	}
}

// liftLimit ends the counting of unhandled requests, and releases a Read that waits because of them.
func (c *windowConn) liftLimit() { c.lifted.Do(func() { close(c.unlimited) }) }

// Read implements net.Conn.
func (c *windowConn) Read(p []byte) (n int, err error) {
	switch {
	case c.passThrough || len(p) == 0:
		return c.Conn.Read(p)
	case c.preface < len(clientPreface):
		rest := clientPreface[c.preface:]
		n, err = c.Conn.Read(p[:min(len(p), len(rest))])
		c.passThrough, c.preface = string(p[:n]) != rest[:n], c.preface+n
		c.http2.Store(!c.passThrough && n == len(rest))
	case len(c.unread) > 0:
		n = copy(p, c.unread)
		c.unread = c.unread[n:]
	case c.payload > 0:
		n, err = c.Conn.Read(p[:min(len(p), c.payload)])
		c.payload -= n
	default:
		if err := c.readHeader(); err != nil {
			return 0, err
		}
		return c.Read(p)
	}
	return n, err
}

// readHeader begins the client's next frame.
func (c *windowConn) readHeader() error {
	f := frame(c.header[:])
	if _, err := io.ReadFull(c.Conn, f); err != nil {
		return err
	}
	if f.kind() == frameSettings && f.has(flagAck) && f.length() == 0 {
		// net/http would refuse the acknowledgement of settings that it has not sent.
		if c.acks++; c.acks == 2 && c.wide.Load() {
			c.passThrough = true
			return nil
		}
	}
	c.unread, c.payload = f, f.length()
	if c.wide.Load() {
		return nil
	}
	return c.check(f)
}

// check enforces the limits of a narrow connection, of which net/http does not know.
func (c *windowConn) check(f frame) error {
	if f.kind() == frameData && !c.used.take(f.stream(), f.length(), c.window) {
		return errWindowExceeded
	}
	if f.kind() == frameReset || (f.kind() == frameData || f.kind() == frameHeaders) && f.has(flagEndStream) {
		c.used.end(f.stream())
	}
	if f.kind() == frameHeaders && f.stream() > c.latest && c.unhandled != nil {
		c.latest = f.stream()
		select {
		case c.unhandled <- struct{}{}:
		case <-c.unlimited:
		case <-time.After(unhandledTimeout):
			return errUnhandled
		}
	}
	return nil
}

// Write implements net.Conn. While the windows are narrow, it sends only whole frames.
func (c *windowConn) Write(p []byte) (int, error) {
	if !c.http2.Load() || c.wide.Load() {
		return c.Conn.Write(p)
	}
	out := slices.Clip(p)
	if len(c.unsent) > 0 || c.hiddenIncrement == 0 { // only the first frames are changed
		out = slices.Concat(c.unsent, p)
	}
	rest := frame(out)
	for len(rest) >= headerSize && len(rest) >= headerSize+rest.length() {
		end := headerSize + rest.length()
		c.narrow(rest[:end])
		rest = rest[end:]
	}
	out, c.unsent = out[:len(out)-len(rest)], slices.Clone(rest)
	if c.wanted.Load() && c.hiddenIncrement > 0 && len(rest) == 0 && !c.inHeaders {
		out = appendFrame(out, frameSettings, c.hiddenSetting)
		out = appendFrame(out, frameWindowUpdate, binary.BigEndian.AppendUint32(nil, c.hiddenIncrement))
		c.wide.Store(true)
		c.liftLimit() // a Read may be waiting, and narrow will not see a later GOAWAY
	}
	if _, err := c.Conn.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

// narrow hides the windows that the server announces at first, and records what its later frames give back.
func (c *windowConn) narrow(f frame) {
	c.inHeaders = (f.kind() == frameHeaders || f.kind() == frameContinuation) && !f.has(flagEndHeaders)
	switch payload := f[headerSize:]; {
	case f.kind() == frameSettings && c.hiddenIncrement == 0:
		for setting := range slices.Chunk(payload, settingSize) {
			if binary.BigEndian.Uint16(setting) == settingInitialWindowSize {
				c.hiddenSetting = slices.Clone(setting)
				binary.BigEndian.PutUint32(setting[2:], narrowStreamWindow)
			}
		}
	case f.kind() == frameWindowUpdate && c.hiddenIncrement == 0:
		increment := uint32(c.window - initialWindow)
		c.hiddenIncrement = binary.BigEndian.Uint32(payload) - increment
		binary.BigEndian.PutUint32(payload, increment)
	case f.kind() == frameWindowUpdate:
		c.used.giveBack(f.stream(), int(binary.BigEndian.Uint32(payload)))
	case f.kind() == frameReset:
		c.used.end(f.stream())
	case f.kind() == frameGoAway: // net/http discards later requests, so they reach no handler and hold no memory
		c.liftLimit()
	}
}

// usedWindows has what a client has sent, and the server has not given back yet. The connection's figure alone would
// not do, because net/http can give back the bytes of a reset stream twice.
type usedWindows struct {
	mu         sync.Mutex
	connection int
	streams    map[uint32]int // those on which the client still sends
}

// take reports whether the bytes fit into their windows.
func (u *usedWindows) take(stream uint32, bytes, connectionWindow int) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.streams == nil {
		u.streams = map[uint32]int{}
	}
	u.connection += bytes
	u.streams[stream] += bytes
	return u.connection <= connectionWindow && u.streams[stream] <= narrowStreamWindow && len(u.streams) <= forward.MaxStreams
}

// giveBack takes 0 for the connection.
func (u *usedWindows) giveBack(stream uint32, bytes int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if stream == 0 {
		u.connection -= bytes
	} else if _, sending := u.streams[stream]; sending {
		u.streams[stream] -= bytes
	}
}

func (u *usedWindows) end(stream uint32) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.streams, stream)
}
