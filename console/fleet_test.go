package console_test

import (
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestTheFleetHasOneRowForEachProcessWithTheLostFirst(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		report := func(account, token, host, services string) {
			t.Helper()
			body := `{"instance":"the-instance-of-` + host + `","name":"` + host + `","services":` + services + `}`
			if a := s.Do("POST", "/_jeton/fleet/proxy/"+account, body, nodetest.Bearer(token)); a.Status != 200 {
				t.Fatal(a.Status, a.Body)
			}
		}
		report("shop/web", s.web, "vanished", `{"shop/orders":""}`)
		time.Sleep(3 * time.Minute)
		report("billing/report", s.report, "running", `{"shop/cart":"","shop/orders":"not_admitted","shop/stock":""}`)

		_, page := s.ann.open("fleet")
		rows := strings.Split(page, `<th scope="row">`)[1:]
		if len(rows) != 2 || !strings.Contains(rows[0], "vanished") {
			t.Fatalf("the rows are %q", rows)
		}
		for _, part := range []string{"shop/cart", "shop/orders", "shop/stock", "state warn", "not admitted"} {
			if !strings.Contains(rows[1], part) {
				t.Errorf("the proxy's row lacks %q: %s", part, rows[1])
			}
		}
	})
}
