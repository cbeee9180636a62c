package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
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
	// Logger defaults to that of log/slog.
	Logger *slog.Logger
	// Clock measures leases. It must keep running while the machine sleeps, which Go's own clock does
	// not. Linux, macOS and Windows have a default. Without a clock, the Guard logs a warning, asks a node
	// about every request, and has no outage time.
	Clock func() time.Duration
	// AccessLog, if set, is called at the end of each request that the Guard has refused or passed on.
	AccessLog func(*http.Request, Decision)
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
// service has a token_header, the next handler gets the caller's own Authorization.
//
// If the service has an outage time, the Guard keeps admitting the callers that it knows, and keeps their
// requests open, for that long after it has last reached a node that could decide.
//
// Where a path has decided, the Guard removes the headers that could change it, such as SCRIPT_NAME and
// X-Forwarded-Prefix. A request with a method override passes only if the rules admit both methods.
type Guard struct {
	checker guard   // asks the nodes about requests, with a Client that prefers the lending node
	lender  *Client // for sessions, with a connection that checks cannot take
	path    string  // of the service in the API
	options GuardOptions
	now     func() time.Duration // options.Clock, if there is one

	// tokenHeader is the service's token_header as a node last stated it, or "". Nodes refuse a wrong one.
	tokenHeader atomic.Pointer[string]

	// floor is the index of the last revocation that the Guard has learned of. Nodes without a lease do not
	// answer from an older state.
	floor atomic.Uint64
	// ticket makes nodes explain their decisions. It is nil without an AccessLog.
	ticket atomic.Pointer[string]

	instance string // identifies the Guard across sessions
	// leaving is set once the Guard is shutting down, and announced once a node knows that.
	leaving, announced atomic.Bool

	asking     chan struct{} // limits the checks in progress
	wake       chan struct{} // makes watch look at the open requests
	stop       context.CancelFunc
	background sync.WaitGroup

	mu      sync.Mutex
	session *session // nil between two sessions
	terms   *terms   // of the latest session; nil before the first
	open    map[*openRequest]struct{}
	status  GuardStatus // without what Status computes

	unreported unreported

	fallback  *session      // admits callers in an outage; it may be the current session, or nil
	handover  time.Duration // until then, the next session is expected, because the last one has ended in order
	abandoned []string      // sessions that the cluster may still take for fallbacks
	served    bool          // when the Guard last tried all nodes, one answered without opening a session
	failure   string        // as last logged
	inOutage  bool          // when that was logged; only borrow uses it
}

// GuardStatus is the condition of a [Guard].
type GuardStatus struct {
	// Err says why no node accepts the Guard, and is nil if it is ready. Until then it asks about each
	// request, and cannot keep any open for long.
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

	Cached int // credentials that it knows
	Open   int // requests in progress

	// These count the requests since it started.
	Local, Asked     uint64 // passed on, without and after asking a node
	Refused, Failed  uint64 // answered with a 4xx, and with a 503
	Revoked, Dropped uint64 // aborted after a revocation, and because no node confirmed them
}

// maxAsking is as many as a Client keeps idle connections. Strangers cannot make a Guard open more.
const maxAsking = 256

var errGuardClosed = errors.New("jeton: the guard is closed")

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
		lender:  &Client{nodes: c.nodes, transport: separate(c.transport), token: c.token},
		checker: guard{client: own, next: next, log: options.Logger, url: &url.URL{Path: "/_jeton/auth", RawQuery: url.Values{"service": {service}}.Encode()}},
		path:    "/_jeton/service/" + segment(namespace) + "/" + segment(name),
		options: options,
		now:     options.Clock,
		asking:  make(chan struct{}, maxAsking),
		wake:    make(chan struct{}, 1),
		open:    map[*openRequest]struct{}{},
		status:  GuardStatus{Err: errors.New("jeton: the guard has not reached a node yet")},
	}
	g.instance, g.options.Version = rand.Text(), cmp.Or(options.Version, moduleVersion())
	g.tokenHeader.Store(new(string))
	if start := time.Now(); g.now == nil {
		g.now = func() time.Duration { return time.Since(start) }
	}
	ctx, stop := context.WithCancel(context.Background())
	g.stop = stop
	for _, task := range []func(context.Context){g.borrow, g.watch} {
		g.background.Add(1)
		go func() {
			defer g.background.Done()
			task(ctx)
		}()
	}
	return g, nil
}

