package tokens_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// withoutFilters returns the URL of a proxy that drops the parameters that narrow a list.
func withoutFilters(t *testing.T, n *nodetest.Node) string {
	forward := testkit.ReverseProxy(t, n.URL())
	return testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		for _, name := range []string{"match", "expires_within", "or_at_risk", "service"} {
			query.Del(name)
		}
		r.URL.RawQuery = query.Encode()
		forward.ServeHTTP(w, r)
	})).URL
}

func TestCommandsPrintTheSameWhetherOrNotTheNodeFilters(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web", "shop/web-2", "shop-2/web", "bank/api")
		admin.Succeeds("jeton service create shop/orders")
		admin.Succeeds("jeton service create bank/api")
		admin.Succeeds("jeton token create shop/web/t2 --expires 3d")
		admin.Succeeds("jeton token create elastic/kibana/t --expires 60d")
		admin.Succeeds("jeton token rotate shop/web/t")
		story.Must(t, admin.Node, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(admin.Tokens["shop/web"]))
		time.Sleep(2 * time.Minute) // until the use is recorded
		testkit.WantIn(t, admin.Succeeds("jeton token list shop --expiring 2d").Stderr, "previous secret", "shop/web/t")

		lines := []string{"token show shop/web/t", "token show shop/web/t*", "token show shop/none/t", "service show shop/orders", "service list shop/orders"}
		for _, selection := range []string{"", "shop", "shop/", "/", "sho", "sh**", "*/web", "shop/we?", `sho\p`, "shop/web", "shop/web*", "shop/web/t", "shop/web/t*", "shop/web/t/x", "*2", "elastic", "shop/none"} {
			for _, flags := range []string{"", "--expiring 2d", "--expiring 30d --created-by elastic", "--created-by elastik", "--unused 1h --expiring 30d"} {
				lines = append(lines, "token list "+selection+" "+flags)
			}
		}
		unfiltered := admin.With("JETON_URL=" + withoutFilters(t, admin.Node))
		for _, line := range lines {
			if got, want := admin.Jeton(strings.Fields(line)...), unfiltered.Jeton(strings.Fields(line)...); got != want {
				t.Errorf("jeton %s:\n%+v\nwant\n%+v", line, got, want)
			}
		}
	})
}

func TestNoFilterShowsATeamTheRecordsOfAnother(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web", "bank/api")
		admin.Succeeds("jeton service create bank/api")
		team := story.Holder(t, admin.Node, "shop", `{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":[]}}}}`)
		for _, path := range []string{"_credentials?", "_credentials?created_by=elastic&", "shop/web/credential?"} {
			for match, count := range map[string]int{"*": 1, "*/t": 1, "bank": 0, "bank/api": 0, "bank/api/t": 0} {
				list := story.Must(t, admin.Node, http.MethodGet, "/_security/service/"+path+"match="+match, "", team)
				testkit.WantIn(t, list.Body, fmt.Sprintf(`"count":%d,`, count))
			}
		}
		story.WantStatus(t, http.StatusForbidden, admin.Node.Do(http.MethodGet, "/_jeton/calls?service=bank/api", "", team), "the calls of another team")
		for _, line := range []string{"jeton account list bank/api", "jeton service list bank/api", "jeton service list shop/none"} {
			testkit.WantIn(t, admin.As("shop", "a-long-password").Succeeds(line).Stderr, "nothing that you may see matches")
		}
	})
}
