package services_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

const shopTeam = `{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":[]}}}}`

func TestAReviewListsEverybodyWhoMayCall(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t).WithAccounts("shop/web")
		o.Must("service", "create", "shop/orders", "--public", "/healthz", "--rule", "web: accounts=shop/web",
			"--rule", "reports: accounts=billing/* methods=GET paths=/orders", "--rule", "incident-42: people=shop-oncall paths=/admin expires=1m")
		story.Must(t, o.Node, "PUT", "/_jeton/service/bank/ledger", `{"mode":"observe","cors_preflight":true,"allow":{"sum":{"roles":["=1+1"]}}}`)
		o.Calls("shop/web", "GET /orders", 200)
		o.Node.Do("GET", "/_jeton/check/bank/ledger/", "")
		time.Sleep(time.Minute + time.Second)

		rows := o.Must("service", "rules", "*/*", "-o", "csv")
		hasRow(t, rows, "rule=web", "usage=used", "last_seen=2", "expires=|", "complete=true")
		hasRow(t, rows, "rule=reports", "accounts=billing/*|", "methods=GET|", "usage=unused")
		hasRow(t, rows, "rule=incident-42", "people=shop-oncall", "expires=2", "expired=true")
		hasRow(t, rows, "type=public", "paths=/healthz", "usage=not_counted")
		hasRow(t, rows, "service=bank/ledger", "type=observe", "usage=used")
		hasRow(t, rows, "type=cors_preflight", "methods=OPTIONS")
		hasRow(t, rows, "roles='=1+1|")
		o.Prints(o.Do("service rules shop/orders"), 0, "reports accounts=billing/* GET /orders never none since", "(expired)", "(public) (anybody)")
		o.Exits(1, "service rules shop/other", "does not exist")
		if table := o.Must("service", "rules", "shop"); regexp.MustCompile(`\d \d\d:\d\d`).MatchString(table) || !story.LineWith(table, "incident-42", "Z (expired)") {
			t.Errorf("a time has no zone:\n%s", table)
		}

		story.Holder(t, o.Node, "kim", shopTeam)
		var all struct {
			Rules    []struct{ Service, Rule string }
			Complete bool
		}
		text := o.As("kim", "a-long-password").Must("service", "rules", "*/*", "-o", "json")
		if json.Unmarshal([]byte(text), &all) != nil || len(all.Rules) != 4 || all.Rules[3].Rule != "web" || !all.Complete {
			t.Errorf("the team sees %s", text)
		}
	})
}

func TestAReviewSelectsServicesLikeEveryList(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t).WithAccounts("shop/web")
		o.Must("service", "create", "shop/orders", "--rule", "web: accounts=shop/web")
		o.Calls("shop/web", "GET /orders", 200)
		for _, list := range []string{"rules", "callers"} {
			command := "service " + list
			for _, selection := range []string{"", " shop", " shop/", " s*", " */*"} {
				o.Prints(o.Do(command+selection), 0, "shop/orders")
			}
			for _, selection := range []string{" bank", " bank/*"} {
				o.Succeeds(command+selection, "SERVICE", "nothing that you may see matches")
				o.Succeeds(command+selection+" -o csv", "service,mode,")
				o.Succeeds(command+selection+" -o json", `"`+list+`": []`, `"complete": true`)
			}
			o.Exits(1, command+" shop/other", "service shop/other does not exist")
			o.Exits(1, command+" shop/other -o csv", "service shop/other does not exist")
			o.Exits(64, command+" shop/orders/web", "NAMESPACE/NAME")
		}
	})
}

func TestDeletingAnAccountNamesTheRulesThatStay(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		for _, name := range []string{"shop/web", "shop/disabled", "shop/pruned"} {
			o.Must("account", "create", name)
		}
		o.Must("account", "disable", "shop/disabled")
		story.Must(t, o.Node, "PUT", orders, `{"allow":{"team":{"accounts":["shop/*"]}}}`)
		story.Must(t, o.Node, "PUT", "/_jeton/service/bank/ledger", `{"allow":{"shop":{"accounts":["shop/*","bank/secret"]},
			"viewers":{"roles":["viewer"]},"expired":{"accounts":["shop/*"],"expires":"1999-01-01T00:00:00Z"}}}`)
		asKim := story.Holder(t, o.Node, "kim", shopTeam)
		kim := o.As("kim", "a-long-password")

		plan := story.Must(t, o.Node, "POST", "/_jeton/config/_check",
			`{"changes":[{"kind":"account","name":"shop/web","body":{"roles":["viewer"]}},{"kind":"account","name":"shop/web"}]}`, asKim).Body
		if !strings.Contains(plan, "[shop] of") || strings.Contains(plan, "viewers") {
			t.Errorf("a plan that gives the account a role first: %s", plan)
		}
		for _, name := range []string{"shop/web", "shop/disabled"} {
			kim.Succeeds("account delete "+name, "would inherit them: [team] of shop/orders, [shop] of bank/ledger\n", "was deleted")
		}
		o.Has(o.Apply("accounts: {shop/kept: {}}\nservices: {shop/kept: {}}\n", "--prune", "--yes"), 0, "would inherit them: [shop] of bank/ledger\n")
		o.Must("account", "create", "lab/viewer", "--role", "viewer")
		o.Succeeds("account delete lab/viewer", "a role that it lacks): [viewers] of bank/ledger\n")
		o.Must("account", "create", "lab/idle")
		o.Do("account delete lab/idle").Expect(t, 0, "lab/idle was deleted\n", "")
	})
}

func TestAPlanSearchesOnlySoManyRulesOfAnotherTeam(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		var rules []string
		for i := range 50 {
			rules = append(rules, fmt.Sprintf(`"r%d":{"accounts":["*/*"],"paths":["/%s"]}`, i, strings.Repeat("a/", 10)+strings.Repeat("b", 100)))
			story.Must(t, o.Node, "PUT", fmt.Sprint("/_security/service/shop/a", i), `{"roles":[]}`)
		}
		story.Must(t, o.Node, "PUT", "/_jeton/service/bank/ledger", `{"allow":{`+strings.Join(rules, ",")+`}}`)
		plan := o.Apply("accounts: {shop/kept: {}}\nservices: {shop/orders: {allow: {team: {accounts: [shop/*]}}}}\n", "--prune", "--yes")
		o.Has(plan, 0, "and 31 more", "too many rules to search")
		if named := strings.Count(plan.Text(), "[team] of shop/orders"); named != 50 {
			t.Errorf("the team's own rule is named for %d of 50 accounts", named)
		}
	})
}
