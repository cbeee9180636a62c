package client

import (
	"bufio"
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

var errAborted = errors.New("jeton: the guard has aborted the request, because its caller was revoked or could not be confirmed")

// abortableWriter is a ResponseWriter that another goroutine can abort, whatever its handler is doing.
type abortableWriter struct {
	http.ResponseWriter
	ctx     context.Context
	cancel  context.CancelFunc
	aborted atomic.Bool

	// using is held during each call of the ResponseWriter, which is not safe for concurrent use.
	using sync.Mutex

	mu       sync.Mutex // taken before using; guards the fields below
	hijacked *hijackedConn
	finished bool // the handler has returned, so the ResponseWriter may belong to another request
}

// abort ends the response. With HTTP/2, the other streams of its connection continue.
func (w *abortableWriter) abort() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.aborted.Store(true)
	defer w.cancel() // last, or the handler could complete the response
	if w.hijacked != nil {
		reset(w.hijacked.Conn)
	}
	if w.hijacked != nil || w.finished {
		return
	}
	// Deadlines in the past reset an HTTP/2 stream. With HTTP/1, they only interrupt a blocked handler, and
	// a hijack is the one way to reach the connection.
	control, past := http.NewResponseController(w.ResponseWriter), time.Unix(1, 0)
	_, _ = control.SetWriteDeadline(past), control.SetReadDeadline(past)
	w.using.Lock()
	defer w.using.Unlock()
	if conn, _, err := control.Hijack(); err == nil {
		reset(conn)
	}
}

// reset closes a connection without sending what the system has buffered, which can be megabytes.
func reset(conn net.Conn) {
	if wrapper, ok := conn.(interface{ NetConn() net.Conn }); ok {
		reset(wrapper.NetConn())
	} else if tcp, ok := conn.(interface{ SetLinger(int) error }); ok {
		_ = tcp.SetLinger(0)
	}
	_ = conn.Close()
}

// finish is called when the handler has returned. It calls done once the request has ended, which for a
// hijacked connection is when that is closed.
func (w *abortableWriter) finish(done func()) {
	w.mu.Lock()
	w.finished = true
	hijacked := w.hijacked
	w.mu.Unlock()
	if hijacked == nil {
		done()
	} else {
		context.AfterFunc(hijacked.open, done)
	}
}

// truncated reports whether the response was aborted.
func (w *abortableWriter) truncated() bool { return w.aborted.Load() }

// Header implements http.ResponseWriter.
func (w *abortableWriter) Header() http.Header {
	w.using.Lock()
	defer w.using.Unlock()
	return w.ResponseWriter.Header()
}

// WriteHeader implements http.ResponseWriter.
func (w *abortableWriter) WriteHeader(status int) {
	w.using.Lock()
	defer w.using.Unlock()
	if !w.aborted.Load() {
		w.ResponseWriter.WriteHeader(status)
	}
}

// Write implements http.ResponseWriter.
func (w *abortableWriter) Write(p []byte) (int, error) {
	w.using.Lock()
	defer w.using.Unlock()
	if w.aborted.Load() {
		return 0, errAborted
	}
	return w.ResponseWriter.Write(p)
}

// FlushError is for http.ResponseController.
func (w *abortableWriter) FlushError() error {
	w.using.Lock()
	defer w.using.Unlock()
	if w.aborted.Load() {
		return errAborted
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Flush implements http.Flusher.
func (w *abortableWriter) Flush() { _ = w.FlushError() }

// Hijack implements http.Hijacker.
func (w *abortableWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.aborted.Load() {
		return nil, nil, errAborted
	}
	conn, buffered, err := http.NewResponseController(w.ResponseWriter).Hijack()
	if err != nil {
		return nil, nil, err
	}
	open, closed := context.WithCancel(context.Background())
	w.hijacked = &hijackedConn{conn, open, closed}
	return w.hijacked, buffered, nil
}

// CloseNotify is for frameworks that assume it, such as Gin.
func (w *abortableWriter) CloseNotify() <-chan bool {
	closed := make(chan bool, 1)
	context.AfterFunc(w.ctx, func() { closed <- true })
	return closed
}

// Unwrap is for http.ResponseController.
func (w *abortableWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// hijackedConn notes when it is closed, because it can outlive its handler.
type hijackedConn struct {
	net.Conn
	open   context.Context
	closed context.CancelFunc
}

// Close implements net.Conn.
func (c *hijackedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

// NetConn returns the connection below, as that of crypto/tls does.
func (c *hijackedConn) NetConn() net.Conn { return c.Conn }
