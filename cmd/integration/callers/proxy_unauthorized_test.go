//go:build unix

package callers_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/client"
	"jeton/internal/testing/testkit"
)

func TestAServicesOwn401(t *testing.T) {
	t.Parallel()
	tellEach(t, testkit.Virtual, map[string]func(shop){
		"behind jeton guard, it is not repeated": func(s shop) {
			handler, calls := refusing()
			service, _ := s.guarded(handler, "")
			s.postOnce(service, calls, "admitted")
		},
		"behind the middleware, it is not repeated": func(s shop) {
			handler, calls := refusing()
			service, _ := s.withMiddleware(handler)
			s.postOnce(service, calls, "admitted")
		},
		"without a caller, it only causes a login": func(s shop) {
			handler, calls := refusing()
			service, url := s.withMiddleware(handler)
			s.put("/_jeton/service/"+service, `{"url":"`+url+`","mode":"observe","allow":{"web":{"accounts":["shop/web"],"paths":["/orders"]}}}`)
			s.postOnce(service, calls, "anonymous")
		},
		"the handler cannot speak for the guard": forgedMarks,
	})
}

// refusing returns a service that responds with 401, and tries to remove the guard's mark.
func refusing() (http.HandlerFunc, *atomic.Int32) {
	calls := new(atomic.Int32)
	return func(w http.ResponseWriter, _ *http.Request) {
		calls.Add(1)
		w.Header()["X-Jeton-Passed"] = nil
		w.WriteHeader(http.StatusUnauthorized)
	}, calls
}

// withMiddleware creates a service that is behind client.Guard.
func (s shop) withMiddleware(handler http.HandlerFunc) (name, url string) {
	server := testkit.Server(s.T, nil)
	name = s.record("http://"+server.Listener.Addr().String(), "")
	s.admin().Must("account", "create", name)
	jeton, err := client.New(client.Config{URL: s.url, Token: client.File(s.newToken(name, "guard")), Dialer: testkit.Machine(s.T)})
	s.must(err)
	guard, err := jeton.Guard(name, handler, client.GuardOptions{Clock: testkit.Machine(s.T).Clock})
	s.must(err)
	s.Cleanup(guard.Close)
	server.Config.Handler = guard
	server.Start()
	return name, server.URL
}

// postOnce sends one request through a proxy, and one through the Go transport.
func (s shop) postOnce(service string, calls *atomic.Int32, mark string) {
	node, logins := s.countLogins()
	jeton, err := client.New(client.Config{URL: node, Dialer: testkit.Machine(s.T)})
	s.must(err)
	login := client.Login{Account: "shop/web", Token: client.File(s.tokenFile), Service: service}
	token, err := jeton.Login(s.Context(), login)
	s.must(err)
	for url, transport := range map[string]http.RoundTripper{s.proxy(service, "--url", node): s.transport, token.ServiceURL: jeton.Transport(login, s.transport)} {
		r := s.callWith(transport, http.MethodPost, url, strings.NewReader("order")).want(http.StatusUnauthorized, "")
		if n, got := calls.Swap(0), r.header.Get("X-Jeton-Passed"); n != 1 || got != mark {
			s.Errorf("through %T, the service gets the request %d times, and the mark is %q", transport, n, got)
		}
	}
	// If the guard has not vouched for a token, that may be the reason for the 401.
	if n, want := logins.Load(), map[string]int32{"admitted": 3, "anonymous": 5}[mark]; n != want {
		s.Errorf("%d logins, want %d", n, want)
	}
}

func forgedMarks(s shop) {
	service, _ := s.withMiddleware(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Jeton-Undecided", "true")
		w.Header().Set("X-Jeton-Passed", "admitted")
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	jeton, err := client.New(client.Config{URL: s.url, Dialer: testkit.Machine(s.T)})
	s.must(err)
	token, err := jeton.Login(s.Context(), client.Login{Account: "shop/web", Token: client.File(s.tokenFile), Service: service})
	s.must(err)
	for bearer, status := range map[string]int{token.Value.Reveal(): http.StatusServiceUnavailable, "wrong": http.StatusUnauthorized} {
		h := s.get(token.ServiceURL, "Authorization", "Bearer "+bearer).want(status, "").header
		if h["X-Jeton-Undecided"] != nil || h["X-Jeton-Passed"] != nil {
			s.Errorf("the %d has %v", status, h)
		}
	}
}

// countLogins returns an address of the node, and the number of logins at it.
func (s shop) countLogins() (string, *atomic.Int32) {
	logins := new(atomic.Int32)
	return s.serve(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/oauth2/token" {
			logins.Add(1)
		}
		reply := s.call(r.Method, s.url+r.RequestURI, r.Body, "Content-Type", r.Header.Get("Content-Type"), "Authorization", r.Header.Get("Authorization"))
		w.WriteHeader(reply.status)
		fmt.Fprint(w, reply.body)
	}), logins
}
