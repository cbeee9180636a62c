package proxy

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"jeton/client"
	"jeton/cmd/internal/forward"
	"jeton/internal/system/logthrottle"
	"jeton/internal/text/safetext"
)

const (
	// errorHeader marks the proxy's own responses, and names their cause. No service can send it.
	errorHeader = "X-Jeton-Proxy-Error"
	// passedHeader marks a 401 that comes from the service, and not from its guard.
	passedHeader = "X-Jeton-Passed"
	// maxRepeatable is the size of the largest body that is kept, so that its request can be repeated.
	maxRepeatable = 64 << 10
	// idleTimeout is shorter than the keep-alive of gateways, of which Apache's five seconds are the shortest.
	idleTimeout = 4 * time.Second
)

// route passes the requests of one port on to its service.
type route struct {
	port
	process  *process
	hosts    []string // that callers may name, besides the machine's own addresses
	listener net.Listener
	server   *http.Server
	session  *client.ProxySession
	forward  *forward.Handler
	logged   logthrottle.Each

	transport   *forward.Transport
	reach       forward.Reachability
	failure     atomic.Pointer[error]         // see portState
	lastSession atomic.Pointer[client.Secret] // with --as-me, the stored one that the last request has found
	requests    [len(results)]atomic.Uint64
}

type connKey struct{}

// errForeignRedirect keeps a service from using its caller's tokens for other services.
var errForeignRedirect = errors.New("the service redirects or links to the proxy's port for a different service")

// newRoute opens a port. Its requests wait until serve.
func (x *process) newRoute(p port) (*route, error) {
	listener, err := p.listen(x.machine)
	if err != nil {
		return nil, err
	}
	r := &route{port: p, process: x, hosts: x.allowedHosts, listener: listener}
	if tcp, ok := listener.Addr().(*net.TCPAddr); ok {
		if host, _, _ := net.SplitHostPort(string(p.address)); !tcp.IP.IsUnspecified() {
			r.hosts = slices.Concat(r.hosts, []string{host})
		}
		if r.address = forward.Address(tcp.String()); !tcp.IP.IsLoopback() {
			x.log.Warn("whoever reaches this address acts as the account", "address", r.address, "account", x.caller())
		}
	}
	r.failure.Store(new(error))
	if x.me != nil {
		r.lastSession.Store(new(x.me.program.StoredToken(x.jeton)))
	}
	r.transport = forward.NewTransport(x.machine, forward.TransportOptions{Own: r.address, IdleTimeout: idleTimeout, Window: forward.WideWindow, CAs: x.cas})
	r.session = x.newSession(p, r.transport)
	r.forward = forward.NewHandler(forward.Options{Transport: r, Fail: r.fail, Log: x.log})
	r.server = forward.NewServer(r, x.log)
	r.server.ConnContext = func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) }
	return r, nil
}

func (r *route) serve() { _ = r.server.Serve(callers{r.listener}) }

func (r *route) url() string {
	if r.socket != "" {
		return "unix:" + r.socket
	}
	return "http://" + string(r.address)
}

// close also removes a Unix socket, even if the server has not started yet.
func (r *route) close() {
	_ = r.server.Close()
	_ = r.listener.Close()
}

// ServeHTTP implements http.Handler.
func (r *route) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	r.process.open.Add(1)
	defer r.process.open.Add(-1)
	conn := req.Context().Value(connKey{}).(*forward.Conn)
	conn.Received(req)
	switch status, message := forward.Check(req); {
	case !isOwnHost(req.Host, conn.LocalAddr(), r.hosts):
		r.respond(w, req, http.StatusForbidden, "foreign_host", "the request's Host is not this proxy: call it by its address, or allow the name with --allow-host")
	case isFromOtherSite(req):
		r.respond(w, req, http.StatusForbidden, "foreign_origin", "the request comes from a web page of another origin, which must not act as the account")
	case req.Method == http.MethodTrace:
		r.respond(w, req, http.StatusMethodNotAllowed, "invalid_request", "TRACE is not supported, because its response would show the token")
	case status != 0:
		r.respond(w, req, status, "invalid_request", message)
	default:
		r.forward.ServeHTTP(w, req)
	}
}

// RoundTrip implements http.RoundTripper. It repeats a request only if the service has not received it, or has
// refused its token.
func (r *route) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := r.followSignIn(req.Context()); err != nil {
		return nil, err
	}
	// If requests hurried these logins, a few such ports would use up the access tokens of the others.
	if s := r.session.Poll(); isAboutRecord(s.Err) && (!s.LoggedIn || s.Expired) {
		return nil, s.Err
	}
	token, err := r.session.Token(req.Context())
	if err != nil {
		return nil, err
	}
	if err := keepSmallBody(req); err != nil {
		return nil, err
	}
	attempt := func(token *client.AccessToken, serviceURL *url.URL, transport http.RoundTripper) (*http.Response, error) {
		return r.send(req, token, serviceURL, transport)
	}
	response, err := r.session.Send(req.Context(), token, req.Body == nil || req.GetBody != nil, attempt)
	if errors.Is(err, client.ErrNeedsHTTPS) {
		err = fmt.Errorf("--to %s: %w", r.service, err)
	}
	if err == nil && response.StatusCode == http.StatusUnauthorized && response.Header[passedHeader] == nil {
		if failed := r.whyRefused(); failed != nil { // the guard's 401 would not say what to do
			_ = response.Body.Close()
			return nil, failed
		}
	}
	failure := err
	if err == nil {
		if response.Header[forward.UndecidedHeader] != nil {
			failure = errUndecided
		}
		r.count(forwarded)
		delete(response.Header, errorHeader)
		delete(response.Header, forward.UndecidedHeader)
	}
	if !errors.Is(err, context.Canceled) && !errors.Is(err, errForeignRedirect) {
		r.failure.Store(&failure)
	}
	return response, err
}

