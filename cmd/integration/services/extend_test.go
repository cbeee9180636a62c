package services_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

const extend = "service extend shop/orders incident --expires "

// withIncident returns the operator of a service whose rule incident expires in a minute.
func withIncident(t *testing.T) commandtest.Operator {
	o := commandtest.NewOperator(t).WithAccounts("ops/repair", "shop/web")
	o.Must("service", "create", "shop/orders", "--outage", "1h", "--public", "/healthz",
		"--rule", "web: accounts=shop/web", "--rule", "incident: accounts=ops/repair methods=GET paths=/admin expires=1m")
	return o
}

func TestExtendingARuleChangesOnlyItsExpiry(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := withIncident(t)
		story.Holder(t, o.Node, "kim", shopTeam)
		kim := o.As("kim", "a-long-password")
		kim.Must(strings.Fields(extend + "2040-01-01T00:00:00Z")...)
		before := o.Must("export")
		for range 2 {
			result := kim.Succeeds(extend+"2041-01-01T02:00+0200 -o json", `"result": "updated"`, "expires at 2041-01-01T00:00:00Z")
			if after := o.Must("export"); after != strings.Replace(before, "2040-", "2041-", 1) || strings.Contains(result.Stderr, "shortens") {
				t.Errorf("%s\nthe configuration was\n%s\nand is\n%s", result.Stderr, before, after)
			}
		}

		kim.Succeeds(extend+"5s", "warning: this shortens the rule incident, whose expiry was 2041-01-01T00:00:00Z")
		o.Calls("ops/repair", "GET /admin", http.StatusOK)
		time.Sleep(5 * time.Second)
		o.Calls("ops/repair", "GET /admin", http.StatusForbidden)
		kim.Succeeds(extend+"2w", "warning: the rule incident had expired", "shop/orders was updated")
		o.Calls("ops/repair", "GET /admin", http.StatusOK)
		o.Calls("ops/repair", "GET /orders", http.StatusForbidden)
		kim.Succeeds(extend+"now", "shortens", "admits nothing")
	})
}

func TestOnlyATemporaryRuleCanBeExtended(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := withIncident(t)
		before := o.Must("export")
		o.Exits(exit.Failed, "service extend shop/orders web --expires 4h", "the rule web is permanent")
		o.Exits(exit.Failed, "service extend shop/orders other --expires 4h", "rule other does not exist", "jeton service rules shop/orders")
		o.Exits(exit.Failed, "service extend shop/other incident --expires 4h", "service shop/other does not exist")
		o.Exits(exit.Usage, "service extend shop/orders incident", "--expires")
		o.Exits(exit.Usage, "service extend shop/orders --expires 4h", "one of its rules")
		o.Exits(exit.Usage, extend+"2040-06-01 14:00", "in quotes")
		for _, value := range []string{"0", "-1", "6M", "never", "1969-01-01"} {
			o.Exits(exit.Usage, extend+value, "for --expires")
		}
		if after := o.Must("export"); after != before {
			t.Errorf("the configuration has changed to\n%s", after)
		}
	})
}

func TestExtendingARuleKeepsAConcurrentChange(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := withIncident(t)
		// overtaken returns a terminal whose first reads of the service are each followed by another operator's change.
		overtaken := func(reads int32, flags func(read int32) string) commandtest.Terminal {
			var count atomic.Int32
			return o.Through(o.Node.URL(), testkit.Transport(t), func(r *http.Response, body string) string {
				if r.Request.URL.Path == "/_jeton/config" && count.Add(1) <= reads {
					o.Succeeds("service update shop/orders " + flags(count.Load()))
				}
				return body
			})
		}
		describe := func(read int32) string { return fmt.Sprint("--description change-", read) }

		overtaken(1, describe).Succeeds(extend + "2040-01-01T00:00:00Z")
		o.Succeeds("service show shop/orders", "change-1", "2040-01-01T00:00:00Z")
		overtaken(100, func(read int32) string { return describe(read + 1) }).Exits(exit.Failed, extend+"4h", "jeton: other clients", "changed nothing")
		overtaken(1, func(int32) string { return "--remove-rule incident" }).Exits(exit.Failed, extend+"4h", "rule incident does not exist")
		o.Calls("ops/repair", "GET /admin", http.StatusForbidden)
	})
}

func TestTheNextApplyUndoesAnExtension(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := withIncident(t)
		file := o.Must("export")
		o.Succeeds(extend + "2w")
		o.Has(o.Apply(file), exit.OK)
		if after := o.Must("export"); after != file {
			t.Errorf("apply has left\n%s", after)
		}
		o.Has(o.Apply("services: {shop/orders: {allow: {web: {accounts: [shop/web]}}}}"), exit.OK)
		o.Exits(exit.Failed, extend+"2w", "rule incident does not exist")
	})
}
