package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jeton/client/tokentext"
)

// GuardOptions are the optional settings of a [Guard].
type GuardOptions struct {
	// Name tells the guards of one service apart in `jeton status`. The default is the host's name.
	Name string
	// Version is shown by `jeton fleet list`. The default is that of this module.
	Version string
	// Problem, if set, returns what `jeton status` should report about this Guard, or "". It is called for each
	// renewal of the lease, so it must be quick.
	Problem func() Problem
	// UpstreamFailure, if set, returns why the handler cannot reach the service behind it, or "". It is called like Problem.
	UpstreamFailure func() FailureCause
	// Listen is the HOST:PORT at which the program listens. If proxies cannot reach the service, `jeton status`
	// compares this address with the service's url.
	Listen string
	// Logger defaults to that of log/slog.
	Logger *slog.Logger
	// Clock measures leases. It must keep running while the machine sleeps, which Go's own clock does
	// not. Linux, macOS and Windows have a default. Without a clock, the Guard logs a warning, asks a node
	// about every request, and has no outage time.
	Clock func() time.Duration
	// AccessLog, if set, is called at the end of each request that the Guard has refused or passed on.
	AccessLog func(*http.Request, Decision)
	// AutoTLS makes the Guard keep a certificate from the cluster, for the service's url and tls_hosts. Give the
	// server [Guard.GetCertificate]. The Guard is not ready without a valid certificate.
	AutoTLS bool
}

// A Guard is an [http.Handler] that passes on only the requests that the rules of one service admit.
//
// It asks a node about a credential once, and then decides by itself. It holds a short lease from that node,
// and a revocation is acknowledged only after the Guard has forgotten the credential or lost its lease. It
// then aborts the caller's open requests and hijacked connections, even if their handler ignores its
// context. It also aborts them if it reaches no node for as long as the cluster setting auth.lease. Give the
// server [ConnContext], so that an abort takes effect at once. If no response has begun, the caller gets a 403
// after a revocation, and otherwise a 500.
//
// Other requests get a 401 or a 403, or a 503 if no node decides within five seconds. As behind
// [Client.Protect], the next handler sees no credential, and finds the caller with [CallerFrom]. If the
// service has a token_header, the next handler gets the caller's own Authorization, unless that repeats the
// token or has the form of an access token.
//
// If the service has an outage time, the Guard keeps admitting the callers that it knows, and keeps their
// requests open, for that long after it has last reached a node that could decide.
//
// The audit log records each request's RemoteAddr as the caller's address. Behind a load balancer, set that
// field before the request reaches the Guard.
//
// Where a path has decided, the Guard removes the headers that could change it, such as SCRIPT_NAME and
// X-Forwarded-Prefix. A request with a method override passes only if the rules admit both methods.
type Guard struct {
	checker  guard   // asks the nodes about requests, with a Client that prefers the lending node
	lender   *Client // for sessions, with a connection that checks cannot take
	service  string
	path     string // of the service in the API
	options  GuardOptions
	clock    func() time.Duration // options.Clock, if there is one
	instance string               // identifies the Guard across sessions

	// floor is the index of the last revocation that the Guard has learned of. Nodes without a lease do not
	// answer from an older state.
	floor atomic.Uint64
	// ticket makes nodes explain their decisions. It is nil without an AccessLog.
	ticket atomic.Pointer[string]

	wake       chan struct{} // makes watch look at the open requests
	stop       context.CancelFunc
	background sync.WaitGroup

	mu     sync.Mutex
	state  *guardState
	leased chan struct{} // is closed and replaced when a lease arrives

	certificate *certificateState // nil without AutoTLS
}