// keepSmallBody sets GetBody. A body of unknown length is never kept, because its caller may wait for the
// response before it sends the rest.
func keepSmallBody(req *http.Request) error {
	if req.ContentLength <= 0 || req.ContentLength > maxRepeatable {
		return nil
	}
	body := make([]byte, req.ContentLength)
	if _, err := io.ReadFull(req.Body, body); err != nil {
		return forward.ErrMalformedBody
	}
	delete(req.Header, "Expect")
	req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	return nil
}

// target returns where requests go.
func (r *route) target(serviceURL *url.URL) *url.URL { return cmp.Or(r.to, serviceURL) }

// currentTarget returns nil until the target is known.
func (r *route) currentTarget() *url.URL { return r.target(r.session.State().ServiceURL) }

// send sends a copy of the request with one token.
func (r *route) send(req *http.Request, token *client.AccessToken, serviceURL *url.URL, transport http.RoundTripper) (*http.Response, error) {
	out, target := *req, r.target(serviceURL)
	out.URL, out.Host, out.Header = atTarget(target, *req.URL), "", maps.Clone(req.Header)
	out.Header[token.TokenHeader] = []string{token.Value.Reveal()}
	if out.Header["Origin"] != nil { // it is the proxy's own, and servers of WebSockets compare it with Host
		out.Header.Set("Origin", target.Scheme+"://"+target.Host)
	}
	if req.GetBody != nil {
		out.Body, _ = req.GetBody() // cannot fail
	}
	local := func(reference string) string {
		return localLocation(reference, out.URL, req.Host, target, serviceURL)
	}
	hints := &httptrace.ClientTrace{Got1xxResponse: func(_ int, h textproto.MIMEHeader) error { // runs before ReverseProxy's
		if !r.localize(http.Header(h), local) {
			clear(h)
		}
		return nil
	}}
	response, err := transport.RoundTrip(out.WithContext(httptrace.WithClientTrace(req.Context(), hints)))
	r.reach.Observe(err)
	if err != nil {
		return nil, fmt.Errorf("no response from %s at %s: %w", r.service, target, err)
	}
	if !r.localize(response.Header, local) {
		_ = response.Body.Close()
		return nil, errForeignRedirect
	}
	return response, nil
}

// localize rewrites the URLs in Location and Link. It returns false if one may lead to a different port of the proxy.
func (r *route) localize(h http.Header, local func(string) string) bool {
	var urls []string
	if location := h.Get("Location"); location != "" {
		urls = []string{local(location)}
		h.Set("Location", urls[0])
	}
	for i, links := range h["Link"] {
		h["Link"][i] = replaceLinks(links, local)
		// Clients are lenient about the syntax, so any word may be taken for a URL.
		urls = append(urls, strings.FieldsFunc(h["Link"][i], func(c rune) bool { return strings.ContainsRune(`<>,;"' `, c) })...)
	}
	return !slices.ContainsFunc(urls, func(u string) bool {
		return slices.ContainsFunc(r.process.routes, func(other *route) bool { return other != r && mayLeadTo(u, other.listener.Addr()) })
	})
}

func (r *route) fail(w http.ResponseWriter, req *http.Request, err error) {
	// An error may quote a malformed response, in which the service has echoed the token.
	status, cause, message := http.StatusBadGateway, "service_unreachable", safetext.Redact(err.Error())
	switch {
	case errors.Is(err, forward.ErrMalformedBody):
		status, cause = http.StatusBadRequest, "invalid_request"
	case errors.Is(err, errForeignRedirect):
		cause = "foreign_redirect"
	case errors.Is(err, errOutage):
		status, cause = http.StatusServiceUnavailable, "jeton_unavailable"
	case errors.As(err, new(loginError)): // not a 401, at which the caller would ask for a password
		cause = "login_failed"
	case r.logged.Due(message, logthrottle.Others):
		r.process.log.Error("responding with 502", "error", message)
	}
	if cause == "service_unreachable" && !errors.Is(err, client.ErrNeedsHTTPS) {
		r.reach.Fail(r.currentTarget(), err)
	}
	r.respond(w, req, status, cause, message)
}

// respond sends one of the proxy's own errors.
func (r *route) respond(w http.ResponseWriter, req *http.Request, status int, cause, message string) {
	r.count(cause)
	message = "jeton proxy: " + message
	w.Header().Set(errorHeader, cause)
	if !forward.IsGRPC(req) {
		http.Error(w, message, status)
		return
	}
	code := "14" // Unavailable
	if status == http.StatusForbidden {
		code = "7" // PermissionDenied
	}
	w.Header().Set("Content-Type", "application/grpc")
	w.Header().Set("Grpc-Status", code)
	w.Header().Set("Grpc-Message", strings.ReplaceAll(url.PathEscape(message), "%20", " "))
	w.WriteHeader(status)
}
