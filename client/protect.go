package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"jeton/client/tokentext"
)

// checkTimeout bounds how long a request waits for the cluster's decision.
const checkTimeout = 5 * time.Second

// A Caller is who sent a request that [Client.Protect] or a [Guard] has passed on.
type Caller struct {
	Name  string   // NAMESPACE/SERVICE, the name of a user, or oidc:NAME#ID for a person
	Roles []string // without those that have a comma in their name
	Token string   // the name of its service token or its trust, if it has one

	// If it used a workload's JWT, or an access token that was obtained with one:
	Trust   string // the name of the account's trust that matched
	Subject string // the JWT's sub
}

type callerKey struct{}

// CallerFrom returns the caller in the context of a request that [Client.Protect] or a [Guard] has
// passed on. A request for a public path has none, nor one that only mode observe lets through.
func CallerFrom(ctx context.Context) (Caller, bool) {
	values, _ := ctx.Value(callerKey{}).(*identityValues)
	if values == nil || values[0] == "" {
		return Caller{}, false
	}
	caller := Caller{Name: values[0], Token: values[2], Trust: values[3]}
	caller.Subject, _ = url.PathUnescape(values[4]) // Jeton has escaped it
	if roles := values[1]; roles != "" {
		caller.Roles = strings.Split(roles, ",")
	}
	return caller, true
}

// identityValues has the value of each of identityHeaders.
type identityValues [5]string

func (v *identityValues) read(h http.Header) *identityValues {
	for i, name := range identityHeaders {
		v[i] = h.Get(name)
	}
	return v
}

// Protect returns a handler that asks Jeton about each request, and calls next only if the
// request's credential meets every requirement. A requirement is one of:
//
//	account=apps/*             the caller is such a service account
//	role=deploy                it has this role
//	privilege=inventory:read   it has this application privilege
//	audience=https://a.example names this service, so that tokens that are bound to it pass
//	users=true                 users may pass too
//	challenge=basic            a 401 offers Basic, for clients such as git
//
// Commas separate alternatives, as in role=deploy,admin. One of the first three is needed. Write
// & and % in a name as %26 and %25.
// Protect panics on a malformed requirement, as [http.Handle] does on a malformed pattern.
//
// Other requests get a 401 or 403. If no node decides within five seconds, they get a 503, and
// the cause goes to the default logger of log/slog.
//
// The credential is in Authorization. A request without that header can have a bare token in
// X-API-Key instead.
//
// As behind a gateway, next does not see the header with the credential, and finds the caller in the
// headers Remote-User, Remote-Groups, X-Jeton-Token, X-Jeton-Trust and X-Jeton-Subject.
// [CallerFrom] is more convenient. The handler cannot read or set the console's cookies; see [RemoveConsoleCookies].
func (c *Client) Protect(next http.Handler, requirements ...string) http.Handler {
	query, err := requirementQuery(requirements)
	if err != nil {
		panic(err)
	}
	return &guard{client: c, next: next, url: &url.URL{Path: "/_jeton/auth", RawQuery: query}}
}

// requirementQuery refuses what would lock out every caller.
func requirementQuery(requirements []string) (string, error) {
	query := url.Values{}
	for requirement := range strings.SplitSeq(strings.Join(requirements, "&"), "&") {
		name, escaped, _ := strings.Cut(requirement, "=")
		value, err := url.PathUnescape(escaped) // a plus sign stands for itself, as in role=c++
		valid := !slices.Contains(strings.Split(value, ","), "")
		switch name {
		case "role":
		case "audience":
			valid = valid && !query.Has(name)
		case "account":
			valid = valid && strings.ContainsAny(value, "/*")
		case "privilege":
			valid = valid && strings.Contains(value, ":")
		case "users":
			valid = !query.Has(name) && (value == "true" || value == "false")
		case "challenge":
			valid = !query.Has(name) && value == "basic"
		default:
			valid = false
		}
		if err != nil || !valid {
			return "", fmt.Errorf("jeton: invalid requirement %q: write it like account=apps/*, role=deploy or privilege=inventory:read", requirement)
		}
		query.Add(name, value)
	}
	if !query.Has("account") && !query.Has("role") && !query.Has("privilege") {
		return "", errors.New("jeton: say who may pass, with account=NAMESPACE/SERVICE, role=NAME or privilege=APPLICATION:PRIVILEGE")
	}
	return query.Encode(), nil
}

