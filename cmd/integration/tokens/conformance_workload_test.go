package tokens_test

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const clusterAudience = "https://jeton.example"

// jwtEndings cover the access tokens of the JWT too, whose parent is a trustCredential.
var jwtEndings = map[string]ending{
	"trust deleted":               onJWT(func(s *stage) { s.change(http.MethodDelete, s.trustPath(), "") }),
	"trust changed":               onJWT(func(s *stage) { s.trust("43", false) }),
	"key withdrawn":               onJWT(func(s *stage) { s.issuer() }),
	"issuer deleted":              onJWT(func(s *stage) { s.change(http.MethodDelete, "/_jeton/issuer/"+s.name+"?force=true", "") }),
	"account disabled":            onJWT(func(s *stage) { s.change(http.MethodPut, s.account(), `{"roles":["superuser"],"enabled":false}`) }),
	"account deleted":             onJWT(func(s *stage) { s.change(http.MethodDelete, s.account()+"?force=true", "") }),
	"imported, and trust deleted": onImportedJWT(func(s *stage) { s.change(http.MethodDelete, s.trustPath(), "") }),
	"imported, and issuer deleted": onImportedJWT(func(s *stage) {
		s.change(http.MethodDelete, "/_jeton/issuer/"+s.name+"?force=true", "")
	}),
	"audience changed": func(s *stage) (held, func()) {
		issuer := s.workload(false)
		return s.jwt(issuer, issuer.GitHub(clusterAudience)), func() { s.putIssuer(issuer, "https://other.example") }
	},
	"oauth.issuer changed": func(s *stage) (held, func()) {
		issuer := s.workload(false)
		s.change(http.MethodPut, "/_jeton/issuer/"+s.name, fmt.Sprintf(`{"url":%q,"jwks":%s}`, issuer.URL, issuer.JWKS()))
		h := s.jwt(issuer, issuer.GitHub(clusterAudience))
		h.derived = true // its access tokens stay valid
		return h, func() {
			s.change(http.MethodPut, "/_cluster/settings", `{"persistent":{"oauth.issuer":"https://other.example"}}`)
		}
	},
	"expired": func(s *stage) (held, func()) {
		issuer := s.workload(false)
		s.expires = time.Now().Add(2 * time.Second).Truncate(time.Second)
		h := s.jwt(issuer, issuer.GitHub(clusterAudience).With("exp", s.expires.Unix()))
		h.derived = true // its access tokens outlive it
		s.merelyExpires = true
		return h, func() { time.Sleep(time.Until(s.expires)) }
	},
	"dropped by a restore": func(s *stage) (held, func()) {
		backup := story.SavedBackup(s.t, s.node())
		issuer := s.workload(false)
		return s.jwt(issuer, issuer.GitHub(clusterAudience)), func() { s.change(http.MethodPost, story.RestorePath, backup, story.Confirmed) }
	},
}

// trustEndings leave the JWT valid, but not what was obtained with it before.
var trustEndings = map[string]ending{
	"recreated": onExchanged(func(s *stage, _ *testissuer.Issuer) {
		s.change(http.MethodDelete, s.trustPath(), "")
		s.trust("42", false)
	}),
	"key published again": onExchanged(func(s *stage, issuer *testissuer.Issuer) {
		s.issuer()
		s.putIssuer(issuer, clusterAudience)
	}),
	"deleted, and then restored": func(s *stage) (held, func()) {
		h := s.exchanged(s.workload(false))
		backup := story.SavedBackup(s.t, s.node())
		return h, func() {
			s.change(http.MethodDelete, s.trustPath(), "")
			s.change(http.MethodPost, story.RestorePath, backup, story.Confirmed)
		}
	},
}

func onJWT(end func(*stage)) ending {
	return func(s *stage) (held, func()) {
		issuer := s.workload(false)
		return s.jwt(issuer, issuer.GitHub(clusterAudience)), func() { end(s) }
	}
}

func onImportedJWT(end func(*stage)) ending {
	return func(s *stage) (held, func()) {
		h, endJWT := onJWT(end)(s)
		s.importCopy("/_security/service/ads/"+s.name, h.token)
		return h, endJWT
	}
}

func onExchanged(end func(*stage, *testissuer.Issuer)) ending {
	return func(s *stage) (held, func()) {
		issuer := s.workload(false)
		return s.exchanged(issuer), func() { end(s, issuer) }
	}
}

// workload creates an issuer, and an account that trusts it.
func (s *stage) workload(singleUse bool) *testissuer.Issuer {
	s.change(http.MethodPut, "/_cluster/settings", `{"persistent":{"oauth.issuer":"`+clusterAudience+`"}}`)
	s.change(http.MethodPut, s.account(), `{"roles":["superuser"]}`)
	issuer := s.issuer()
	s.trust("42", singleUse)
	return issuer
}

// issuer stores the issuer with a new key, and no other.
func (s *stage) issuer() *testissuer.Issuer {
	issuer := testissuer.Offline("https://"+s.name+".example", "ES256")
	s.putIssuer(issuer, clusterAudience)
	return issuer
}

func (s *stage) putIssuer(issuer *testissuer.Issuer, audience string) {
	s.change(http.MethodPut, "/_jeton/issuer/"+s.name, fmt.Sprintf(`{"url":%q,"audience":%q,"jwks":%s}`, issuer.URL, audience, issuer.JWKS()))
}

func (s *stage) trustPath() string { return s.account() + "/credential/trust/t" }

func (s *stage) trust(repository string, singleUse bool) {
	s.change(http.MethodPut, s.trustPath(), fmt.Sprintf(`{"issuer":%q,"claims":{"repository_id":%q},"single_use":%t}`, s.name, repository, singleUse))
}

func (s *stage) jwt(issuer *testissuer.Issuer, claims testissuer.Claims) held {
	return held{user: "apps/" + s.name, token: issuer.Sign(claims), isJWT: true}
}

func (s *stage) exchanged(issuer *testissuer.Issuer) held {
	created := s.node().Do(http.MethodPost, "/oauth2/token", clientAssertion(issuer.Sign(issuer.GitHub(clusterAudience))), asForm, nodetest.Header("Authorization", ""))
	return held{user: "apps/" + s.name, token: story.PairOf(s.t, created).Access, derived: true}
}

func clientAssertion(jwt string) string {
	return "grant_type=client_credentials&client_assertion_type=urn:ietf:params:oauth:client-assertion-type:jwt-bearer&client_assertion=" + jwt
}

func TestOfConcurrentExchangesOfASingleUseJWTAtAllNodesOneSucceeds(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		testkit.Long(t)
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.TokenServiceOn}})
		story.Leased(t, c)
		issuer := (&stage{t: t, c: c, name: "once"}).workload(true)
		for range 5 {
			jwt := issuer.Sign(issuer.GitHub(clusterAudience))
			forms := []string{clientAssertion(jwt), clientAssertion(testissuer.Twin(jwt))}
			statuses := make([]int, len(forms)*len(c.Nodes))
			var wg sync.WaitGroup
			for i := range statuses {
				wg.Go(func() {
					statuses[i] = c.Nodes[i/2].Do(http.MethodPost, "/oauth2/token", forms[i%2], asForm, nodetest.Header("Authorization", "")).Status
				})
			}
			wg.Wait()
			if slices.Sort(statuses); !slices.Equal(statuses, []int{200, 401, 401, 401, 401, 401}) {
				t.Errorf("statuses %v", statuses)
			}
		}
	})
}
