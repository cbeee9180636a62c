// Package fastpath sends prepared responses over the HTTP/1.1 connections of an http.Server.
//
// For each request, http.Server starts a goroutine, makes a context, and copies and sorts the
// headers of the response. That takes longer than authenticating a token. So this package
// hijacks a connection when a request has a prepared response, and gives it back to the server
// with the first request that has none. The client cannot tell the difference.
//
// Requests are parsed by net/http, and only the server refuses any. See
// docs/decisions/0026-fast-path.md.
package fastpath

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
)

// AppendFunc appends the whole HTTP/1.1 response to a GET request without a body, or returns nil
// if it has none prepared. It must not block. ctx has the values of the server's ConnContext. The
// request has only the fields that http.ReadRequest sets.
type AppendFunc func(ctx context.Context, b []byte, r *http.Request) []byte

// Install makes the server try prepared before its Handler. It must be called before the server
// starts. A client has writeTimeout to receive a prepared response.
//
// The server's IdleTimeout and Shutdown also apply to hijacked connections. Its ConnState hook
// sees StateHijacked, and later StateClosed or StateNew. From then on the hooks get a wrapper of
// the connection, which has the method NetConn, like tls.Conn.
func Install(server *http.Server, writeTimeout time.Duration, prepared AppendFunc) {
	running, stop := context.WithCancel(context.Background())
	server.RegisterOnShutdown(stop)
	connContext := server.ConnContext
	server.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		if connContext != nil {
			ctx = connContext(ctx, c)
		}
		return context.WithValue(ctx, connKey{}, wrap(c))
	}
	server.Handler = &handler{server, server.Handler, prepared, writeTimeout, running}
}

type connKey struct{}

type handler struct {
	server       *http.Server
	next         http.Handler
	prepared     AppendFunc
	writeTimeout time.Duration
	running      context.Context // ends when the server shuts down
}

const (
	// maxRequest is how many bytes are read at a time. The server reads longer requests.
	maxRequest = 4 << 10
	// yieldEvery is how many requests a connection may send before others get the CPU. A client
	// that does not wait for responses could otherwise keep it for 10 ms at a time.
	yieldEvery = 64
	// Hijacking a connection and giving it back pays only for minStay responses or more. After
	// fewer, the server handles the next backOff requests of the connection.
	minStay, backOff = 4, 64
)

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := r.Context().Value(connKey{}).(*conn)
	var response []byte
	if c.backOff > 0 {
		c.backOff--
	} else {
		response = h.appendResponse(r.Context(), nil, r)
	}
	if response == nil {
		h.next.ServeHTTP(w, r)
		return
	}
	_, buffers, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler) // the connection is broken
	}
	readAhead, _ := buffers.Peek(buffers.Reader.Buffered())
	c.unread, c.backOff = slices.Concat(readAhead, c.unread), backOff
	returned := false
	defer func() {
		if !returned {
			h.close(c)
		}
	}()
	if err := h.serve(r.Context(), c, buffers.Reader, response); err == nil {
		returned = h.giveBack(c)
	}
}

// serve sends the response, and those to the following requests. It returns nil when c.unread
// begins with something that the server must read.
func (h *handler) serve(ctx context.Context, c *conn, parser *bufio.Reader, response []byte) error {
	defer context.AfterFunc(h.running, func() { _ = c.Close() })()
	buffer, input := make([]byte, maxRequest), new(bytes.Reader)
	for sent := 1; ; sent++ {
		now := time.Now()
		_ = c.SetWriteDeadline(now.Add(h.writeTimeout))
		if _, err := c.Write(response); err != nil {
			return err
		}
		if sent == minStay {
			c.backOff = 0
		}
		if sent%yieldEvery == 0 {
			runtime.Gosched()
		}
		if len(c.unread) == 0 {
			if idle := h.server.IdleTimeout; idle > 0 {
				_ = c.SetReadDeadline(now.Add(idle))
			}
			n, err := c.Conn.Read(buffer)
			if n == 0 {
				return err
			}
			c.unread = buffer[:n]
		}
		input.Reset(c.unread)
		parser.Reset(input)
		r, err := http.ReadRequest(parser)
		if err != nil {
			return nil // incomplete or malformed
		}
		if response = h.appendResponse(ctx, response[:0], r); response == nil {
			return nil
		}
		c.unread = c.unread[len(c.unread)-input.Len()-parser.Buffered():]
	}
}

// appendResponse returns nil unless the request has a prepared response, and the server would do
// nothing but call its handler and keep the connection.
func (h *handler) appendResponse(ctx context.Context, b []byte, r *http.Request) []byte {
	if r.Method != http.MethodGet || r.Proto != "HTTP/1.1" || r.Body != http.NoBody || r.Close ||
		!strings.HasPrefix(r.RequestURI, "/") || r.Host == "" || !httpguts.ValidHostHeader(r.Host) {
		return nil
	}
	for name, values := range r.Header {
		// http.ReadRequest accepts "Content-Length : 5", by which requests are smuggled.
		if !httpguts.ValidHeaderFieldName(name) || name == "Expect" ||
			name == "Connection" && !strings.EqualFold(values[0], "keep-alive") {
			return nil
		}
	}
	return h.prepared(ctx, b, r)
}

// giveBack has the server accept the connection again. It returns false if the server has shut down.
func (h *handler) giveBack(c *conn) bool {
	_ = c.SetDeadline(time.Time{})
	l := &listener{conn: c}
	if _, secure := c.Conn.(*tls.Conn); secure {
		l.conn = tlsConn{c}
	}
	_ = h.server.Serve(l) // returns at its second Accept
	return l.accepted
}

func (h *handler) close(c *conn) {
	_ = c.Close()
	if h.server.ConnState != nil {
		h.server.ConnState(c, http.StateClosed)
	}
}

// conn is a connection with the bytes that were received and not yet consumed.
type conn struct {
	net.Conn
	unread  []byte
	backOff int // requests that the server handles before the fast path is tried again
}

// wrap returns the one wrapper of a connection, however often the server has accepted it.
func wrap(c net.Conn) *conn {
	switch c := c.(type) {
	case *conn:
		return c
	case tlsConn:
		return c.conn
	}
	return &conn{Conn: c}
}

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// NetConn returns the connection that the server first accepted.
func (c *conn) NetConn() net.Conn { return c.Conn }

// tlsConn is a conn over TLS, with the methods of tls.Conn that the server looks for.
type tlsConn struct{ *conn }

// ConnectionState is for Request.TLS.
func (c tlsConn) ConnectionState() tls.ConnectionState { return c.Conn.(*tls.Conn).ConnectionState() }

// CloseWrite is for responses after which the server closes the connection.
func (c tlsConn) CloseWrite() error { return c.Conn.(*tls.Conn).CloseWrite() }

// listener has one connection.
type listener struct {
	conn     net.Conn
	accepted bool
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	if l.accepted {
		return nil, net.ErrClosed
	}
	l.accepted = true
	return l.conn, nil
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return l.conn.LocalAddr() }

// Close implements net.Listener.
func (l *listener) Close() error { return nil }
