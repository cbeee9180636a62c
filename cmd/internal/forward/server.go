package forward

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"jeton/internal/system/sockets"
)

const (
	// MaxStreams is high, because a gRPC client keeps one connection, and queues further calls without a word.
	MaxStreams = 10_000
	// callerIdleTimeout must outlast that of a load balancer in front, which would otherwise send requests
	// into connections that are being closed. Google's keep theirs for ten minutes.
	callerIdleTimeout = time.Hour
	// lingerTime bounds how long the rest of an upload is discarded.
	lingerTime = 30 * time.Second
	// WideWindow is the window of an HTTP/2 stream between a proxy and a guard, which may be far apart. A stream
	// carries one window in each round trip, and this is as much as Linux lets TCP carry by default. A stream
	// whose reader is slow keeps that many bytes in memory.
	WideWindow = 4 << 20
)

// NewServer returns a server for HTTP/1 and HTTP/2, with and without TLS.
func NewServer(handler http.Handler, log *slog.Logger) *http.Server {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	return &http.Server{
		Handler:           handler,
		Protocols:         protocols,
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       callerIdleTimeout,
		MaxHeaderBytes:    32 << 10,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: MaxStreams, MaxReadFrameSize: 16 << 10, MaxReceiveBufferPerStream: 64 << 10},
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug), // strangers cause these
	}
}

// Widen lets a server receive WideWindow on each stream. The connection's window holds 16 of them, so that one
// stalled stream does not block the others.
func Widen(server *http.Server) {
	server.HTTP2.MaxReceiveBufferPerStream, server.HTTP2.MaxReceiveBufferPerConnection = WideWindow, 16*WideWindow
}

// Conn is a caller's connection. It lets a response arrive that was sent during an upload.
type Conn struct {
	halfCloser
	closed    func()
	mayUpload atomic.Bool // its latest HTTP/1 request has a body
}

// NewConn wraps a TCP or Unix connection. It calls closed when it closes that.
func NewConn(c net.Conn, closed func()) *Conn {
	return &Conn{halfCloser: sockets.WrapRaw(c).(halfCloser), closed: closed}
}

// Received must be called for each request that arrives on the connection.
func (c *Conn) Received(r *http.Request) {
	if r.ProtoMajor == 1 {
		c.mayUpload.Store(r.ContentLength != 0)
	}
}

// SetLinger precedes a reset, which must not wait for anything. A guard resets a revoked caller's connection.
func (c *Conn) SetLinger(seconds int) error {
	c.mayUpload.Store(false)
	if tcp, ok := c.halfCloser.(interface{ SetLinger(int) error }); ok {
		return tcp.SetLinger(seconds)
	}
	return nil
}

// Close implements net.Conn. If the client may still be sending, it discards that in the background first.
// Otherwise the client would see a broken pipe instead of an early response, such as the service's 413.
func (c *Conn) Close() error {
	if c.mayUpload.Swap(false) && c.CloseWrite() == nil && c.SetReadDeadline(time.Now().Add(lingerTime)) == nil {
		go func() {
			_, _ = io.Copy(io.Discard, c.halfCloser)
			_ = c.Close()
		}()
		return nil
	}
	c.closed()
	return c.halfCloser.Close()
}
