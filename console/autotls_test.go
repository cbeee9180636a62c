package console_test

import (
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAnAdministratorSetsAutomaticTLSAndATeamKeepsIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		save := func(p *person, changed ...string) (int, string) {
			return p.send("change-service", with(p.editForm(), changed...)...)
		}
		s.ann.expect(400, "begins with https")(save(s.ann, "tls=auto"))
		s.ann.expect(200, "--listen 0.0.0.0:443 --tls auto")(save(s.ann, "tls=auto", "url=https://orders.example"))
		s.ann.expect(200, "--listen 0.0.0.0:8443 --tls auto")(save(s.ann, "url=https://orders.example:8443/v1"))
		for _, part := range []string{"<dt>TLS</dt><dd>auto", `<select name="tls" disabled>`, "jeton service cert shop/orders &gt; root.crt"} {
			s.kim.expect(200, part)(s.kim.open(ordersPage))
		}

		s.kim.expect(200, "was saved.")(save(s.kim, "description=Takes orders"))
		s.kim.expect(403, "[tls]")(save(s.kim, "tls="))
		s.stores(`"tls":"auto"`, "Takes orders")

		status, page := save(s.ann, "tls=")
		s.ann.expect(200, "without [tls]")(status, page)
		if _, page = s.ann.open(ordersPage); strings.Contains(page, "<dt>TLS") || !strings.Contains(page, "--listen 8000 --upstream") {
			t.Errorf("the page still has automatic TLS:\n%s", page)
		}
	})
}

func TestTheFleetPageNamesAGuardsProblemWithTLS(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"url":"https://orders.example","tls":"auto"}`)
		mustPut(t, s.Node, "/_security/service/shop/orders", `{"roles":[]}`)
		s.openGuard("shop/orders", newToken(t, s.Node, "shop/orders", "t", ""), "plain")
		s.kim.expect(200, ">lacks --tls auto<")(s.kim.open("fleet"))

		mustPut(t, s.Node, "/_jeton/service/shop/web", `{}`) // a certificate needs a url
		s.Do("POST", "/_jeton/service/shop/web/_lease", `{"floor":0,"name":"waiting","tls":{}}`, nodetest.Bearer(s.web))
		s.kim.expect(200, ">gets no certificate<")(s.kim.open("fleet"))
	})
}

func TestTheConsoleAsksBeforeItDropsAHostFromTheCertificates(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"url":"https://orders.example","tls":"auto","tls_hosts":["a.example","b.example"]}`)
		save := func(p *person, changed ...string) (int, string) {
			return p.send("change-service", with(p.editForm(), changed...)...)
		}
		s.kim.expect(200, `value="a.example" disabled`)(s.kim.open(ordersPage))
		s.kim.expect(200, "was saved.")(save(s.kim, "description=Takes orders"))
		s.kim.expect(403, "[tls_hosts]")(save(s.kim, "tls_hosts=c.example"))
		s.ann.expect(200, "no longer name [b.example]")(save(s.ann, "tls_hosts=a.example"))
		s.stores(`"tls_hosts":["a.example","b.example"]`)
		s.ann.expect(200, "was saved.")(save(s.ann, "tls_hosts=a.example", "sure=yes"))
		s.stores(`"tls_hosts":["a.example"]`)
	})
}