// GuardStatus is the condition of a [Guard].
type GuardStatus struct {
	// Err says why no node accepts the Guard, and is nil if it is ready. Until then it asks about each
	// request, and cannot keep any open for long. With AutoTLS, Err also says why it has no valid certificate.
	Err error
	// Node is the address of the node at which it has a session, if any.
	Node string
	// Lease reports whether it can decide by itself.
	Lease bool
	// Outage is set while the Guard admits callers by the service's outage time, and is the time that is left.
	Outage time.Duration
	// URL and Upstream are those of the service's record, once a node has accepted the Guard.
	URL, Upstream string
	// TokenHeader is the service's token_header, if it has one.
	TokenHeader string
	// CertificateExpires is zero unless the Guard has a certificate from the cluster.
	CertificateExpires time.Time

	Cached int // credentials that it knows
	Open   int // requests in progress

	// These count the requests since it started.
	Local, Asked     uint64 // passed on, without and after asking a node
	Refused, Failed  uint64 // answered with a 4xx, and with a 503
	Revoked, Dropped uint64 // aborted after a revocation, and because no node confirmed them
}

// Guard returns middleware for the service NAMESPACE/NAME. [Config].Token must be a token of the account
// with the same name, or the JWT of a workload that this account trusts:
//
//	jeton, err := client.New(client.FromEnv())
//	guard, err := jeton.Guard("shop/orders", handler, client.GuardOptions{})
//	defer guard.Close()
//
// It connects in the background; [Guard.Status] says when it is ready.
func (c *Client) Guard(service string, next http.Handler, options GuardOptions) (*Guard, error) {
	namespace, name, _ := strings.Cut(service, "/")
	switch {
	case namespace == "" || name == "" || strings.Contains(name, "/"):
		return nil, invalidf("the name of a service must have the form NAMESPACE/NAME, such as shop/orders")
	case c.token == nil:
		return nil, invalidf("a guard logs in as the account %s: set Config.Token or JETON_TOKEN to one of its tokens", printable(service))
	}
	host, _ := os.Hostname()
	options.Name, options.Logger = cmp.Or(options.Name, host), cmp.Or(options.Logger, slog.Default())
	if options.Clock == nil {
		options.Clock = bootClock(sinceBoot, options.Logger)
	}
	own := &Client{nodes: c.nodes, transport: c.transport, token: c.token}
	g := &Guard{
		service: service,
		lender:  &Client{nodes: c.nodes, transport: separate(c.transport), token: c.token},
		checker: guard{client: own, next: next, log: options.Logger, url: &url.URL{Path: "/_jeton/auth", RawQuery: url.Values{"service": {service}}.Encode()}},
		path:    "/_jeton/service/" + segment(namespace) + "/" + segment(name),
		options: options,
		clock:   options.Clock,
		leased:  make(chan struct{}),
		wake:    make(chan struct{}, 1),
		state:   newGuardState(),
	}
	g.instance, g.options.Version = rand.Text(), cmp.Or(options.Version, moduleVersion())
	if start := time.Now(); g.clock == nil {
		g.clock = func() time.Duration { return time.Since(start) }
	}
	if options.AutoTLS {
		g.certificate = new(certificateState)
	}
	ctx, stop := context.WithCancel(context.Background())
	g.stop = stop
	g.spawn(func() { g.connect(ctx) })
	g.spawn(func() { g.watch(ctx) })
	return g, nil
}

// spawn starts a goroutine that Close waits for.
func (g *Guard) spawn(task func()) {
	g.background.Add(1)
	go func() {
		defer g.background.Done()
		task()
	}()
}

func (g *Guard) now() instant { return instant{g.clock(), time.Now()} }

// step applies an event to the state. It reads the clocks under the lock, so that the reading is not stale.
func (g *Guard) step(event func(now instant)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	event(g.now())
}

// Status returns the Guard's present condition.
func (g *Guard) Status() GuardStatus {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.now()
	status := g.state.status(now)
	if g.certificate != nil {
		g.certificate.addTo(&status, now)
	}
	return status
}

