package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// counter issues the access tokens t1, t2 and so on, and fails while it is down.
type counter struct {
	logins atomic.Int32
	down   atomic.Bool
}

func (c *counter) transport() *loginTransport {
	return &loginTransport{base: http.DefaultTransport, tokens: onDemand(func(context.Context) (AccessToken, error) {
		n := c.logins.Add(1)
		if c.down.Load() {
			return AccessToken{}, ErrUnavailable
		}
		return AccessToken{Value: Secret(fmt.Sprint("t", n)), Expires: time.Now().Add(time.Hour)}, nil
	})}
}

func echo(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	_, _ = io.WriteString(w, r.Header.Get("Authorization")+string(body))
}

func post(transport http.RoundTripper, url string, body io.Reader) string {
	resp, err := (&http.Client{Transport: transport}).Post(url, "text/plain", body)
	if err != nil {
		return errors.Unwrap(err).Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return fmt.Sprint(resp.StatusCode, " ", string(text))
}

func TestConcurrentRequestsShareOneLogin(t *testing.T) {
	var jeton counter
	transport, service := jeton.transport(), serve(t, echo)
	var wg sync.WaitGroup
	for range 20 {
		wg.Add(1)
		go func() {
			defer wg.Done()
			if got := post(transport, service.url, nil); got != "200 Bearer t1" {
				t.Error(got)
			}
		}()
	}
	wg.Wait()
}

func TestATokenIsRenewedEarlyAndOutlastsAnOutage(t *testing.T) {
	var jeton counter
	transport, service := jeton.transport(), serve(t, echo)
	expect := func(want string, logins int32) {
		t.Helper()
		got := post(transport, service.url, nil)
		transport.tokens.awaitLogin(t.Context(), untilLoginEnds)
		if got != want || jeton.logins.Load() != logins {
			t.Fatalf("%s after %d logins, want %s after %d", got, jeton.logins.Load(), want, logins)
		}
	}
	expect("200 Bearer t1", 1)
	if left := time.Until(transport.tokens.state.due); left < 25*time.Minute || left > 30*time.Minute {
		t.Errorf("a token of an hour is renewed in %s", left)
	}

	jeton.down.Store(true)
	transport.tokens.state.due = time.Now()
	expect("200 Bearer t1", 2)
	expect("200 Bearer t1", 2) // it pauses before the next attempt

	jeton.down.Store(false)
	transport.tokens.state.due = time.Now()
	expect("200 Bearer t1", 3)
	expect("200 Bearer t3", 3)

	jeton.down.Store(true)
	transport.tokens.state.latest.Expires = time.Now()
	expect("200 Bearer t3", 4) // a service with an outage time still accepts it
}

func TestARefusedTokenIsReplacedButNotWithoutEnd(t *testing.T) {
	refusesFirst := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "Bearer t1" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		echo(w, r)
	})
	if got := post(new(counter).transport(), refusesFirst.url, strings.NewReader(" body")); got != "200 Bearer t2 body" {
		t.Error(got)
	}
	if got := post(new(counter).transport(), refusesFirst.url, io.MultiReader(strings.NewReader("a stream"))); got != "401 " {
		t.Error(got)
	}

	var jeton counter
	transport, refusesAll := jeton.transport(), serve(t, respond(401, ""))
	for range 10 {
		post(transport, refusesAll.url, nil)
	}
	if jeton.logins.Load() != 2 {
		t.Errorf("%d logins", jeton.logins.Load())
	}
}

func TestATokenGoesIntoTheHeaderOfItsService(t *testing.T) {
	req := &http.Request{Header: http.Header{"Authorization": {"an end user's"}}}
	sent := withToken(req, &AccessToken{Value: "t1", TokenHeader: "api-token"}).Header
	if sent.Get("Api-Token") != "t1" || sent.Get("Authorization") != "an end user's" {
		t.Error(sent)
	}
}

func TestARedirectTakesTheTokenOnlyToTheSameOrigin(t *testing.T) {
	redirect := func(w http.ResponseWriter, r *http.Request) {
		if _, to, ok := strings.Cut(r.RequestURI, "?"); ok {
			http.Redirect(w, r, to, http.StatusTemporaryRedirect)
			return
		}
		echo(w, r)
	}
	here, there := serve(t, redirect).url+"/", serve(t, redirect).url+"/"
	for url, want := range map[string]string{
		here + "?" + here:                "200 Bearer t1",
		here + "?" + there:               "200 ",
		here + "?" + there + "?" + there: "200 ",
		here + "?" + there + "?" + here:  "200 ",
	} {
		if got := post(new(counter).transport(), url, nil); got != want {
			t.Errorf("%s: %s", url, got)
		}
	}
}

func TestALoginRefusesRolesThatAScopeWouldWiden(t *testing.T) {
	c := connect(t, serve(t, respond(200, `{"access_token":"x","expires_in":60,"scope":"read write"}`)).url)
	for _, roles := range [][]string{{}, {""}, {"read write"}} {
		if _, err := c.Login(t.Context(), Login{Account: "apps/ci", Token: Static("t"), Roles: roles}); err == nil {
			t.Errorf("asking for %q gives read and write", roles)
		}
	}
}

func TestALoginWaitsWhileTheClusterFetchesKeys(t *testing.T) {
	t.Parallel()
	var fetched atomic.Bool
	c := connect(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		if fetched.Swap(true) {
			respond(200, `{"access_token":"x","expires_in":60}`)(w, r)
			return
		}
		w.Header().Set("Retry-After", "1")
		respond(503, `{"error":"temporarily_unavailable","error_description":"fetching"}`)(w, r)
	}).url)
	if token, err := c.Login(t.Context(), Login{Account: "apps/ci", JWT: Static("a.b.c")}); err != nil || token.Value != "x" {
		t.Error(err)
	}
}
