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

// revokeTimeout is how long the end of a job waits for the cluster.
const revokeTimeout = 5 * time.Second

// jobTokens are the unexpired access tokens that were issued for a command. Its services may have kept them.
type jobTokens struct {
	mu      sync.Mutex
	expires map[client.Secret]time.Time
}

func (t *jobTokens) add(token client.AccessToken) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.expires, func(_ client.Secret, at time.Time) bool { return at.Before(wallClock()) })
	t.expires[token.Value] = token.Expires
}

// revokeJobTokens needs the ports to be closed, so that no further login begins. A failure does not fail the job.
func (x *process) revokeJobTokens() {
	logins, cancel := context.WithTimeout(context.Background(), loginPatience)
	defer cancel()
	for _, r := range x.routes {
		_, _ = r.session.await(logins, r.session.current(), nil)
	}

	ctx, cancel := context.WithTimeout(context.Background(), revokeTimeout)
	defer cancel()
	x.issued.mu.Lock()
	defer x.issued.mu.Unlock()
	var requests sync.WaitGroup
	var warning sync.Once
	for token := range x.issued.expires {
		requests.Go(func() {
			if err := x.revoke(ctx, token); err != nil {
				warning.Do(func() {
					x.log.Warn("the command's access tokens may stay valid until they expire; to end them, revoke the account's token or delete its trust", "error", x.jeton.Explained(err))
				})
			}
		})
	}
	requests.Wait()
}

// revoke authenticates like a login, because Jeton's API refuses a confined token.
func (x *process) revoke(ctx context.Context, token client.Secret) error {
	form := url.Values{"token": {token.Reveal()}, "client_id": {x.account}}
	source, parameter := x.login.Token, "client_secret"
	if source == nil {
		source, parameter = x.login.JWT, "client_assertion"
		form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
	}
	secret, err := source(ctx)
	if err != nil {
		return err
	}
	form.Set(parameter, strings.TrimSpace(secret.Reveal()))
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "/oauth2/revoke", strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	req.Header = http.Header{"Content-Type": {"application/x-www-form-urlencoded"}, "Idempotency-Key": nil}
	response, err := x.jeton.API.Do(req)
	if err != nil {
		return err
	}
	return response.Body.Close()
}