// BeginShutdown gives up the service's outage time, and tells the cluster that the Guard is shutting down. Call it
// before [http.Server.Shutdown], so that no warning is left if the process is killed while requests finish. The
// Guard keeps deciding until Close.
func (g *Guard) BeginShutdown() {
	g.handle(func(instant) effects { return g.state.draining(g.preferredNode()) })
}

// Close returns the lease, so that no revocation waits for this Guard. It aborts the requests that are still
// open and refuses new ones, so call it after [http.Server.Shutdown].
func (g *Guard) Close() {
	g.step(func(instant) { g.state.closing() })
	g.stop()
	g.background.Wait()
	g.step(func(instant) { abortAll(g.state.closed(), accessUnconfirmed) })
}

// ServeHTTP implements [http.Handler].
func (g *Guard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if g.serveMetadata(w, r) {
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	o := &openRequest{method: r.Method, path: pathOf(r), writer: abortableWriter{ResponseWriter: w, ctx: ctx, cancel: cancel, http1: r.ProtoMajor == 1, grpc: isGRPC(r)}}
	if g.options.AccessLog != nil {
		o.writer.decision = &Decision{RequestID: rand.Text()}
		defer g.logDecision(o, r)
	}
	o.inspect(r)
	o.tokenHeader = *g.state.tokenHeader.Load()
	o.key, o.single = credentialKeyOf(r.Header, o.tokenHeader)
	d, session := g.admit(o, r.Header, remoteHost(r.RemoteAddr))
	if d == nil {
		var err error
		if d, err = g.askOrFallBack(o, r, session); err != nil {
			g.refuse(w, r, err)
			o.writer.decision.noteRefusal(err, w.Header().Get(requestIDHeader))
			return
		}
	}
	o.writer.decision.noteCaller(&d.identity)
	o.writer.hasCaller = d.identity[0] != ""
	r = r.WithContext(context.WithValue(ctx, callerKey{}, &d.identity))
	r.Header = d.headers(o, r.Header)
	o.writer.serve(g.checker.next, r, func() { g.finish(o) })
}

func (g *Guard) admit(o *openRequest, h http.Header, host string) (*cachedDecision, *session) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.state.admitByLease(o, h, host, g.now())
}

// finish does not use step, which would cost each request another reading of the clocks.
func (g *Guard) finish(o *openRequest) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.state.remove(o)
}

func (g *Guard) refuse(w http.ResponseWriter, r *http.Request, err error) {
	g.step(func(instant) { g.state.rejected(err) })
	if !isRefusal(err) { // unlike after a 503 of the service, the caller can safely repeat the request
		w.Header().Set(undecidedHeader, "true")
	}
	g.nameMetadata(err)
	g.checker.refuse(w, r, err)
}

// headers returns the headers for the service: those of the request, with Jeton's statements about the
// caller in place of its credential and of what it claims about itself.
func (d *cachedDecision) headers(o *openRequest, request http.Header) http.Header {
	o.identity = d.identity // a copy, because the handler may change its headers
	header, identity := withIdentity(request, nil), &o.identity
	for i, name := range identityHeaders {
		if identity[i] != "" {
			header[name] = slices.Clip(identity[i : i+1])
		}
	}
	own := request["Authorization"]
	if o.tokenHeader != "" {
		var withheld []string
		if !d.forwardKey {
			withheld = request[o.tokenHeader]
		}
		own = tokentext.Without(own, withheld)
	}
	if len(own) > 0 && (d.forwardAuthorization || o.tokenHeader != "") {
		header["Authorization"] = own
	}
	if o.tokenHeader != "" { // a service could take another spelling for the key that Jeton has checked
		maps.DeleteFunc(header, func(name string, _ []string) bool { return name != o.tokenHeader && spells(name, o.tokenHeader) })
	}
	if !d.forwardKey {
		delete(header, cmp.Or(o.tokenHeader, keyHeader))
	}
	if o.rerouted && !o.anyPath {
		maps.DeleteFunc(header, func(name string, _ []string) bool { return among(pathHeaders, name) })
	}
	return header
}
