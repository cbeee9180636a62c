package client

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
)

func TestOnlyJetonLetsARequestPass(t *testing.T) {
	for name, node := range map[string]string{
		"down":           down(),
		"no leader":      serve(t, respond(503, noLeader)).url,
		"another server": serve(t, respond(200, "welcome")).url,
		"a redirect":     serve(t, http.RedirectHandler("/login", http.StatusFound).ServeHTTP).url,
	} {
		w := httptest.NewRecorder()
		connect(t, node).Protect(respond(200, ""), "role=a").ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
		if w.Code != http.StatusServiceUnavailable {
			t.Errorf("%s: %d", name, w.Code)
		}
	}
}

func TestJetonLearnsNeitherTheQueryNorTheServicesOwnToken(t *testing.T) {
	node := serve(t, func(w http.ResponseWriter, r *http.Request) {
		got := fmt.Sprint(r.URL, r.Header["Authorization"], r.Header["X-Forwarded-Uri"], r.Header["X-Forwarded-For"], r.Header["Cookie"])
		if want := "/_jeton/auth?account=apps%2F%2A&role=c%2B%2B&role=r%26d [] [/a] [192.0.2.1] []"; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		w.WriteHeader(http.StatusUnauthorized)
	})
	req, w := httptest.NewRequest("POST", "/a?key=secret", nil), httptest.NewRecorder()
	req.Header.Set("Cookie", "a=b")
	req.Header.Set("X-Forwarded-For", "forged")
	connect(t, "http://"+frozen(t), node.url).Protect(nil, "account=apps/*&role=c++", "role=r%26d").ServeHTTP(w, req)
	if w.Code != http.StatusUnauthorized {
		t.Error(w.Code)
	}
}

func TestAMalformedRequirementPanicsAtStart(t *testing.T) {
	for _, requirements := range [][]string{
		nil, {""}, {"users=true"}, {"apps/ci"}, {"account=ci"}, {"role="}, {"role=a,"}, {"role=100%"}, {"privilege=read"},
		{"role=a", "users=yes"}, {"role=a", "roles=b"}, {"role=a", "audience=urn:a", "audience=urn:b"},
	} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%q is accepted", requirements)
				}
			}()
			connect(t, "https://node0.example").Protect(nil, requirements...)
		}()
	}
}

func TestTheServicesOwnLoginLetsNoCallerPass(t *testing.T) {
	node := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "Bearer own" {
			w.Header().Set("Remote-User", "apps/service")
		}
		_, _ = io.WriteString(w, `{"access_token":"own","expires_in":60}`)
	})
	c, err := New(Config{URL: node.url, Transport: connect(t, node.url).Transport(Login{Account: "apps/service", Token: Static("secret")}, nil)})
	if err != nil {
		t.Fatal(err)
	}
	for _, credential := range [][]string{nil, {"Bearer wrong"}} {
		req, w := httptest.NewRequest("GET", "/", nil), httptest.NewRecorder()
		req.Header["Authorization"] = credential
		if c.Protect(respond(200, ""), "account=apps/*").ServeHTTP(w, req); w.Code != http.StatusServiceUnavailable {
			t.Errorf("%q: %d", credential, w.Code)
		}
	}
}

func TestACallerCannotHideItsIdentityFromAServiceBehindAProxy(t *testing.T) {
	node := serve(t, func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Remote-User", "apps/ci") })
	service, err := url.Parse(serve(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.Header["Remote-User"], r.Header["Remote_user"], r.Header["X-Jeton-Trust"], r.Header["X-Hop"], r.Header["Upgrade"])
	}).url)
	if err != nil {
		t.Fatal(err)
	}
	req, w := httptest.NewRequest("GET", "/", nil), httptest.NewRecorder()
	req.Header = http.Header{
		"Connection": {"upgrade, remote-user", "X-Hop"}, "Upgrade": {"websocket"}, "X-Hop": {"1"},
		"Remote-User": {"forged"}, "Remote_user": {"forged"}, "X-Jeton-Trust": {"forged"},
	}
	connect(t, node.url).Protect(httputil.NewSingleHostReverseProxy(service), "role=a").ServeHTTP(w, req)
	if got := w.Body.String(); got != "[apps/ci] [] [] [] [websocket]" {
		t.Error(got)
	}
}

func TestATokenCanBeInXAPIKey(t *testing.T) {
	node := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer valid" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		w.Header().Set("Remote-User", "apps/ci")
	})
	handler := connect(t, node.url).Protect(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprint(w, r.Header["Authorization"], r.Header["X-Api-Key"])
	}), "account=apps/*")
	for _, c := range []struct{ authorization, key, want string }{
		{"", "valid", "[] []"},
		{"", "wrong", "Unauthorized\n"},
		{"Bearer valid", "the handler's own", "[] [the handler's own]"},
		{"Bearer wrong", "valid", "Unauthorized\n"},
	} {
		req, w := httptest.NewRequest("GET", "/", nil), httptest.NewRecorder()
		req.Header = http.Header{"Authorization": {c.authorization}, "X-Api-Key": {c.key}}
		if handler.ServeHTTP(w, req); w.Body.String() != c.want {
			t.Errorf("%+v: %q", c, w.Body)
		}
	}
}
