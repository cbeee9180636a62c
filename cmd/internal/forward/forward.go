// Package forward passes HTTP requests on to one upstream, for jeton guard and jeton proxy. It carries
// gRPC, WebSockets, server-sent events and uploads of any size, and leaves paths and queries as they are.
// It removes the console's cookies in both directions.
package forward

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"

	"jeton/client"
)

// UndecidedHeader marks the 503 of a guard that has not passed the request on, which can therefore be repeated.
// It holds for one hop: a service that relays such a response has received its own request.
const UndecidedHeader = "X-Jeton-Undecided"

// Handler is a reverse proxy. Requests must have passed [Check].
type Handler struct{ reverse httputil.ReverseProxy }

// Options say how a Handler reaches its upstream.
type Options struct {
	// Transport sends a request that is ready except for the scheme and the host of its URL. The request is
	// a copy that it may change. It should end in a [Transport].
	Transport http.RoundTripper
	// Fail responds to a request that got no response from the upstream, unless its caller has left.
	Fail func(http.ResponseWriter, *http.Request, error)
	Log  *slog.Logger
}

// ErrMalformedBody means that a request has failed because of its caller, and not because of the upstream.
var ErrMalformedBody = errors.New("the request's body is malformed")

// NewHandler returns a Handler.
func NewHandler(o Options) *Handler {
	fail := func(w http.ResponseWriter, r *http.Request, err error) {
		if r.Context().Err() != nil { // the caller has left, or a guard has ended the request
			panic(http.ErrAbortHandler)
		}
		if u, ok := w.(*upload); ok && u.broken.Load() {
			err = ErrMalformedBody
		}
		o.Fail(w, r, err)
	}
	return &Handler{httputil.ReverseProxy{
		Rewrite: rewrite, Transport: o.Transport, ErrorHandler: fail, BufferPool: new(buffers),
		ModifyResponse: func(r *http.Response) error { client.RemoveConsoleCookies(r.Header); return nil },
		ErrorLog:       slog.NewLogLogger(o.Log.Handler(), slog.LevelDebug),
	}}
}

// Check returns a status and a message if a Handler cannot pass the request on as it has arrived.
func Check(r *http.Request) (status int, message string) {
	switch u := r.URL; {
	case r.Method == http.MethodConnect:
		return http.StatusMethodNotAllowed, "tunnels are not supported"
	case !strings.HasPrefix(u.Path, "/"), strings.Contains(u.RawPath, " "), strings.HasPrefix(u.RawPath, "//") && u.RawPath != u.EscapedPath():
		return http.StatusBadRequest, "the request's path is invalid"
	}
	return 0, ""
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w = untyped{w}

	// After any other upgrade, such as to h2c, a client could send unchecked requests.
	if !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
		delete(r.Header, "Upgrade")
	}

	// An upstream may respond while it still reads, and net/http would then discard the rest of the body.
	// It never does after "Expect: 100-continue".
	duplex := r.ProtoMajor == 1 && r.ContentLength != 0 && r.Header["Expect"] == nil
	if duplex {
		_ = http.NewResponseController(w).EnableFullDuplex()
	}
	if r.ProtoMajor == 1 && r.ContentLength < 0 {
		u := &upload{ResponseWriter: w, ReadCloser: r.Body}
		w, r = u, r.WithContext(r.Context())
		r.Body = u
	}
	h.reverse.ServeHTTP(w, r)
	client.RemoveConsoleCookies(w.Header()) // the trailers
	if duplex && r.ContentLength > 0 {
		_ = r.Body.Close() // an unread body would break the connection's next request
	}
}

// untyped keeps net/http from guessing a Content-Type if the upstream sends none.
type untyped struct{ http.ResponseWriter }

// WriteHeader implements http.ResponseWriter. Nothing earlier would last, because ReverseProxy clears the
// headers after each 1xx response.
func (w untyped) WriteHeader(status int) {
	if h := w.Header(); h["Content-Type"] == nil {
		h["Content-Type"] = nil
	}
	if status < http.StatusOK { // ModifyResponse does not see these responses
		client.RemoveConsoleCookies(w.Header())
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap is for http.ResponseController.
func (w untyped) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func rewrite(r *httputil.ProxyRequest) {
	in, out := r.In.URL, r.Out
	*out.URL = url.URL{Path: in.Path, RawPath: in.RawPath, RawQuery: in.RawQuery, ForceQuery: in.ForceQuery}
	if in.RawPath != "" && in.RawPath != in.EscapedPath() {
		out.URL.Opaque = in.RawPath // net/http would encode it again, and turn %2F into a slash
	}
	if out.Header["Cookie"] != nil {
		client.RemoveConsoleCookies(out.Header)
	}
	out.Trailer = nil // some servers merge trailers into the headers
	if r.In.ProtoMajor == 2 && out.Body != nil {
		// ReverseProxy keeps the transport from closing the body. A stream that the upstream has ended would
		// then stay open until its caller sends another message.
		out.Body = r.In.Body
	}
}

// bufferSize is half of ReverseProxy's default, because each open stream keeps a buffer.
const bufferSize = 16 << 10

// buffers implements httputil.BufferPool.
type buffers struct{ pool sync.Pool }

func (b *buffers) Get() []byte {
	if buffer, ok := b.pool.Get().(*[bufferSize]byte); ok {
		return buffer[:]
	}
	return make([]byte, bufferSize)
}

func (b *buffers) Put(buffer []byte) { b.pool.Put((*[bufferSize]byte)(buffer)) }
