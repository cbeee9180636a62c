package proxy

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/forward"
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

// logIn gets an access token for a port's service. Its TokenHeader and Value are the header field to send.
func (x *process) logIn(ctx context.Context, s *client.ProxySession, p port, l client.Login) (client.AccessToken, error) {
	token, err := x.jeton.API.Login(ctx, l)
	switch {
	case errors.Is(err, client.ErrUnavailable), errors.Is(err, client.ErrOutcomeUnknown), errors.Is(err, context.DeadlineExceeded):
		return token, fmt.Errorf("cannot log in as %s, because %w: %w", x.caller(), errOutage, x.jeton.Explained(err))
	case err != nil && x.me != nil:
		return token, fmt.Errorf("cannot log in as %s: %w", x.caller(), x.me.program.ExplainedExchange(x.jeton, err))
	case err != nil:
		return token, fmt.Errorf("cannot log in as %s: %w%s", l.Account, x.jeton.Explained(err), x.advice(l, err))
	}
	if x.issued != nil {
		x.issued.add(token)
	}
	if token.TokenHeader == "" {
		token.TokenHeader, token.Value = "Authorization", "Bearer "+token.Value
	}
	token.TokenHeader = http.CanonicalHeaderKey(token.TokenHeader)
	return token, x.checkTarget(s, p, token)
}

// checkTarget fails if a port has no address to which it may send the token.
func (x *process) checkTarget(s *client.ProxySession, p port, token client.AccessToken) error {
	target := cmp.Or(p.to, parseTarget(token.ServiceURL))
	if target == nil {
		remedy := "its owner can see which with 'jeton service show'"
		if x.me != nil {
			remedy = "its owner must list one of your roles, which 'jeton whoami' shows, in a rule with people"
		}
		return recordError{fmt.Errorf("the service %s does not exist, has no url, or has no rule for %s: %s; if only the url is missing, set it with 'jeton service update --service-url', or give its address with --to %[1]s=URL", p.service, x.caller(), remedy)}
	}
	if err := client.CheckEncrypted(target, x.allowPlainHTTP); err != nil && p.to == nil {
		return recordError{err}
	} else if err != nil && token.ServiceRoot == "" { // with a root, --allow-plain-http is the wrong advice
		return err
	}
	autoTLS, err := s.UpdateService(token)
	if err != nil {
		return recordError{err}
	}
	if autoTLS && target.Scheme != "https" {
		return recordError{fmt.Errorf("%w: give --to %s an https address", client.ErrNeedsHTTPS, p.service)}
	}
	return nil
}

// newSession returns the session of a port.
func (x *process) newSession(p port, transport *forward.Transport) (s *client.ProxySession) {
	var failure error // of the last login; only one runs at a time
	getToken := func(l client.Login) (token client.AccessToken, _ error) {
		ctx, cancel := context.WithTimeout(context.Background(), loginTimeout)
		defer cancel()
		if l.Outlast && isAboutRecord(failure) { // long-lived tokens that nobody can use would pile up
			shortLived := l
			shortLived.Outlast = false
			if token, failure = x.logIn(ctx, s, p, shortLived); failure != nil {
				return token, loginError{failure}
			}
		}
		if token, failure = x.logIn(ctx, s, p, l); failure != nil {
			return token, loginError{failure}
		}
		return token, nil
	}
	login := x.login
	login.Service = p.service
	s = client.NewProxySession(client.ProxyConfig{
		Login:           login,
		GetToken:        getToken,
		Transport:       transport,
		NewTLSTransport: func(config *tls.Config) http.RoundTripper { return transport.WithTLS(config) },
		Target:          p.to,
		AllowPlainHTTP:  x.allowPlainHTTP,
		Logger:          x.log.With("service", p.service),
	})
	return s
}

// caller names the account or the person in messages.
func (x *process) caller() string {
	if x.me != nil {
		return x.me.name()
	}
	return x.login.Account
}

// keepLoggedIn logs in whenever that is due, until ctx ends. It polls, because timers miss a sleep.
func (r *route) keepLoggedIn(ctx context.Context) {
	for r.session.Poll(); cli.Pause(ctx, time.Second); r.session.Poll() {
	}
}

// whyRefused returns the error of the last login if that explains a 401, and otherwise nil. A service without a guard
// does not mark its own 401, so the credential must be refused, or the access token must have expired.
func (r *route) whyRefused() error {
	st := r.session.State()
	if errors.Is(st.Err, client.ErrUnauthenticated) || errors.Is(st.Err, cli.ErrNeedsSignIn) || st.Expired {
		return st.Err
	}
	return nil
}

// loginError means that a request has no token.
type loginError struct{ error }

// Unwrap is for errors.Is.
func (e loginError) Unwrap() error { return e.error }

// Is lets the session recognize an outage, even if the explanation has replaced the client's error.
func (e loginError) Is(target error) bool {
	return target == client.ErrUnavailable && isOutage(e.error)
}