// Status returns the Guard's present condition.
func (g *Guard) Status() GuardStatus {
	g.mu.Lock()
	defer g.mu.Unlock()
	status := g.status
	status.Open, status.TokenHeader = len(g.open), *g.tokenHeader.Load()
	if t := g.terms; t != nil {
		status.URL = t.URL
	}
	if s := g.session; s != nil {
		status.Node, status.Lease, status.Cached = s.address, s.hasLease(g.now()), len(s.byCredential)
	}
	if f := g.fallback; !status.Lease && f.outageLeft(g.now()) > 0 {
		status.Err, status.Outage, status.Cached = nil, f.outageLeft(g.now()), len(f.byCredential)
	}
	return status
}

// BeginShutdown gives up the service's outage time, and tells the cluster that the Guard is shutting down. Call it
// before [http.Server.Shutdown], so that no warning is left if the process is killed while requests finish. The
// Guard keeps deciding until Close.
func (g *Guard) BeginShutdown() {
	g.mu.Lock()
	g.leaving.Store(true)
	g.abandon(g.fallback)
	g.abandon(g.session)
	node := int(g.checker.client.current.Load())
	if g.session != nil {
		node = g.session.node
	}
	g.mu.Unlock()
	g.giveUpFallback(node)
}

// Close returns the lease, so that no revocation waits for this Guard. It aborts the requests that are still
// open and refuses new ones, so call it after [http.Server.Shutdown].
func (g *Guard) Close() {
	g.leaving.Store(true)
	g.stop()
	g.background.Wait()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.status.Err = errGuardClosed
	for o := range g.open {
		g.abort(o, accessUnconfirmed)
	}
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
	o.tokenHeader = *g.tokenHeader.Load()
	key, single := credentialKeyOf(r.Header, o.tokenHeader)
	o.key = key
	d, session := g.admit(o, r.Header, single)
	if d == nil {
		var err error
		if d, err = g.askOrFallBack(o, r, session, key, single); err != nil {
			g.refuse(w, r, err)
			o.writer.decision.noteRefusal(err, w.Header().Get(requestIDHeader))
			return
		}
	}
	o.writer.decision.noteCaller(&d.identity)
	o.writer.hasCaller = d.identity[0] != ""
	r = r.WithContext(context.WithValue(ctx, callerKey{}, &d.identity))
	r.Header = d.headers(o, r.Header)
	o.writer.serve(g.checker.next, r, func() { g.forget(o) })
}

// admit decides from the cache, and registers the request in the same step, so that no recall can miss it.
// If it cannot decide, it returns the session in which the node's answer should be cached, if any.
func (g *Guard) admit(o *openRequest, h http.Header, single bool) (*cachedDecision, *session) {
	g.mu.Lock()
	defer g.mu.Unlock()
	s, now := g.session, g.now()
	if s == nil || !s.hasLease(now) {
		return nil, nil
	}
	if o.tokenHeader != s.terms.TokenHeader { // the key is the hash of a different header
		g.tokenHeader.Store(&s.terms.TokenHeader)
		return nil, nil
	}
	d, rule, cacheable := s.decide(o, single, unexpired, now)
	switch {
	case s.terms.ForwardKeys && s.hasUncheckedCredential(o, h, d): // only a node knows whether the service may get it
	case d != nil:
		if d != s.public {
			s.countUse(d, rule)
			o.writer.decision.noteRule(s.terms, d.Rules[rule])
		}
		o.decision, o.basis, o.confirmed, g.open[o] = d, d.Basis, now, struct{}{}
		g.status.Local++
		return d, nil
	case cacheable:
		return nil, s
	}
	return nil, nil
}

