package console_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestARevocationWarnsAboutAGuardThatHasVanished(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"outage":"1h","allow":{"web":{"accounts":["shop/web"]}}}`)
		mustPut(t, s.Node, "/_security/service/shop/orders", `{"roles":[]}`)
		own := nodetest.Bearer(newToken(t, s.Node, "shop/orders", "t", ""))
		s.kim.expect(200, "outage time 1h")(s.kim.open("services"))
		if _, page := s.kim.open(""); strings.Contains(page, "may admit revoked callers") {
			t.Errorf("without a guard, the overview is\n%s", page)
		}

		// This guard takes a lease, and leaves without giving up its callers.
		session := s.Do("POST", orders+"/_lease", `{"level":5,"floor":0}`, own).JSON(t)["session"]
		renew := func(end bool) nodetest.Answer {
			return s.Do("POST", orders+"/_lease", fmt.Sprintf(`{"session":%q,"floor":0,"end":%t,"leaving":%[2]t}`, session, end), own)
		}
		testkit.Eventually(t, "the guard has outage time", func() bool { return renew(false).JSON(t)["outage"] != nil })
		connected := regexp.MustCompile(`"id":"(\w+)"`).FindStringSubmatch(s.Do("GET", "/_jeton/fleet", "").Body)[1]
		s.kim.expect(409, "so it is not lost")(s.kim.confirm("forget-in-fleet", "id="+connected))
		renew(true)

		s.kim.expect(200, "Warning: a node or a guard of shop/orders is unreachable")(s.kim.confirm("revoke-tokens", "token=shop/web/t"))
		mustPut(t, s.Node, orders, `{"outage":"1h","allow":{"web":{"accounts":["shop/web"],"methods":["GET"]}}}`)
		// These forms find nothing left to revoke.
		const warning = "a guard of shop/orders is unreachable"
		s.kim.expect(404, warning)(s.kim.send("delete-rule-of-service", "service=shop/orders", "rule=gone"))
		s.kim.expect(409, warning)(s.kim.send("change-service", "service=shop/orders", "shown=earlier"))
		s.kim.expect(404, warning)(s.kim.send("delete-trust", "account=shop/web", "trust=gone"))
		s.kim.expect(200, warning)(s.kim.send("change-account", "account=shop/web", "roles=shop-read"))
		if _, page := s.kim.send("delete-service", "service=shop/other"); strings.Contains(page, "Warning:") {
			t.Errorf("another service's form warns:\n%s", page)
		}
		s.kim.expect(200, "A lost guard may admit revoked callers")(s.kim.open(ordersPage))
		s.kim.expect(200, "about the guard of shop/orders")(s.kim.open(""))
		s.kim.reads("", "Needs attention Critical", "about the guard of shop/orders")

		_, page := s.kim.open("fleet?show=lost")
		button := regexp.MustCompile(`name="id" value="(\w+)"`).FindStringSubmatch(page)
		if button == nil {
			t.Fatalf("the page does not offer to forget the guard:\n%s", page)
		}
		s.kim.expect(200, "looks the same")(s.kim.send("forget-in-fleet", "id="+button[1]))
		s.kim.expect(200, "the guarantee now rests on this statement")(s.kim.confirm("forget-in-fleet", "id="+button[1]))
		s.kim.expect(200, "by kim")(s.kim.open("fleet"))
		if _, page := s.kim.send("delete-trust", "account=shop/web", "trust=gone"); strings.Contains(page, warning) {
			t.Errorf("a form still warns:\n%s", page)
		}
	})
}
