package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
)

const loginTimeout = 15 * time.Second

// errOutage marks a login that has failed without a node's refusal.
var errOutage = errors.New("the cluster is unavailable")

func isOutage(err error) bool { return errors.Is(err, errOutage) }

// recordError means that the cluster accepts the proxy, but that a service's record does not let its port work.
type recordError struct{ error }

// Unwrap is for errors.Is.
func (e recordError) Unwrap() error { return e.error }

func isAboutRecord(err error) bool { return errors.As(err, new(recordError)) }

// grant is an access token for one service.
type grant struct {
	header   string
	value    client.Secret
	Expires  time.Time // named as in client.AccessToken, for tokenSource
	recorded *url.URL  // the service's url at the login, or nil; requests go to the latest destination instead
	secret   uint64    // see noting
}

// sameSetup reports whether two tokens come from the same secret, and are sent in the same way.
func sameSetup(a, b *grant) bool {
	return a.secret == b.secret && a.header == b.header && reflect.DeepEqual(a.recorded, b.recorded)
}

// logIn gets an access token for a port's service, and tells s the destination.
func (x *process) logIn(ctx context.Context, s *tokenSource, p port, outlast bool) (*grant, error) {
	l, secret := x.login, uint64(0)
	l.Service, l.Outlast, l.Token = p.service, outlast, noting(l.Token, &secret)
	token, err := x.jeton.API.Login(ctx, l)
	switch {
	case errors.Is(err, client.ErrUnavailable), errors.Is(err, client.ErrOutcomeUnknown), errors.Is(err, context.DeadlineExceeded):
		return nil, fmt.Errorf("cannot log in as %s, because %w: %w", x.caller(), errOutage, x.jeton.Explained(err))
	case err != nil && x.me != nil:
		return nil, fmt.Errorf("cannot log in as %s: %w", x.caller(), x.me.program.ExplainedExchange(x.jeton, err))
	case err != nil:
		return nil, fmt.Errorf("cannot log in as %s: %w%s", l.Account, x.jeton.Explained(err), x.advice(l, err))
	}
	if x.issued != nil {
		x.issued.add(token)
	}
	g := &grant{header: "Authorization", value: "Bearer " + token.Value, Expires: token.Expires, recorded: parseTarget(token.ServiceURL), secret: secret}
	if token.TokenHeader != "" {
		g.header, g.value = http.CanonicalHeaderKey(token.TokenHeader), token.Value
	}
	target := cmp.Or(p.to, g.recorded)
	if target == nil {
		remedy := "its owner can see which with 'jeton service show'"
		if x.me != nil {
			remedy = "its owner must list one of your roles, which 'jeton whoami' shows, in a rule with people"
		}
		return nil, recordError{fmt.Errorf("the service %s does not exist, has no url, or has no rule for %s: %s; if only the url is missing, set it with 'jeton service update --service-url', or give its address with --to %[1]s=URL", p.service, x.caller(), remedy)}
	}
	if err := x.checkEncrypted(target); err != nil && p.to == nil {
		return nil, recordError{err}
	} else if err != nil && token.ServiceRoot == "" { // with a root, --allow-plain-http is the wrong advice
		return nil, err
	}
	if err := s.learn(token.ServiceURL, token.ServiceRoot); err != nil {
		return nil, recordError{err}
	}
	if s.destination.Load().root != "" && target.Scheme != "https" {
		return nil, recordError{fmt.Errorf("%w: give --to %s an https address", errNeedsHTTPS, p.service)}
	}
	return g, nil
}

// newSession returns the tokenSource of a port.
func (x *process) newSession(p port) *tokenSource {
	s := &tokenSource{now: wallClock, log: x.log.With("service", p.service)}
	s.destination.Store(new(destination))
	var failure error // of the last login; only one runs at a time
	login := func(outlast bool) func(context.Context) (*grant, error) {
		return func(context.Context) (*grant, error) {
			ctx, cancel := context.WithTimeout(context.Background(), loginTimeout) // a request's context has its trace hooks
			defer cancel()
			if outlast && isAboutRecord(failure) { // long-lived tokens that nobody can use would pile up
				if _, failure = x.logIn(ctx, s, p, false); failure != nil {
					return nil, loginError{failure}
				}
			}
			g, err := x.logIn(ctx, s, p, outlast)
			if failure = err; err != nil {
				return nil, loginError{err}
			}
			return g, nil
		}
	}
	s.login = login(false)
	if x.me == nil { // no outage time admits a person
		s.outlast = login(true)
	}
	return s
}

// caller names the account or the person in messages.
func (x *process) caller() string {
	if x.me != nil {
		return x.me.name()
	}
	return x.login.Account
}

// keep logs in whenever that is due, until ctx ends: only a token that is valid when an outage begins outlasts
// that outage. It polls, because timers miss a sleep.
func (s *tokenSource) keep(ctx context.Context) {
	for s.poll(ctx, false); cli.Pause(ctx, minPause); s.poll(ctx, false) {
	}
}

// current is poll without a login.
func (s *tokenSource) current() loginState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.loginState
}

// whyRefused returns the error of the last login if that explains a 401, and otherwise nil. A service without a guard
// does not mark its own 401, so the credential must be refused, or the access token must have expired.
func (s *tokenSource) whyRefused() error {
	st := s.current()
	if errors.Is(st.err, client.ErrUnauthenticated) || errors.Is(st.err, cli.ErrNeedsSignIn) || !s.now().Before(st.latest.Expires) {
		return st.err
	}
	return nil
}

// recheck logs in ahead of time, which replaces the token if the service's url has changed. Unlike an urgent poll,
// it does not delay the login that a 401 needs.
func (s *tokenSource) recheck(ctx context.Context) {
	s.mu.Lock()
	if s.err == nil { // otherwise the next attempt is already scheduled
		s.due = s.now()
	}
	s.mu.Unlock()
	s.poll(ctx, false)
}

// loginError means that a request has no token.
type loginError struct{ error }

// Unwrap is for errors.Is.
func (e loginError) Unwrap() error { return e.error }
