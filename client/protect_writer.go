package client

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
)

// cookieWriter keeps the handler behind Protect from setting the console's cookies. It has the optional methods of
// net/http's writers, because handlers assume them.
type cookieWriter struct {
	http.ResponseWriter
	ctx         context.Context
	headersSent bool
}

// beforeWrite returns the writer below, for a call that may send the headers.
func (w *cookieWriter) beforeWrite() http.ResponseWriter {
	if !w.headersSent {
		w.headersSent = true
		RemoveConsoleCookies(w.Header())
	}
	return w.ResponseWriter
}

// WriteHeader implements http.ResponseWriter.
func (w *cookieWriter) WriteHeader(status int) {
	RemoveConsoleCookies(w.Header())
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w *cookieWriter) Write(p []byte) (int, error) { return w.beforeWrite().Write(p) }

// ReadFrom lets net/http use sendfile. An empty reader sends no headers.
func (w *cookieWriter) ReadFrom(r io.Reader) (int64, error) {
	RemoveConsoleCookies(w.Header())
	return io.Copy(w.ResponseWriter, r)
}

// FlushError is for http.ResponseController.
func (w *cookieWriter) FlushError() error { return http.NewResponseController(w.beforeWrite()).Flush() }

// Flush implements http.Flusher.
func (w *cookieWriter) Flush() { _ = w.FlushError() }

// Hijack implements http.Hijacker.
func (w *cookieWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return http.NewResponseController(w.ResponseWriter).Hijack()
}

// CloseNotify is for frameworks that assume it, such as Gin.
func (w *cookieWriter) CloseNotify() <-chan bool { return closeNotify(w.ctx) }

// Unwrap is for http.ResponseController.
func (w *cookieWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
