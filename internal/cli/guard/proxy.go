package guard

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jeton/client"
)

// proxy is the handler behind the Guard. It passes requests on to the upstream.
type proxy struct {
	upstream    atomic.Pointer[upstream] // nil until it is known
	own         address
	plain, grpc *http.Transport
	reverse     httputil.ReverseProxy
	log         *slog.Logger
	logged      atomic.Int64 // the Unix second of the last log line
}

func newProxy(own address, log *slog.Logger) *proxy {
	p := &proxy{own: own, log: log}
	p.plain, p.grpc = p.newTransport(upstreamIdleTimeout), p.newTransport(grpcIdleTimeout)
	p.plain.Protocols.SetHTTP1(true)
	p.grpc.Protocols.SetUnencryptedHTTP2(true)
	p.reverse = httputil.ReverseProxy{
		Rewrite: p.rewrite, Transport: p, ErrorHandler: p.fail, BufferPool: new(buffers),
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	return p
}

// ServeHTTP implements http.Handler.
func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	x := exchangeOf(r)
	caller, _ := client.CallerFrom(r.Context())
	x.admitted(caller.Name)
	if p.upstream.Load() == nil {
		http.Error(w, "the guard is starting", http.StatusServiceUnavailable)
		return
	}
	w.Header()["Content-Type"] = nil // or else net/http guesses one if the upstream sends none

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
	x.unfinished = true // stays so after a panic
	p.reverse.ServeHTTP(w, r)
	x.unfinished = false
	if duplex && x.upload == nil {
		_ = r.Body.Close() // an unread body would break the connection's next request
	}
}

// upload is a chunked request body, which its caller may keep open until the response has ended.
type upload struct {
	io.ReadCloser
	complete, broken atomic.Bool
}

// Read implements io.Reader.
func (u *upload) Read(p []byte) (int, error) {
	n, err := u.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		u.complete.Store(true)
	} else if err != nil {
		u.broken.Store(true)
	}
	return n, err
}

// canForward reports whether rewrite can pass the path on as it has arrived.
func canForward(u *url.URL) bool {
	raw := u.RawPath
	return strings.HasPrefix(u.Path, "/") && !strings.Contains(raw, " ") && (!strings.HasPrefix(raw, "//") || raw == u.EscapedPath())
}

func (p *proxy) rewrite(r *httputil.ProxyRequest) {
	in, out, upstream := r.In.URL, r.Out, p.upstream.Load()
	*out.URL = url.URL{Scheme: upstream.scheme, Host: upstream.host, Path: in.Path, RawPath: in.RawPath, RawQuery: in.RawQuery, ForceQuery: in.ForceQuery}
	if in.RawPath != "" && in.RawPath != in.EscapedPath() {
		out.URL.Opaque = in.RawPath // net/http would encode it again, and turn %2F into a slash
	}
	exchangeOf(out).origin.replaceHeaders(out.Header)
	out.Trailer = nil // some servers merge trailers into the headers
}

// RoundTrip implements http.RoundTripper. gRPC needs HTTP/2, which only TLS can negotiate.
func (p *proxy) RoundTrip(r *http.Request) (*http.Response, error) {
	if kind := r.Header.Get("Content-Type"); r.ProtoMajor == 2 && strings.HasPrefix(kind, "application/grpc") && !strings.HasPrefix(kind, "application/grpc-web") {
		return p.grpc.RoundTrip(r)
	}
	response, err := p.plain.RoundTrip(r)
	if err == nil && response.StatusCode == http.StatusSwitchingProtocols { // is sent without WriteHeader
		exchangeOf(r).status.CompareAndSwap(0, http.StatusSwitchingProtocols)
	}
	return response, err
}

func (p *proxy) fail(w http.ResponseWriter, r *http.Request, err error) {
	if r.Context().Err() != nil { // the caller has left, or the Guard has ended the request
		panic(http.ErrAbortHandler)
	}
	x := exchangeOf(r)
	if x.upload != nil && x.upload.broken.Load() {
		http.Error(w, "the request's body is malformed", http.StatusBadRequest)
		return
	}
	if _, untrusted := errors.AsType[x509.UnknownAuthorityError](err); untrusted {
		err = fmt.Errorf("%w; name the upstream's CA in SSL_CERT_FILE, because --cacert is only for the nodes", err)
	}
	if now := time.Now().Unix(); p.logged.Swap(now) != now {
		p.log.Error("no response from the upstream, responding with 502", "upstream", p.upstream.Load().String(), "error", x.secrets().redact(err.Error()))
	}
	http.Error(w, http.StatusText(http.StatusBadGateway), http.StatusBadGateway)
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
