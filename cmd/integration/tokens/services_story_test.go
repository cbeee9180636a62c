package tokens_test

import (
	"crypto/tls"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const servicesPath = "/_jeton/service/"

// HTTP/2 has its own parser.
func TestACheckReadsTheTargetAsItWasSentOverEveryProtocol(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.http.ssl.enabled=true"}})
		c.Trust(c.CACert())
		n := c.Nodes[0]
		story.RestoreServices(t, n, map[string]string{"shop/open": `{"public":["/"]}`})
		story.Must(t, n, http.MethodPut, servicesPath+"shop/orders", `{"public":["/docs"],"forward_keys":true}`)
		roots := testkit.CertPool(c.CACert())
		for _, major := range []int{1, 2} {
			transport := testkit.TLSTransport(t, &tls.Config{RootCAs: roots})
			transport.ForceAttemptHTTP2 = major == 2
			for range 5 {
				for target, public := range map[string]bool{
					"shop/orders/docs": true, "shop/orders/docs/caf%C3%A9?a=..": true, "shop/orders": false, "shop/orders/admin": false,
					"shop/orders/../open/": false, "shop/orders/%2e%2e/open/": false, "shop/orders/docs%2Fa": false, "shop/%6Fpen/": false, "shop/orders//docs": false,
				} {
					r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, n.URL()+"/_jeton/check/"+target, nil)
					r.Header = http.Header{"X-Api-Key": {"an-old-key"}, "X-Forwarded-Uri": {"/docs"}, "X-Jeton-Require": {"service=shop/open"}}
					res, err := transport.RoundTrip(r)
					if err != nil {
						t.Fatal(err)
					}
					_ = res.Body.Close()
					passed := res.StatusCode == http.StatusOK && res.Header.Get("X-Api-Key") == "an-old-key" && res.Header["Remote-User"] != nil
					refused := res.StatusCode == http.StatusUnauthorized && res.Header["X-Api-Key"] == nil
					if res.ProtoMajor != major || passed != public || refused == public {
						t.Errorf("%s over %s: %s %v", target, res.Proto, res.Status, res.Header)
					}
				}
			}
		}
	})
}

func TestTheAuditLogNamesTheServiceAndTheRule(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.AuditOn}})
		n := c.Nodes[0]
		token := (&stage{t: t, c: c, name: "web"}).serviceToken("").authorization()
		story.Must(t, n, http.MethodPut, servicesPath+"shop/orders", `{"mode":"observe","allow":{"web":{"accounts":["apps/web"],"paths":["/cart"]}}}`)
		const check, service, observed = "/_jeton/check/shop/orders", `"gateway.service":"shop/orders"`, `"gateway.mode":"observe"`
		story.Must(t, n, http.MethodGet, check+"/cart?password=hunter2", "", token)
		story.Must(t, n, http.MethodGet, check+"/admin", "", token)
		story.Must(t, n, http.MethodGet, check+"/cart", "", nodetest.Bearer("a-key-of-the-old-system"))

		story.InAudit(c, t, n, "put_service", "web: accounts=apps/web paths=/cart")
		story.InAudit(c, t, n, "access_granted", service, `"gateway.rule":"web"`, `"gateway.claimed.path":"/cart"`, `"url.path":"/_jeton/check"`)
		story.InAudit(c, t, n, "access_denied", service, observed, `"gateway.claimed.path":"/admin"`)
		story.InAudit(c, t, n, "authentication_failed", service, observed)
		if log := story.ReadAudit(t, n); strings.Contains(log, "hunter2") || strings.Contains(log, "old-system") {
			t.Error("the audit log has a secret")
		}
	})
}

func TestARestoreGivesNoAccessBackToAService(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		put := func(name, settings string) { story.Must(t, n, http.MethodPut, servicesPath+"shop/"+name, settings) }
		expectPublic := func(want string) {
			t.Helper()
			var public []string
			for _, name := range []string{"changed", "deleted", "later"} {
				if n.Do(http.MethodGet, "/_jeton/check/shop/"+name+"/docs", "", anonymously).Status == http.StatusOK {
					public = append(public, name)
				}
			}
			if got := strings.Join(public, " "); got != want {
				t.Errorf("public are %q, want %q", got, want)
			}
		}
		const public, withURL = `{"public":["/docs"]}`, `{"public":["/docs"],"url":"https://orders.example"}`
		withoutServices := story.SavedBackup(t, n)
		put("changed", public)
		put("deleted", withURL)
		backup := story.SavedBackup(t, n)
		put("changed", `{}`)
		story.Must(t, n, http.MethodDelete, servicesPath+"shop/deleted", "")
		put("later", withURL)

		story.Must(t, n, http.MethodPost, story.RestorePath, backup, story.Confirmed)
		expectPublic("")
		put("later", withURL)
		story.Must(t, n, http.MethodPost, story.RestorePath, withoutServices, story.Confirmed)
		expectPublic("")
		put("later", withURL)
		story.Must(t, n, http.MethodPost, story.RestorePath+"?bring_back", backup, story.Confirmed)
		expectPublic("changed deleted")
		story.WantStatus(t, http.StatusBadRequest, n.Do(http.MethodPut, servicesPath+"shop/later", withURL), "the URL of a restored service")
	})
}
