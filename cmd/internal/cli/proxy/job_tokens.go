package proxy

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"jeton/client"
)

// The end of a job waits loginPatience for logins in progress, and then revokeTimeout for the revocations.
const loginPatience, revokeTimeout = time.Second, 5 * time.Second

// jobTokens are the unexpired access tokens that were issued for a command. Its services may have kept them.
type jobTokens struct {
	mu      sync.Mutex
	expires map[client.Secret]time.Time
}

func (t *jobTokens) add(token client.AccessToken) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now().Round(0) // the monotonic clock stands still while the machine sleeps
	maps.DeleteFunc(t.expires, func(_ client.Secret, at time.Time) bool { return at.Before(now) })
	t.expires[token.Value] = token.Expires
}

// revokeJobTokens needs the ports to be closed, so that no further login begins. A failure does not fail the job.
func (x *process) revokeJobTokens() {
	logins, cancel := context.WithTimeout(context.Background(), loginPatience)
	defer cancel()
	for _, r := range x.routes {
		r.session.Wait(logins)
	}

	ctx, cancel := context.WithTimeout(context.Background(), revokeTimeout)
	defer cancel()
	x.issued.mu.Lock()
	defer x.issued.mu.Unlock()
	remedy := "revoke the account's token or delete its trust"
	if x.me != nil {
		remedy = "run 'jeton logout'"
	}
	var requests sync.WaitGroup
	var warning sync.Once
	for token := range x.issued.expires {
		requests.Go(func() {
			if err := x.revoke(ctx, token); err != nil {
				warning.Do(func() {
					x.log.Warn("the command's access tokens may stay valid until they expire; to end them, "+remedy, "error", x.jeton.Explained(err))
				})
			}
		})
	}
	requests.Wait()
}

// revoke authenticates like a login, because Jeton's API refuses a confined token.
func (x *process) revoke(ctx context.Context, token client.Secret) error {
	form, header := url.Values{"token": {token.Reveal()}}, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}, "Idempotency-Key": nil}
	pinned, err := x.jeton.API.Pin(ctx, func() error { return x.addCredential(ctx, form, header) })
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(pinned, http.MethodPost, "/oauth2/revoke", strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	req.Header = header
	response, err := x.jeton.API.Do(req)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// addCredential completes a request for an OAuth endpoint with the proxy's own credential.
func (x *process) addCredential(ctx context.Context, form url.Values, header http.Header) error {
	if x.me != nil {
		session, err := x.me.session(ctx)
		header.Set("Authorization", "Bearer "+session.Reveal())
		return err
	}
	form.Set("client_id", x.login.Account)
	source, parameter := x.login.Token, "client_secret"
	if source == nil {
		source, parameter = x.login.JWT, "client_assertion"
		form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
	}
	secret, err := source(ctx)
	form.Set(parameter, strings.TrimSpace(secret.Reveal()))
	return err
}