// ask lets a node decide, and registers the request.
func (g *Guard) ask(o *openRequest, r *http.Request, s *session, key credentialKey, timeout time.Duration) (*cachedDecision, error) {
	// The caller's disconnect must not lose a loan that the node has recorded.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), timeout)
	defer cancel()
	select {
	case g.asking <- struct{}{}:
		defer func() { <-g.asking }()
	case <-r.Context().Done():
		return nil, r.Context().Err()
	case <-ctx.Done():
		return nil, fmt.Errorf("jeton: %d other requests are waiting for a node", maxAsking)
	}
	asked := g.now()
	response, err := g.check(ctx, o, r, s)
	if e := new(Error); errors.As(err, &e) && e.Response != nil && g.learnTokenHeader(o, e.Response.Header) {
		s = nil // its terms are outdated
		response, err = g.check(ctx, o, r, s)
	}
	if err != nil {
		return nil, err
	}
	if response["Remote-User"] == nil { // a node always sends it, if only empty
		return nil, g.checker.noCaller()
	}
	g.learnTokenHeader(o, response)
	d := &cachedDecision{forwardAuthorization: response.Get("Authorization") != "", forwardKey: response.Get(cmp.Or(o.tokenHeader, keyHeader)) != ""}
	o.anyPath = response.Get(anyPathHeader) == "true"
	d.identity.read(response)
	o.writer.decision.readCheck(response)
	// A node of an older release names no basis, so no node can confirm the request later.
	o.unverifiable = json.Unmarshal([]byte(response.Get("X-Jeton-Yes")), &d.allowMessage) != nil
	g.mu.Lock()
	defer g.mu.Unlock()
	if errors.Is(g.status.Err, errGuardClosed) {
		return nil, errGuardClosed
	}
	if s != nil && s.keep(d, asked) {
		d.valid = after(asked, d.Valid)
		s.cache(d, key)
	}
	o.decision, o.basis, o.confirmed, g.open[o] = d, d.Basis, g.now(), struct{}{}
	g.status.Asked++
	return d, nil
}

// check describes a request to a node, and returns the headers of the response if it may pass.
func (g *Guard) check(ctx context.Context, o *openRequest, r *http.Request, s *session) (http.Header, error) {
	check, header := *g.checker.url, forwarded(r, nil, o.path)
	header.Set(guardHeader, s.idOrNone())
	header.Set(floorHeader, strconv.FormatUint(g.floor.Load(), 10))
	if ticket := g.ticket.Load(); ticket != nil {
		header.Set(ticketHeader, *ticket)
	}
	if o.tokenHeader == "" {
		header["Authorization"], header[keyHeader] = r.Header["Authorization"], r.Header[keyHeader]
	} else {
		header[o.tokenHeader] = r.Header[o.tokenHeader]
		check.RawQuery += "&token_header=" + url.QueryEscape(o.tokenHeader)
	}
	if o.preflight {
		header["Origin"], header[preflightHeader] = r.Header["Origin"], r.Header[preflightHeader]
	}
	if o.override != "" {
		header.Set(methodHeaders[0], o.override)
	}
	response, err := g.checker.ask(ctx, &check, header)
	if err == nil && o.override != "" && response[anyPathHeader] == nil {
		// A node of an older release has ignored the override.
		header = header.Clone()
		header.Set("X-Forwarded-Method", o.override)
		header.Set(guardHeader, noSession)
		if _, err = g.checker.ask(ctx, &check, header); err != nil {
			g.returnLoan(s, response)
		}
	}
	return response, err
}

// returnLoan gives back the loan of a response that the Guard does not use. s may be nil.
func (g *Guard) returnLoan(s *session, response http.Header) {
	var d allowMessage
	if s == nil || json.Unmarshal([]byte(response.Get("X-Jeton-Yes")), &d) != nil || d.Loan == 0 {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	s.released = append(s.released, d.Loan)
}

// learnTokenHeader reports whether a node's response corrects the token_header that a check has stated.
func (g *Guard) learnTokenHeader(o *openRequest, response http.Header) bool {
	if response[tokenHeaderHeader] == nil {
		return false
	}
	name := http.CanonicalHeaderKey(response.Get(tokenHeaderHeader))
	g.tokenHeader.Store(&name)
	o.tokenHeader = name
	return true
}

func (g *Guard) refuse(w http.ResponseWriter, r *http.Request, err error) {
	g.mu.Lock()
	if isRefusal(err) {
		g.status.Refused++
	} else if !errors.Is(err, context.Canceled) { // a caller that hangs up is no failure
		g.status.Failed++
	}
	g.mu.Unlock()
	if !isRefusal(err) { // unlike after a 503 of the service, the caller can safely repeat the request
		w.Header().Set("X-Jeton-Undecided", "true")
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
	if own := request["Authorization"]; own != nil && (d.forwardAuthorization || o.tokenHeader != "") {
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
