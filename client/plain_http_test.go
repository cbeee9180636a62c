package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
)

// wiretap stands for the network. It records the URLs of the requests, and answers each with an access token.
type wiretap struct {
	mu   sync.Mutex
	urls []string
}

func (w *wiretap) RoundTrip(req *http.Request) (*http.Response, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.urls = append(w.urls, strings.TrimSpace(req.URL.String()+" "+req.Header.Get("Authorization")))
	resp := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Request: req, Body: io.NopCloser(strings.NewReader(`{"access_token":"a","expires_in":600}`))}
	if to := req.URL.Query().Get("redirect"); to != "" {
		resp.StatusCode, resp.Header["Location"] = http.StatusFound, []string{to}
	}
	return resp, nil
}

func (w *wiretap) seen() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Join(w.urls, "\n")
}

func wantPlainHTTPRefused(t *testing.T, err error) {
	t.Helper()
	if !errors.Is(err, ErrPlainHTTP) || isOutage(err) || !strings.Contains(err.Error(), "JETON_ALLOW_PLAIN_HTTP=true") {
		t.Errorf("the error is %v, want a refusal of plain HTTP with its remedy", err)
	}
}

func TestOnlyANodeOnLoopbackGetsCredentialsWithoutTLS(t *testing.T) {
	for _, address := range []string{"https://a.example", "http://127.0.0.2:80", "http://[::1]", "http://localhost"} {
		if _, err := New(Config{URL: address}); err != nil {
			t.Errorf("%s: %v", address, err)
		}
	}
	for _, address := range []string{"http://a.example", "HTTP://192.0.2.1", "http://127.0.0.1.example", "https://a.example,http://b.example"} {
		_, err := New(Config{URL: address})
		wantPlainHTTPRefused(t, err)
		if _, err := New(Config{URL: address, AllowPlainHTTP: true}); err != nil {
			t.Errorf("%s with AllowPlainHTTP: %v", address, err)
		}
	}
}

func TestOnlyATrueVariableAllowsPlainHTTP(t *testing.T) {
	for value, want := range map[string]bool{"true": true, "1": true, "true\n": true, "": false, "false": false, "no": false} {
		t.Setenv("JETON_ALLOW_PLAIN_HTTP", value)
		if FromEnv().AllowPlainHTTP != want {
			t.Errorf("%q: want %t", value, want)
		}
	}
}

func TestAClientDoesNotFollowItsLocationToPlainHTTP(t *testing.T) {
	network, at := new(wiretap), Location{URL: "https://a.example"}
	c, err := New(Config{Locate: func() (Location, error) { return at, nil }, Token: Static("t"), Transport: network})
	if err != nil {
		t.Fatal(err)
	}
	at.URL = "http://b.example"
	_, err = c.WhoAmI(t.Context())
	wantPlainHTTPRefused(t, err)
	_, err = c.Login(t.Context(), Login{Account: "shop/web", Token: Static("t")})
	wantPlainHTTPRefused(t, err)
	if network.seen() != "" {
		t.Errorf("the Client has sent:\n%s", network.seen())
	}
}

func TestATransportSendsNoTokenToARemoteServiceWithoutTLS(t *testing.T) {
	get := func(allowPlainHTTP bool, address string) (sent string, err error) {
		network := new(wiretap)
		c, err := New(Config{URL: "https://node.example", Transport: network, AllowPlainHTTP: allowPlainHTTP})
		if err != nil {
			t.Fatal(err)
		}
		resp, err := (&http.Client{Transport: c.Transport(Login{Account: "shop/web", Token: Static("t")}, network)}).Get(address)
		if err == nil {
			_ = resp.Body.Close()
		}
		return network.seen(), err
	}
	sent, err := get(false, "http://orders.example")
	if wantPlainHTTPRefused(t, err); sent != "" {
		t.Errorf("before the refusal, the Transport has sent:\n%s", sent)
	}
	if sent, err := get(true, "http://orders.example"); err != nil || !strings.HasSuffix(sent, "\nhttp://orders.example Bearer a") {
		t.Errorf("with AllowPlainHTTP: %v, after:\n%s", err, sent)
	}
	if sent, err := get(false, "https://orders.example?redirect=http://orders.example"); err != nil || !strings.HasSuffix(sent, "\nhttp://orders.example") {
		t.Errorf("a redirect must go without the token: %v, after:\n%s", err, sent)
	}
}

func TestAProxySessionSendsNoTokenToARemoteServiceWithoutTLS(t *testing.T) {
	c, err := New(Config{URL: "https://node.example", Transport: new(wiretap)})
	if err != nil {
		t.Fatal(err)
	}
	session := NewProxySession(ProxyConfig{
		Login:    Login{Account: "shop/web", Service: "shop/orders", Token: Static("t")},
		GetToken: func(l Login) (AccessToken, error) { return c.Login(context.Background(), l) },
		Target:   &url.URL{Scheme: "http", Host: "orders.example"},
	})
	token, err := session.Token(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	resp, err := session.Send(t.Context(), token, true, func(*AccessToken, *url.URL, http.RoundTripper) (*http.Response, error) {
		return nil, errors.New("the token was sent")
	})
	if err == nil {
		_ = resp.Body.Close()
	}
	wantPlainHTTPRefused(t, err)
}