type guard struct {
	client *Client
	next   http.Handler
	url    *url.URL
	log    *slog.Logger // nil: the default one
	logged atomic.Int64 // the Unix second of the last log line
}

func (g *guard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, authorization := credentialOf(r.Header)
	identity, err := g.check(r, authorization)
	if err != nil {
		g.refuse(w, r, err)
		return
	}
	r = r.WithContext(context.WithValue(r.Context(), callerKey{}, new(identityValues).read(identity)))
	r.Header = withIdentity(r.Header, identity)
	// X-API-Key may be the service's own key, or repeat the token that is in Authorization.
	keys, words := r.Header[keyHeader], strings.Fields(strings.Join(authorization, " "))
	if name == keyHeader || len(tokentext.Without(keys, words)) < len(keys) {
		delete(r.Header, keyHeader)
	}
	defer RemoveConsoleCookies(w.Header()) // the trailers, or all headers if the handler writes nothing
	serveCopy(g.next, &cookieWriter{ResponseWriter: w, ctx: r.Context()}, r)
}

const keyHeader = "X-Api-Key"

// credentialOf returns the name of the header with a request's credential, and its values in the
// form of Authorization.
func credentialOf(h http.Header) (name string, authorization []string) {
	if strings.Join(h["Authorization"], "") != "" || h[keyHeader] == nil {
		return "Authorization", h["Authorization"]
	}
	for _, key := range h[keyHeader] {
		authorization = append(authorization, "Bearer "+key)
	}
	return keyHeader, authorization
}

// check returns the headers of Jeton's response if the request may pass.
func (g *guard) check(r *http.Request, authorization []string) (http.Header, error) {
	ctx, cancel := context.WithTimeout(r.Context(), checkTimeout)
	defer cancel()
	t, err := g.client.checks.join(r, authorization)
	if err != nil {
		return nil, err
	}
	defer t.release()
	if t.come != nil {
		select {
		case <-t.come:
		case <-ctx.Done():
			return nil, waitError(ctx)
		}
	}
	identity, err := g.ask(ctx, t, g.url, forwarded(r, authorization, r.URL.EscapedPath()))
	if err == nil && identity.Get("Remote-User") == "" { // a wrong address must not let everybody pass
		return nil, g.noCaller()
	}
	return identity, err
}

// forwarded returns the headers that describe a request to Jeton. The query is left out, because it
// may contain secrets.
func forwarded(r *http.Request, authorization []string, path string) http.Header {
	address, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil { // a middleware may have set an address without a port
		address = canonicalIP(remoteHost(r.RemoteAddr))
	}
	return http.Header{
		"Authorization":      authorization,
		"X-Forwarded-For":    {address},
		"X-Forwarded-Host":   {r.Host},
		"X-Forwarded-Method": {r.Method},
		"X-Forwarded-Uri":    {path},
	}
}

// waitError explains why a request has given up when its context ended.
func waitError(ctx context.Context) error {
	return fmt.Errorf("%w: no node has decided in time: %w", ErrUnavailable, ctx.Err())
}

