package fastpath

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"time"
)

// conn is a connection with the bytes that were received and not yet consumed.
type conn struct {
	net.Conn
	outer  net.Conn // the conn itself or its tlsConn, as the server and its hooks see it
	unread []byte
	run    int // suitable requests in a row
}

// wrap returns the one wrapper of a connection, however often the server has accepted it.
func wrap(accepted net.Conn) *conn {
	switch c := accepted.(type) {
	case *conn:
		return c
	case tlsConn:
		return c.conn
	}
	c := &conn{Conn: accepted}
	c.outer = c
	if secure, ok := accepted.(*tls.Conn); ok {
		c.outer = tlsConn{c, secure}
	}
	return c
}

// extendRun counts a request, and reports whether the connection should be hijacked.
func (c *conn) extendRun(suitable bool) bool {
	if c.run++; !suitable {
		c.run = 0
	}
	return c.run >= minRun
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
type tlsConn struct {
	*conn
	secure *tls.Conn
}

// ConnectionState is for Request.TLS.
func (c tlsConn) ConnectionState() tls.ConnectionState { return c.secure.ConnectionState() }

// CloseWrite is for responses after which the server closes the connection.
func (c tlsConn) CloseWrite() error { return c.secure.CloseWrite() }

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

// response is the http.ResponseWriter of all requests on a hijacked connection.
type response struct {
	conn   net.Conn
	header http.Header
	status int
	text   bytes.Buffer
}

// Header implements http.ResponseWriter.
func (w *response) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter.
func (w *response) WriteHeader(status int) { w.status = cmp.Or(w.status, status) }

// Write implements http.ResponseWriter.
func (w *response) Write([]byte) (int, error) { return 0, http.ErrBodyNotAllowed }

// SetWriteDeadline is for http.ResponseController.
func (w *response) SetWriteDeadline(t time.Time) error { return w.conn.SetWriteDeadline(t) }

// send writes the response, prepares for the next one, and reports whether the connection stays open.
func (w *response) send() bool {
	status, closes := cmp.Or(w.status, http.StatusOK), w.header.Get("Connection") == "close"
	w.text.Reset()
	fmt.Fprintf(&w.text, "HTTP/1.1 %d %s\r\n", status, http.StatusText(status))
	_ = w.header.Write(&w.text)
	w.text.WriteString("Date: ")
	w.text.Write(time.Now().UTC().AppendFormat(w.text.AvailableBuffer(), http.TimeFormat))
	w.text.WriteString("\r\nContent-Length: 0\r\n\r\n")
	w.status = 0
	clear(w.header)
	_, err := w.conn.Write(w.text.Bytes())
	return err == nil && !closes
}
