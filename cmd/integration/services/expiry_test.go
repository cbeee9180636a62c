package services_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestTemporaryAccessEndsAndEveryViewSaysWhy(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.AuditOn}}).Nodes[0]
		admin := commandtest.Admin(t, n.URL())
		admin.Must("account", "create", "ops/repair")
		token := nodetest.Bearer(admin.Value("token", "create", "ops/repair/t"))
		calls := func(status int) {
			story.WantStatus(t, status, n.Do(http.MethodGet, "/_jeton/check/shop/orders/admin", "", token), "the call of ops/repair")
		}
		grant := func(expiry string) commandtest.Outcome {
			return admin.Do("service update shop/orders --rule", "incident: accounts=ops/* paths=/admin "+expiry)
		}
		const explain = "service explain shop/orders --account ops/repair --path /admin"
		admin.Must("service", "create", "shop/orders")
		calls(http.StatusForbidden)

		admin.Has(grant("expires=20s"), exit.OK, "the rule incident expires at")
		calls(http.StatusOK)
		admin.Succeeds(explain, "The rule [incident] admits this request until")
		admin.Succeeds("account show ops/repair", "EXPIRES")
		admin.Has(grant(""), exit.Failed, "the rule [incident] has an expiry, which cannot be removed")
		exported := admin.Value("export")

		time.Sleep(20 * time.Second)
		calls(http.StatusForbidden)
		admin.Exits(exit.Failed, explain, "The rule [incident] expired at")
		admin.Succeeds("service show shop/orders", "(expired)", "because the rule for the request has expired")
		admin.Succeeds("service callers shop/orders", "rule_expired")
		admin.Succeeds("audit --service shop/orders", "the rule incident, which expired at")
		admin.Has(admin.Apply(exported, "--check"), exit.OK, unchanged)
		suggested := admin.Succeeds("service suggest shop/orders", "had temporary access: ops/repair").Stdout
		admin.Has(admin.Apply(suggested, "--check"), exit.OK, unchanged)

		admin.Has(grant("expires=1h"), exit.OK, "is postponed", "widens access")
		calls(http.StatusOK)
		if shown := admin.Value("service", "show", "shop/orders"); strings.Contains(shown, "expired") {
			t.Errorf("after the postponement:\n%s", shown)
		}
		admin.Has(grant("expires=2020-01-01T00:00:00Z"), exit.OK, "ops/repair called this", "would be refused", "already expired")
		calls(http.StatusForbidden)
	})
}

func TestADeletedTemporaryRuleIsNotSuggestedAsAPermanentRule(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("ops/repair")
		w.Must("service", "create", "shop/orders", "--rule", "incident: accounts=ops/repair paths=/admin expires=4h")
		w.Calls("ops/repair", "GET /admin", http.StatusOK)
		w.Must("service", "update", "shop/orders", "--remove-rule", "incident")
		suggested := w.Succeeds("service suggest shop/orders", "was deleted since, by ops/repair").Stdout
		w.Has(w.Apply(suggested, "--check"), exit.OK, unchanged)
	})
}

func TestAnExpiryIsNeverReadAsSomethingElse(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		admin := commandtest.Admin(t, n.URL())
		const file = "services:\n  shop/orders:\n    allow:\n      incident:\n        accounts: [ops/*]\n        expires: %s\n"
		for _, value := range []string{`""`, `null`, `0`, `[]`, `"4h"`, `"2040-06-01"`, `"2040-06-01T12:00:00"`, `"0001-01-01T00:00:00Z"`, `"1970-01-01T00:00:00Z"`, `"9999-12-31T23:00:00-02:00"`} {
			story.WantStatus(t, http.StatusBadRequest, n.Do(http.MethodPut, orders, `{"allow":{"incident":{"accounts":["ops/*"],"expires":`+value+`}}}`), value)
			admin.Has(admin.Apply(fmt.Sprintf(file, value)), exit.Failed, "stdin:6", "expires must have a date, a time and a zone")
		}
		for _, value := range []string{"", "0", "-1", "6M", "never", "4h,5h", "4h expires=5h"} {
			admin.Has(admin.Do("service create shop/orders --rule", "incident: accounts=ops/* expires="+value), exit.Usage, "expires= ")
		}
		admin.Has(admin.Do("service create shop/orders --rule", "shop.web: accounts=shop/web"), exit.Failed, "the rule [shop.web] needs a different name")

		admin.Has(admin.Apply(fmt.Sprintf(file, "2040-06-01T14:00:00+02:00")), exit.OK, "2040-06-01T12:00:00Z")
		for _, same := range []string{"2040-06-01T14:00:00+02:00", "'2040-06-01T12:00:00.000Z'", "2040-06-01 12:00:00+00:00"} {
			admin.Has(admin.Apply(fmt.Sprintf(file, same), "--check"), exit.OK, unchanged)
		}
		admin.Has(admin.Apply(fmt.Sprintf(file, "2041-06-01T12:00:00Z"), "--dry-run"), exit.OK, "which widens access")
		truncated, _, _ := strings.Cut(file, "        expires")
		admin.Has(admin.Apply(truncated), exit.Failed, "cannot be removed")
	})
}
