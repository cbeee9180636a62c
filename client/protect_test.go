package client

import (
	"fmt"
	"net/http"
	"net/http/httptest"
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
