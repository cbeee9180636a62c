package console_test

import (
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// openGuard opens the session of a guard that never asks for a lease.
func (s shop) openGuard(service, token, name string) {
	s.t.Helper()
	if a := s.Do("POST", "/_jeton/service/"+service+"/_lease", `{"floor":0,"name":"`+name+`"}`, nodetest.Bearer(token)); a.Status != 200 {
		s.t.Fatal(a.Status, a.Body)
	}
}

func TestATeamSeesOnlyTheGuardsOfItsServices(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		mustPut(t, s.Node, "/_jeton/service/billing/report", `{}`)
		mustPut(t, s.Node, "/_security/service/shop/orders", `{"roles":[]}`)
		own := newToken(t, s.Node, "shop/orders", "t", "")
		for _, page := range []string{"", ordersPage} {
			if _, text := s.ann.open(page); strings.Contains(text, "Guards <strong>") || strings.Contains(text, `id="guards"`) {
				t.Errorf("the page %q lists guards before there are any", page)
			}
		}
		s.openGuard("shop/orders", own, `<b>web\u202e`)
		s.openGuard("shop/orders", own, own)
		s.openGuard("billing/report", s.report, "of-billing")

		s.ann.expect(200, "Guards <strong>3</strong>")(s.ann.open(""))
		s.kim.expect(200, "Guards <strong>2</strong>")(s.kim.open(""))
		status, page := s.ann.open(ordersPage)
		for _, part := range []string{`&lt;b&gt;web\u202e`, "[redacted]", ">node0<", ">127.0.0.1<", `"state warn">none`} {
			s.ann.expect(200, part)(status, page)
		}
		if strings.Contains(page, "of-billing") || strings.Contains(page, own) {
			t.Errorf("the page has another service's guard, or a token:\n%s", page)
		}
	})
}