// ask returns the headers of a response with the status 2xx. The check continues if ctx ends, and keeps its turn.
// Otherwise impatient callers could make the nodes start any number of checks.
func (g *guard) ask(ctx context.Context, t *turn, check *url.URL, header http.Header) (http.Header, error) {
	type result struct {
		header http.Header
		err    error
	}
	done := make(chan result, 1)
	header = header.Clone() // the values are the request's, which its handler may change
	t.hold()
	go func() {
		defer t.release()
		response, err := g.send(context.WithoutCancel(ctx), t, check, header)
		done <- result{response, err}
	}()
	select {
	case r := <-done:
		return r.header, r.err
	case <-ctx.Done():
		return nil, waitError(ctx)
	}
}

// send is the check itself. Its result also tells the queues about the credential and about the nodes' load.
func (g *guard) send(ctx context.Context, t *turn, check *url.URL, header http.Header) (http.Header, error) {
	ctx, cancel := context.WithTimeout(frequent(ctx, t), maxLinger)
	defer cancel()
	authorization, sent := header["Authorization"], time.Now()
	req := &http.Request{Method: http.MethodGet, URL: check, Header: header}
	resp, err := g.client.send(req.WithContext(ctx))
	t.adjust(!isPrompt(resp, err, sent), sent)
	if errors.Is(err, ErrUnauthenticated) || err == nil {
		g.client.checks.note(t, err == nil && resp.Header.Get("Remote-User") != "")
	}
	if err != nil {
		return nil, err
	}
	_ = resp.Body.Close()
	if resp.Request != nil && !slices.Equal(resp.Request.Header["Authorization"], authorization) {
		// The decision is about this service, so every caller would pass under its name.
		return nil, errors.New("jeton: Config.Transport has replaced the caller's credential: call Protect or Guard on a Client whose transport adds none")
	}
	return resp.Header, nil
}

func (g *guard) noCaller() error {
	return fmt.Errorf("jeton: the response names no caller: is %s a Jeton node?", g.client.URL())
}

func (g *guard) refuse(w http.ResponseWriter, r *http.Request, err error) {
	status, id := http.StatusServiceUnavailable, requestIDOf(err)
	w.Header().Set(requestIDHeader, id)
	var e *Error
	if errors.As(err, &e) && isRefusal(e) {
		status = e.Status
		for _, challenge := range e.Response.Header.Values("WWW-Authenticate") {
			w.Header().Add("WWW-Authenticate", challenge)
		}
	} else if now := time.Now().Unix(); r.Context().Err() == nil && g.logged.Swap(now) != now {
		cmp.Or(g.log, slog.Default()).ErrorContext(r.Context(), "cannot check a request's credential, responding with 503", "error", err, "request_id", id)
	}
	writeRefusal(w, r, status)
}

// isRefusal reports whether a check's error is Jeton's decision about the request.
func isRefusal(err error) bool {
	var e *Error
	return errors.As(err, &e) && (errors.Is(e, ErrUnauthenticated) || errors.Is(e, ErrForbidden) || e.Status == http.StatusRequestHeaderFieldsTooLarge)
}

// withIdentity returns the headers of a request with Jeton's statements about the caller, in place
// of its credential and of what it claims about itself.
func withIdentity(request, identity http.Header) http.Header {
	header := make(http.Header, len(request)+len(identityHeaders))
	for name, values := range request {
		if name != "Authorization" && !isIdentityHeader(name) {
			header[name] = values
		}
	}
	if header["Cookie"] != nil {
		RemoveConsoleCookies(header)
	}
	// A reverse proxy removes the headers that Connection names.
	if options := header["Connection"]; options != nil {
		kept := slices.DeleteFunc(strings.Split(strings.Join(options, ","), ","), isIdentityHeader)
		header.Set("Connection", strings.Join(kept, ","))
	}
	for _, name := range identityHeaders {
		if values := identity[name]; values != nil {
			header[name] = values
		}
	}
	return header
}

func isIdentityHeader(name string) bool { return among(identityHeaders, strings.TrimSpace(name)) }

var identityHeaders = []string{"Remote-User", "Remote-Groups", "X-Jeton-Token", "X-Jeton-Trust", "X-Jeton-Subject"}
