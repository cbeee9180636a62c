package guards_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// callFrom calls through a load balancer that states each of the addresses.
func (g guardPorts) callFrom(token string, addresses ...string) {
	g.t.Helper()
	for _, address := range addresses {
		if status, body := g.dial().ask(g.t, "GET /", token, "X-Forwarded-For: "+address+"\n"); status != http.StatusOK {
			g.t.Fatalf("%d %s", status, body)
		}
	}
}

func TestAfterALeakTheAuditLogSaysWhereTheTokenWasUsed(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const search = "audit --token-name shop/web/a"
		s := newShop(t, story.AuditOn, story.TokenServiceOn)
		balanced, direct := s.guard("--trusted-proxies", "127.0.0.0/8"), s.guard()
		time.Sleep(time.Second) // the guards get their leases

		balanced.callFrom(s.web, "10.0.0.7", "10.0.0.7", "203.0.113.9")
		s.admin().Succeeds(search, "10.0.0.7, 203.0.113.9 (claimed by guards)", "2 requests")

		direct.callFrom(s.web, "192.0.2.66", "192.0.2.66")
		s.admin().Succeeds(search, "by the rule web; from 127.0.0.1\n")

		access := story.PairOf(t, story.Form(t, s.node, "/oauth2/token", story.As("shop/web", s.web), "grant_type", "client_credentials")).Access
		balanced.callFrom(access, "2001:db8::1", "2001:db8::1", "2001:db8::2", "2001:db8::3", "2001:db8::4", "2001:db8::5")
		s.admin().Must("token", "revoke", "shop/web", "a")
		s.admin().Succeeds(search, "2001:db8::4 and others (claimed by guards)", "2001:db8::4, more addresses than were recorded")
		s.admin().Succeeds(search+" -o json", `"guard_addresses"`, `"203.0.113.9"`, `"overflow": true`)
		s.admin().Succeeds(search+" -o csv", "claimed_addresses,addresses_overflow", "\"10.0.0.7\n203.0.113.9\",false,false", `2001:db8::4",true,false`)

		session := story.PairOf(t, story.Must(t, s.node, http.MethodPost, story.OAuth, story.PasswordGrant("elastic", nodetest.Password))).Access
		page := story.Must(t, s.node, http.MethodGet, "/_console/audit?about=shop/web&name=a&show=all", "", nodetest.Header("Cookie", "jeton_session="+session)).Body
		if !strings.Contains(page, "10.0.0.7<br>203.0.113.9") || !strings.Contains(page, "and others, claimed by guards") || strings.Contains(page, "192.0.2.66") {
			t.Errorf("the console shows %s", page)
		}
	})
}

func TestTheMiddlewareReportsRemoteAddrExceptInAnOutage(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		a := startAudited(t, 1, outlastsAnHour)
		token := accountToken(t, a.c, "shop/web", "leaked")
		for _, remoteAddr := range []string{"198.51.100.1", "203.0.113.9", "@"} {
			r := httptest.NewRequest(http.MethodGet, "/", nil)
			r.RemoteAddr = remoteAddr
			r.Header.Set("Authorization", "Bearer "+token)
			a.ServeHTTP(httptest.NewRecorder(), r)
		}
		finds := func(texts ...string) {
			t.Helper()
			if body := story.Must(t, a.c.Leader(), http.MethodGet, "/_jeton/audit?service="+guardedName, "").Body; !story.LineWith(body, texts...) {
				t.Errorf("want %q in %s", texts, body)
			}
		}
		finds(`"claimed_address":"198.51.100.1"`, "; from 203.0.113.9, unknown addresses")

		a.cut.Store(allNodes)
		a.awaitOutage()
		a.call()
		a.cut.Store(0)
		a.await("a lease", func(s client.GuardStatus) bool { return s.Lease })
		finds(`"complete":false`, "access logs; addresses unknown", `"guard_addresses":{"unknown":true}`)
	})
}
