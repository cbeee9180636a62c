package client

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

var errAborted = errors.New("jeton: the guard has aborted the request, because its caller was revoked or could not be confirmed")

// maxWrite bounds what a Write still sends after an abort that cannot interrupt it.
const maxWrite = 256 << 10

type connKey struct{}

// ConnContext is for the field of that name in [http.Server]. It lets a [Guard] reset an HTTP/1 connection at
// once. Without it, a slow client still receives what the system has buffered, which can be megabytes. And
// behind middleware whose ResponseWriter has no Unwrap, the connection carries no more data, but stays open
// until the handler returns.
func ConnContext(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, conn)
}

// abortableWriter is a ResponseWriter that another goroutine can abort, whatever its handler is doing.
type abortableWriter struct {
	http.ResponseWriter
	ctx      context.Context
	cancel   context.CancelFunc
	http1    bool
	aborted  atomic.Bool
	hijacked atomic.Pointer[hijackedConn]

	// using is held during each call of the ResponseWriter, which is not safe for concurrent use.
	using sync.Mutex
	// reading is shared during each call of the request's body, which must not overlap with a hijack.
	reading sync.RWMutex

	mu       sync.Mutex // held during an abort, so that the handler's return waits for it
	finished bool       // the handler has returned, so the ResponseWriter may belong to another request
}

// serve calls the handler, and replaces the body of r. It calls done once the request has ended, which for a
// hijacked connection is when that is closed.
func (w *abortableWriter) serve(next http.Handler, r *http.Request, done func()) {
	if r.Body != nil && r.Body != http.NoBody {
		r.Body = &abortableBody{r.Body, w}
	}
	returned := false
	defer func() {
		w.mu.Lock()
		w.finished = true
		aborted := w.aborted.Load()
		w.mu.Unlock()
		switch conn := w.hijacked.Load(); {
		case conn == nil:
			done()
		case returned:
			context.AfterFunc(conn.open, done)
		default: // after a panic, nobody else would close it
			_ = conn.Close()
			done()
		}
		if aborted && returned {
			panic(http.ErrAbortHandler) // or else the client could take the response for a complete one
		}
	}()
	next.ServeHTTP(w, r)
	returned = true
}

// abort ends the response. With HTTP/2, the other streams of its connection continue.
func (w *abortableWriter) abort() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.aborted.Store(true)
	defer w.cancel()
	conn, known := w.ctx.Value(connKey{}).(net.Conn)
	switch hijacked := w.hijacked.Load(); {
	case hijacked != nil:
		reset(hijacked.Conn)
	case w.finished:
	case !w.http1:
		w.interrupt()
	case known:
		reset(conn)
	default:
		w.cancel() // now, because the handler may be in a call that nothing else interrupts
		w.takeConnection()
	}
}

// interrupt sets deadlines in the past, and reports whether it could. They reset an HTTP/2 stream. With
// HTTP/1, they only unblock the handler.
func (w *abortableWriter) interrupt() bool {
	control, past := http.NewResponseController(w.ResponseWriter), time.Unix(1, 0)
	return errors.Join(control.SetWriteDeadline(past), control.SetReadDeadline(past)) == nil
}

// takeConnection resets an HTTP/1 connection, which only a hijack can reach.
func (w *abortableWriter) takeConnection() {
	w.interrupt()
	taken := make(chan struct{})
	go func() {
		defer close(taken)
		w.using.Lock()
		defer w.using.Unlock()
		w.reading.Lock()
		defer w.reading.Unlock()
		if hijacked := w.hijacked.Load(); hijacked != nil { // the handler was faster
			reset(hijacked.Conn)
		} else if conn, _, err := http.NewResponseController(w.ResponseWriter).Hijack(); err == nil {
			reset(conn)
		}
	}()
	// The handler can move the deadlines again, and crypto/tls does so when it closes a connection.
	for w.interrupt() {
		select {
		case <-taken:
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
	<-taken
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
func (w *abortableWriter) Write(p []byte) (written int, err error) {
	w.using.Lock()
	defer w.using.Unlock()
	for !w.aborted.Load() {
		n, err := w.ResponseWriter.Write(p[written:min(written+maxWrite, len(p))])
		if written += n; err != nil || n < maxWrite || written >= len(p) {
			return written, err
		}
	}
	return written, errAborted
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
	w.using.Lock()
	defer w.using.Unlock()
	if w.aborted.Load() {
		return nil, nil, errAborted
	}
	conn, buffered, err := http.NewResponseController(w.ResponseWriter).Hijack()
	if err != nil {
		return nil, nil, err
	}
	open, closed := context.WithCancel(context.Background())
	hijacked := &hijackedConn{conn, open, closed}
	w.hijacked.Store(hijacked)
	return hijacked, buffered, nil
}

// CloseNotify is for frameworks that assume it, such as Gin.
func (w *abortableWriter) CloseNotify() <-chan bool {
	closed := make(chan bool, 1)
	context.AfterFunc(w.ctx, func() { closed <- true })
	return closed
}

// Unwrap is for http.ResponseController.
func (w *abortableWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// abortableBody is a request's body that ends with an abort, even if that cannot reach the connection.
type abortableBody struct {
	body io.ReadCloser
	w    *abortableWriter
}

// Read implements io.Reader.
func (b *abortableBody) Read(p []byte) (int, error) {
	b.w.reading.RLock()
	defer b.w.reading.RUnlock()
	if b.w.aborted.Load() {
		return 0, errAborted
	}
	return b.body.Read(p)
}

// Close implements io.Closer. With HTTP/1, it reads the rest of the body.
func (b *abortableBody) Close() error {
	b.w.reading.RLock()
	defer b.w.reading.RUnlock()
	if b.w.http1 && b.w.aborted.Load() {
		return errAborted
	}
	return b.body.Close()
}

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

// CloseWrite lets a proxy pass on that its upstream has finished sending.
func (c *hijackedConn) CloseWrite() error {
	if conn, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return conn.CloseWrite()
	}
	return errors.ErrUnsupported
}

// NetConn returns the connection below, as that of crypto/tls does.
func (c *hijackedConn) NetConn() net.Conn { return c.Conn }
