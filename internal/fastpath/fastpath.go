// Package fastpath serves runs of small requests on an HTTP/1.1 connection with less work than
// http.Server does. It calls the server's own handler for every request, and caches nothing.
//
// For each request, http.Server starts a goroutine that notices when the client disconnects.
// Waking a thread for it costs more than checking a token. So this package hijacks a connection
// after several suitable requests in a row, and gives it back to the server at the first other one.
//
// Requests are parsed by net/http, and only the server refuses any. See
// docs/decisions/0026-no-cached-responses.md.
package fastpath

import (
	"bufio"
	"bytes"
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
)

// Install makes the server use the fast path for the GET requests that suits returns true for. It
// must be called before the server starts. The responses to these requests cannot have a body, and
// their context is not cancelled when the client disconnects.
//
// The server's WriteTimeout, IdleTimeout, ConnState and Shutdown still apply. Once a connection was
// hijacked, the hooks get a wrapper of it, which has the method NetConn, like tls.Conn.
func Install(server *http.Server, suits func(*http.Request) bool) {
	running, stop := context.WithCancel(context.Background())
	server.RegisterOnShutdown(stop)
	connContext := server.ConnContext
	server.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		if connContext != nil {
			ctx = connContext(ctx, c)
		}
		return context.WithValue(ctx, connKey{}, wrap(c))
	}
	server.Handler = &handler{server, server.Handler, suits, running}
}

type connKey struct{}

type handler struct {
	server  *http.Server
	next    http.Handler
	suits   func(*http.Request) bool
	running context.Context // cancelled when the server shuts down
}

const (
	// maxRequest is how many bytes are read at a time. The server reads longer requests.
	maxRequest = 8 << 10
	// minRun is the number of suitable requests in a row after which a connection is hijacked.
	// For fewer, hijacking it and giving it back would cost more than it saves.
	minRun = 8
)

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := r.Context().Value(connKey{}).(*conn)
	if r.ProtoMajor != 1 || !c.extendRun(h.takes(r)) {
		h.next.ServeHTTP(w, r)
		return
	}
	_, buffers, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler) // the connection is broken
	}
	readAhead, _ := buffers.Peek(buffers.Reader.Buffered())
	c.unread, c.run = slices.Concat(readAhead, c.unread), 0
	returned := false
	defer func() {
		if !returned {
			_ = c.Close()
			h.report(c, http.StateClosed)
		}
	}()
	returned = h.serve(c, buffers.Reader, r) && h.giveBack(c)
}

// serve responds to the first request and to those that follow. It returns true when c.unread
// begins with something that the server must read, and false when the connection must be closed.
func (h *handler) serve(c *conn, parser *bufio.Reader, first *http.Request) bool {
	defer context.AfterFunc(h.running, func() { _ = c.Close() })()
	buffer, input := make([]byte, maxRequest), new(bytes.Reader)
	w := &response{conn: c, header: http.Header{}}
	for r := first; ; {
		h.report(c, http.StateActive)
		_ = c.SetWriteDeadline(deadline(h.server.WriteTimeout))
		h.next.ServeHTTP(w, r)
		if !w.send() {
			return false
		}
		h.report(c, http.StateIdle)
		if len(c.unread) == 0 {
			_ = c.SetReadDeadline(deadline(h.server.IdleTimeout))
			n, _ := c.Conn.Read(buffer)
			if n == 0 {
				return false
			}
			c.unread = buffer[:n]
		}
		input.Reset(c.unread)
		parser.Reset(input)
		next, err := http.ReadRequest(parser)
		if err != nil || !h.takes(next) { // an error may only mean that the request is incomplete
			return true
		}
		c.unread = c.unread[len(c.unread)-input.Len()-parser.Buffered():]
		r = next.WithContext(first.Context())
		r.RemoteAddr, r.TLS = first.RemoteAddr, first.TLS
	}
}

func deadline(timeout time.Duration) time.Time {
	if timeout <= 0 {
		return time.Time{}
	}
	return time.Now().Add(timeout)
}

// takes reports whether the request is suitable, and the server would do nothing but call its
// handler and keep the connection.
func (h *handler) takes(r *http.Request) bool {
	if r.Method != http.MethodGet || r.Proto != "HTTP/1.1" || r.Body != http.NoBody || r.Close || !h.suits(r) ||
		!strings.HasPrefix(r.RequestURI, "/") || r.Host == "" || !httpguts.ValidHostHeader(r.Host) {
		return false
	}
	for name, values := range r.Header {
		// http.ReadRequest accepts "Content-Length : 5", by which requests are smuggled.
		if !httpguts.ValidHeaderFieldName(name) || name == "Expect" ||
			name == "Connection" && !strings.EqualFold(values[0], "keep-alive") {
			return false
		}
	}
	return true
}

// giveBack has the server accept the connection again. It returns false if the server has shut down.
func (h *handler) giveBack(c *conn) bool {
	_ = c.SetDeadline(time.Time{})
	l := &listener{conn: c.outer}
	_ = h.server.Serve(l) // returns at its second Accept
	return l.accepted
}

func (h *handler) report(c *conn, state http.ConnState) {
	if h.server.ConnState != nil {
		h.server.ConnState(c.outer, state)
	}
}
