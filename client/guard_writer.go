package client

import (
	"bufio"
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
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
	ctx         context.Context
	cancel      context.CancelFunc
	http1, grpc bool
	hasCaller   bool
	aborted     atomic.Pointer[ruling]
	hijacked    atomic.Pointer[hijackedConn]
	written     atomic.Int64 // bytes of the body
	decision    *Decision    // nil without an AccessLog

	// using is held during each call of the ResponseWriter, which is not safe for concurrent use. It also
	// guards the next three fields.
	using sync.Mutex
	// header is the handler's own map, because an abort writes a response while the handler may change it.
	header    http.Header
	begun     bool // the handler has given a final status
	explained bool // an abort has written its ruling

	// reading is shared during each call of the request's body, which must not overlap with a hijack.
	reading sync.RWMutex

	mu       sync.Mutex // held during an abort, so that the handler's return waits for it
	finished bool       // the handler has returned, so the ResponseWriter may belong to another request
	body     io.Closer  // of the request, if it has one
}

// serve calls the handler, and replaces the body of r. It calls done once the request has ended, which for a
// hijacked connection is when that is closed.
func (w *abortableWriter) serve(next http.Handler, r *http.Request, done func()) {
	if r.Body != nil && r.Body != http.NoBody {
		w.mu.Lock()
		w.body, r.Body = r.Body, &abortableBody{r.Body, w}
		w.mu.Unlock()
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
		if aborted == nil {
			w.passRemainingHeaders()
			return
		}
		if w.grpc {
			w.endGRPC(aborted)
		}
		// A reverse proxy panics when its response fails, which must not destroy the ruling.
		if cause := recover(); cause != nil && cause != any(http.ErrAbortHandler) {
			panic(cause)
		}
		if !w.explained {
			panic(http.ErrAbortHandler) // or else the client could take the response for a complete one
		}
	}()
	serveCopy(next, w, r)
	returned = true
}

// Header implements http.ResponseWriter.
func (w *abortableWriter) Header() http.Header {
	w.using.Lock()
	defer w.using.Unlock()
	if w.header == nil {
		w.header = make(http.Header)
		maps.Copy(w.header, w.ResponseWriter.Header())
	}
	return w.header
}

// passHeaders gives the handler's headers to the ResponseWriter, unless the response has begun. The caller
// holds w.using.
func (w *abortableWriter) passHeaders() {
	if w.header != nil && !w.begun {
		below := w.ResponseWriter.Header()
		clear(below)
		maps.Copy(below, w.header)
		RemoveConsoleCookies(below)
	}
}

// passRemainingHeaders passes on the trailers, or all headers if the handler has written nothing.
func (w *abortableWriter) passRemainingHeaders() {
	w.using.Lock()
	defer w.using.Unlock()
	w.passHeaders()
	hasTrailers := false
	for _, declared := range w.header["Trailer"] {
		for name := range strings.SplitSeq(declared, ",") {
			name = http.CanonicalHeaderKey(strings.TrimSpace(name))
			w.ResponseWriter.Header()[name] = w.header[name]
			hasTrailers = true
		}
	}
	for name, values := range w.header {
		if strings.HasPrefix(name, http.TrailerPrefix) {
			w.ResponseWriter.Header()[name] = values
			hasTrailers = true
		}
	}
	if hasTrailers {
		RemoveConsoleCookies(w.ResponseWriter.Header())
	}
}

// begin reports whether the handler may send its response. The caller holds w.using.
func (w *abortableWriter) begin() bool {
	if w.aborted.Load() != nil {
		return false
	}
	w.passHeaders()
	w.begun = true
	return true
}

// WriteHeader implements http.ResponseWriter.
func (w *abortableWriter) WriteHeader(status int) {
	w.using.Lock()
	defer w.using.Unlock()
	final := w.begun || status >= http.StatusOK || status == http.StatusSwitchingProtocols
	if first := !w.begun; w.begin() {
		if first {
			w.mark(status)
		}
		w.ResponseWriter.WriteHeader(status)
		w.begun = final
	}
}

// mark sets the headers by which a caller decides whether to repeat a request. Only the Guard may set them.
func (w *abortableWriter) mark(status int) {
	h := w.ResponseWriter.Header()
	delete(h, undecidedHeader)
	switch {
	case status != http.StatusUnauthorized:
		delete(h, passedHeader)
	case w.hasCaller:
		h.Set(passedHeader, passedAdmitted)
	default:
		h.Set(passedHeader, "anonymous")
	}
}

// Write implements http.ResponseWriter.
func (w *abortableWriter) Write(p []byte) (written int, err error) {
	w.using.Lock()
	defer w.using.Unlock()
	for w.begin() {
		n, err := w.ResponseWriter.Write(p[written:min(written+maxWrite, len(p))])
		w.written.Add(int64(n))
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
	if !w.begin() {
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
	if w.aborted.Load() != nil {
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
func (w *abortableWriter) CloseNotify() <-chan bool { return closeNotify(w.ctx) }

func closeNotify(ctx context.Context) <-chan bool {
	closed := make(chan bool, 1)
	context.AfterFunc(ctx, func() { closed <- true })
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
	if b.w.aborted.Load() != nil {
		return 0, errAborted
	}
	return b.body.Read(p)
}

// Close implements io.Closer. With HTTP/1, it reads the rest of the body.
func (b *abortableBody) Close() error {
	b.w.reading.RLock()
	defer b.w.reading.RUnlock()
	if b.w.http1 && b.w.aborted.Load() != nil {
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
func (c *hijackedConn) CloseWrite() error { return closeWrite(c.Conn) }

// NetConn returns the connection below, as that of crypto/tls does.
func (c *hijackedConn) NetConn() net.Conn { return c.Conn }
