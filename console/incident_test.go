package console_test

import (
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestAServiceNeedsAttentionUntilSomethingAsksAboutIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"allow":{"web":{"accounts":["shop/web"]}}}`)
		shows := func(badge string) {
			t.Helper()
			for _, page := range []string{"services", ordersPage} {
				s.kim.expect(200, badge+"</span>")(s.kim.open(page))
			}
		}
		shows(`"badge warning">no request seen`)
		s.kim.expect(200, "shop/orders has seen no request")(s.kim.open(""))
		s.call(s.web, "GET", "/orders", 200)
		shows(`"badge ">called lately`)

		s.call(s.report, "GET", "/orders", 403)
		s.call("unknown", "GET", "/orders", 401)
		status, page := s.kim.open(ordersPage + "&show=no_rule")
		for _, text := range []string{"Allowed in the last hour <strong>1<", "Refused in the last hour <strong>2<", ">The credential is wrong, or was deleted<", `aria-current="true">No rule of the service admits the request<`} {
			s.kim.expect(200, text)(status, page)
		}
		if strings.Contains(page, "/_console/audit") {
			t.Error("a team is offered the audit log")
		}
	})
}
