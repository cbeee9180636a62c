package guard

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"sync/atomic"
)

// The flow control windows of HTTP/2 say how much a client may send that nobody has read yet. A distant caller
// needs wide ones, but with them an unauthenticated client could fill the guard's memory. net/http announces one
// size to everybody, before the first request. So the server has wide windows, and each connection announces narrow
// ones in their place until a caller is admitted on it.
const (
	narrowStream, narrowConnection = 64 << 10, 256 << 10
	// sharedConnection is for a load balancer. It is near, and carries the requests of unauthenticated clients
	// together with those of callers, so its windows stay narrow.
	sharedConnection = 1 << 20
)

// These come from RFC 9113.
const (
	clientPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	initialWindow = 65535
	headerSize    = 9

	frameData, frameHeaders, frameSettings, frameWindowUpdate, frameContinuation = 0, 1, 4, 8, 9

	flagAck, flagEndHeaders  = 1, 4
	settingSize              = 6
	settingInitialWindowSize = 4
)

// frame begins with the header of an HTTP/2 frame.
type frame []byte

func (f frame) length() int        { return int(f[0])<<16 | int(f[1])<<8 | int(f[2]) }
func (f frame) kind() byte         { return f[3] }
func (f frame) has(flag byte) bool { return f[4]&flag != 0 }
func (f frame) stream() uint32     { return binary.BigEndian.Uint32(f[5:]) }

// appendFrame appends a frame about the whole connection. Its payload must be shorter than 256 bytes.
func appendFrame(to []byte, kind byte, payload []byte) []byte {
	return append(append(to, 0, 0, byte(len(payload)), kind, 0, 0, 0, 0, 0), payload...)
}

var errWindowExceeded = errors.New("the client has sent more than its window")

// windowConn is a connection above TLS that narrows the windows of HTTP/2. It passes everything else on unchanged,
// and no longer looks at frames once the windows are wide.
type windowConn struct {
	net.Conn
	window int // of the connection, while it is narrow

	http2  atomic.Bool  // the client has sent its preface
	wanted atomic.Bool  // the next Write should widen the windows
	wide   atomic.Bool  // it has
	credit atomic.Int64 // how much the client has been allowed to send, beyond initialWindow

	// Only Read uses these.
	plain   bool // nothing remains to be checked
	preface int  // how much of it has arrived
	header  [headerSize]byte
	unread  []byte // the rest of header
	payload int    // how much is left of the current frame
	acks    int

	// Only Write uses these.
	unsent         []byte // an incomplete frame
	inHeaders      bool   // only a continuation may follow
	hiddenSetting  []byte // the server's window for streams
	hiddenIncrease uint32 // of the connection's window
}

// widen lets the client use the server's windows, as soon as the server sends anything.
func (c *windowConn) widen() { c.wanted.Store(true) }

// Read implements net.Conn.
func (c *windowConn) Read(p []byte) (n int, err error) {
	switch {
	case c.plain || len(p) == 0:
		return c.Conn.Read(p)
	case c.preface < len(clientPreface):
		rest := clientPreface[c.preface:]
		n, err = c.Conn.Read(p[:min(len(p), len(rest))])
		c.plain, c.preface = string(p[:n]) != rest[:n], c.preface+n
		c.http2.Store(!c.plain && n == len(rest))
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

// readHeader begins the client's next frame. It enforces the narrow window, of which net/http does not know.
func (c *windowConn) readHeader() error {
	f := frame(c.header[:])
	if _, err := io.ReadFull(c.Conn, f); err != nil {
		return err
	}
	switch {
	case f.kind() == frameData && !c.wide.Load() && c.credit.Add(-int64(f.length())) < -initialWindow:
		return errWindowExceeded
	case f.kind() == frameSettings && f.has(flagAck) && f.length() == 0:
		// net/http would refuse the acknowledgement of settings that it has not sent.
		if c.acks++; c.acks == 2 && c.wide.Load() {
			c.plain = true
			return nil
		}
	}
	c.unread, c.payload = f, f.length()
	return nil
}

// Write implements net.Conn. While the windows are narrow, it sends only whole frames.
func (c *windowConn) Write(p []byte) (int, error) {
	if !c.http2.Load() || c.wide.Load() {
		return c.Conn.Write(p)
	}
	out := slices.Concat(c.unsent, p)
	rest := frame(out)
	for len(rest) >= headerSize && len(rest) >= headerSize+rest.length() {
		end := headerSize + rest.length()
		c.narrow(rest[:end])
		rest = rest[end:]
	}
	out, c.unsent = out[:len(out)-len(rest)], slices.Clone(rest)
	if c.wanted.Load() && c.hiddenIncrease > 0 && len(rest) == 0 && !c.inHeaders {
		out = appendFrame(out, frameSettings, c.hiddenSetting)
		out = appendFrame(out, frameWindowUpdate, binary.BigEndian.AppendUint32(nil, c.hiddenIncrease))
		c.wide.Store(true)
	}
	if _, err := c.Conn.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

// narrow changes a frame of the server that announces a wide window.
func (c *windowConn) narrow(f frame) {
	c.inHeaders = (f.kind() == frameHeaders || f.kind() == frameContinuation) && !f.has(flagEndHeaders)
	switch payload := f[headerSize:]; {
	case f.kind() == frameSettings:
		for setting := range slices.Chunk(payload, settingSize) {
			if binary.BigEndian.Uint16(setting) == settingInitialWindowSize {
				c.hiddenSetting = slices.Clone(setting)
				binary.BigEndian.PutUint32(setting[2:], narrowStream)
			}
		}
	case f.kind() == frameWindowUpdate && f.stream() == 0:
		increase := binary.BigEndian.Uint32(payload)
		if increase > uint32(c.window) { // only the first one, because the others return what the client has sent
			allowed := uint32(c.window - initialWindow)
			c.hiddenIncrease, increase = increase-allowed, allowed
			binary.BigEndian.PutUint32(payload, increase)
		}
		c.credit.Add(int64(increase))
	}
}
