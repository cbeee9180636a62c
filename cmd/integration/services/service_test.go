package services_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/model/service"
	"jeton/node/nodetest"
)

func TestALiveServiceIsObservedAndThenProtected(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web", "shop/idle", "billing/report", "billing/audit")
		w.Prints(w.Do("service create shop/orders --service-url https://orders.example --upstream http://127.0.0.1:8080 --observe"), exit.OK, "was created", "not protected")
		w.Prints(w.Do("service update shop/orders --forward-keys --public /healthz --description", "Takes: #orders",
			"--rule", "reports: accounts=billing/* methods=GET paths=/invoices", "--rule", "idle: accounts=shop/idle"), exit.OK, "was updated")
		w.Prints(w.Do("service list"), exit.OK, "shop/orders observe 2 https://orders.example http://127.0.0.1:8080 Takes")
		w.Prints(w.Do("service show shop/orders"), exit.OK, "observe: not protected", "public /healthz", "reports billing/* (any) GET /invoices")
		w.Prints(w.Do("service suggest shop/orders"), exit.OK, "allow: {}", "refuse every request")

		traffic := [][2]string{{"shop/web", "POST /orders"}, {"shop/web", "POST /orders/1"}, {"billing/report", "GET /invoices/7"}}
		for _, call := range append(traffic, [2]string{"stranger", "GET /metrics"}) {
			w.Calls(call[0], call[1], http.StatusOK)
		}
		w.Prints(w.Do("service callers shop/orders"), exit.OK,
			"shop/web refused - 2 ", "POST /orders", "billing/report allowed reports 1 ", "(unknown)", "are complete", "not protected", "Unused rules: idle")
		var printed, sent service.Callers
		_ = json.Unmarshal([]byte(w.Do("service callers shop/orders -o json").Stdout), &printed)
		_ = json.Unmarshal([]byte(w.Node.Do(http.MethodGet, "/_jeton/service/shop/orders/_callers", "").Body), &sent)
		if len(sent.Callers) == 0 || fmt.Sprint(printed) != fmt.Sprint(sent) {
			t.Errorf("-o json has %v, but the API %v", printed, sent)
		}
		w.Prints(w.Do("status"), exit.OK, "only observed, and so not protected: shop/orders")
		w.Prints(w.Apply(w.Must("export"), "--check"), exit.OK, "No changes", "service shop/orders is only observed")

		suggested := w.Do("service suggest shop/orders")
		const want = `services:
  shop/orders:
    description: "Takes: #orders"
    url: https://orders.example
    upstream: http://127.0.0.1:8080
    mode: enforce
    forward_keys: true
    public: [/healthz]
    allow:
      reports:
        accounts: [billing/report]
        methods: [GET]
        paths: [/invoices]
      shop-web:
        accounts: [shop/web]
        methods: [POST]
        paths: [/orders]
`
		if !strings.HasSuffix(suggested.Stdout, want) || !strings.Contains(suggested.Stdout, "# NOT ADMITTED: callers without") || !strings.Contains(suggested.Stderr, "NOT ADMITTED") {
			t.Errorf("%+v", suggested)
		}
		if applied := w.Prints(w.Apply(suggested.Stdout), exit.OK, "an unknown caller", "would be refused", "Applied."); strings.Contains(applied.Stderr, "shop/web called") {
			t.Error(applied.Stderr)
		}
		for _, call := range traffic {
			w.Calls(call[0], call[1], http.StatusOK)
		}
		w.Prints(w.Apply(w.Do("service suggest shop/orders -o json").Stdout, "--check"), exit.OK, "No changes")
		if status := w.Must("status"); strings.Contains(status, "shop/orders") {
			t.Errorf("every account that called has a rule, but:\n%s", status)
		}

		w.Calls("billing/audit", "GET /invoices/7", http.StatusForbidden)
		w.Prints(w.Do("status"), exit.OK, "service shop/orders refuses calls of billing/audit", "GET /invoices/…")
		w.Prints(w.Do("service explain shop/orders --account billing/report --path /invoices/7"), exit.OK, "allowed The rule [reports] admits")
		w.Prints(w.Do("service explain shop/orders --account billing/report --method post --path /invoices"), exit.Failed, "only the methods [GET]")
		w.Prints(w.Do("service explain shop/orders --path /healthz -o json"), exit.OK, `"outcome": "public"`)
		w.Prints(w.Do("account show billing/report"), exit.OK, "MAY CALL RULE METHODS PATHS shop/orders reports GET /invoices", "shop/orders allowed reports 2 ")
		w.Prints(w.Do("account show billing/report -o json"), exit.OK, `"may_call": [ { "service": "shop/orders"`, `"complete": true`)
		for _, verb := range []string{"show", "callers", "suggest", "explain", "delete"} {
			w.Prints(w.Do("service "+verb+" shop/oders"), exit.Failed, "service shop/oders does not exist")
		}

		file := filepath.Join(t.TempDir(), "backup")
		w.Must("backup", "save", file)
		w.Prints(w.Do("backup inspect", file), exit.OK, "services 1")
		w.Prints(w.Do("backup inspect -o json", file), exit.OK, `"services": 1`)
		w.Must("service", "delete", "shop/orders")
		w.Prints(w.Do("backup restore --yes --bring-back", file), exit.OK, "service restored 1 shop/orders")
	})
}

func TestTheURLOfAServiceIsNeverTakenForThatOfTheNode(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, backend := commandtest.NewOperator(t), commandtest.NewStub(t, nil)
		node := w.Node.URL()
		w.Prints(w.Do("service create shop/a --service-url", backend.URL), exit.OK, "was created")
		for _, line := range []string{
			"service create shop/b --url URL", "service --url URL create shop/b", "--url URL service create shop/b",
			"service update shop/a --url=URL", "service update shop/a --url URL", "service update shop/a --observe --url=",
			"service create shop/b --service-url https://b.example --node-url " + node + " --url URL",
		} {
			w.Prints(w.Do(strings.ReplaceAll(line, "URL", backend.URL)), exit.Usage, "--url is ambiguous", "--service-url", "--node-url")
		}
		w.Prints(w.Do("service create shop/b --service-url", node+"/"), exit.Usage, "cannot be that of Jeton")

		w.Terminal = w.With("JETON_URL=" + backend.URL)
		w.Prints(w.Do("service create shop/b --service-url", backend.URL), exit.Usage, "--node-url")
		w.Prints(w.Do("service update shop/a --upstream", "http://127.0.0.1:8080", "--node-url", node), exit.OK, "was updated")
		w.FollowAdvice(w.Do("service show shop/c --url", node).Stderr)
		w.Prints(w.Do("service list --node-url", node), exit.OK, "shop/a enforce 0 "+backend.URL, "shop/c enforce 0 - -")
		w.Prints(w.Do("service create shop/d --node-url", "orders.example"), exit.Usage, "that flag is --node-url")
		if len(backend.Requests) > 0 {
			t.Errorf("the service got %q", backend.Requests)
		}
	})
}

func TestAChangeSaysWhomItCutsOff(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		cluster := nodetest.Start(t, 3)
		w := commandtest.OperatorAt(t, cluster.Leader()).WithAccounts("shop/web", "shop/app", "billing/report")
		w.Must("role", "create", "reader")
		w.Must("account", "update", "billing/report", "--role", "reader")
		w.Must("service", "create", "shop/orders", "--public", "/healthz", "--rule", "web: accounts=shop/web,shop/app", "--rule", "read: roles=reader")
		for account := range w.Tokens {
			w.Calls(account, "GET /orders", http.StatusOK)
		}
		cutOff := func(account, callee string) string { return "warning: " + account + " called " + callee + " " }

		w.Prints(w.Do("service update shop/orders --remove-rule wbe"), exit.Failed, "has no rule wbe")
		w.Prints(w.Do("service update shop/orders --rule", "web: account=shop/web"), exit.Usage, "accounts=")
		w.Prints(w.Do("service update shop/orders --rule", "web: accounts=shop/web methods="), exit.Failed, "[methods]")
		w.Prints(w.Do("service update shop/orders --public", ""), exit.OK, "[/healthz] would no longer be public")
		w.Prints(w.Apply("services: {shop/other: {}}", "--prune", "--dry-run"), exit.OK, "- service shop/orders", "service shop/orders: shop/web called this ")
		w.Prints(w.Apply("accounts: {shop/web: {}}", "--prune", "--dry-run"), exit.OK, "account shop/app: shop/app called shop/orders ")
		w.Prints(w.Do("account update billing/report --role", ""), exit.OK, cutOff("billing/report", "shop/orders"), "1 time this week, and would be refused")
		w.Prints(w.Do("account disable shop/app"), exit.OK, cutOff("shop/app", "shop/orders"))
		w.Must("account", "enable", "shop/app")
		w.Prints(w.Do("account delete shop/app --force"), exit.OK, cutOff("shop/app", "shop/orders"), "was deleted")
		w.Prints(w.Do("service update shop/orders --remove-rule web"), exit.OK, cutOff("shop/web", "this"))
		w.Calls("shop/web", "GET /orders", http.StatusForbidden)
		w.Must("service", "update", "shop/orders", "--rule", "web: accounts=shop/web")

		cluster.Follower().Stop()
		w.Prints(w.Do("service callers shop/orders"), exit.Failed, "INCOMPLETE")
		w.Prints(w.Do("service suggest shop/orders"), exit.Failed, "# The counts begin", "INCOMPLETE")
		w.Prints(w.Do("service delete shop/orders"), exit.OK, cutOff("shop/web", "this"), "did not report", "was deleted")
	})
}

func TestAnAccountIsDeletedWithoutADryRun(t *testing.T) {
	t.Parallel()
	for _, response := range []string{`403 {"error":"denied"}`, `404 {"error":"hidden by a proxy"}`} {
		stub := commandtest.NewStub(t, map[string]string{"POST /_jeton/config/_check": response, "DELETE /_security/service/a/b": `{"found":true}`})
		if o := stub.Run(t, "account", "delete", "a/b"); o != (commandtest.Outcome{Code: exit.OK, Stdout: "a/b was deleted\n"}) {
			t.Errorf("%s: %+v", response, o)
		}
	}
}

func TestServicesAreKeptInFiles(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		const file = `
accounts: {shop/web: {}}
services:
  shop/orders:
    url: https://orders.example
    mode: observe
    public: [/z, /a]
    allow: {web: {accounts: [shop/web, "*/admin"], methods: GET}}
  shop/stock: {}
  billing/ledger: {public: [], allow: {}, description: }
`
		w.Prints(w.Apply(file), exit.OK, "+ service shop/orders (only observed: NOT PROTECTED)", "4 to create")
		w.Must("service", "create", "hr/people", "--public", "/z", "--public", "/a", "--rule", "r: accounts=z/z,a/a,z/z methods=POST,GET")
		for _, same := range []string{file, w.Must("export"), w.Must("export", "shop")} {
			w.Prints(w.Apply(same, "--check", "--prune"), exit.OK, "No changes")
		}
		w.Do("export billing").Expect(t, exit.OK, "accounts: {}\nservices:\n  billing/ledger: {}\n", "")

		for value, reason := range map[string]string{
			"":                               "it has no value",
			"{allow: }":                      "allow has no value",
			"{allow: {web: }}":               "must name [accounts] or [roles]",
			"{allow: {web: {accounts: }}}":   "[accounts] is empty",
			"{allow: {web: {account: a/b}}}": `did you mean "accounts"`,
			"{allow: {web: {accounts: a/b, paths: []}}}": "[paths] is empty",
			"{allow: {web: {accounts: [*/*]}}}":          "begins with '*': put it in quotes",
			"\n    public:\n      - */healthz":           "4: the line has a value that begins with '*'",
			"{mode: }":                                   "mode has no value",
			"{url: }":                                    "url has no value",
		} {
			w.Prints(w.Apply("services:\n  shop/orders: "+value), exit.Failed, "nothing was changed", reason)
		}

		for _, withoutServices := range []string{"", "services: {}", "services:"} {
			w.Prints(w.Apply("accounts: {shop/web: {}}\n"+withoutServices, "--prune", "--yes"), exit.OK, "No changes")
		}
		w.Prints(w.Apply("services: {shop/stock: {}}", "--prune"), exit.Failed, "services (1)", "nothing was changed")
		w.Prints(w.Apply("services: {shop/stock: {}}", "--prune", "--yes"), exit.OK, "- service shop/orders Plan: 0 to create, 0 to update, 1 to delete")
	})
}

func TestATeamAppliesItsSuggestion(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("a-b/c", "a/b-c")
		w.Must("service", "create", "shop/orders", "--service-url", "https://orders.example", "--observe")
		w.Must("role", "create", "shop-admin", "--manage", "shop/*")
		w.Must("user", "create", "ann", "--role", "shop-admin")
		w.Terminal = w.As("ann", "a-new-password")
		for account := range w.Tokens {
			w.Calls(account, "GET /orders", http.StatusOK)
		}
		w.Prints(w.Apply(w.Must("service", "suggest", "shop/orders")), exit.OK, "Applied.")
		w.Prints(w.Do("service show shop/orders"), exit.OK, "mode enforce", "a-b-c a-b/c ", "a-b-c-2 a/b-c ")
		w.Prints(w.Do("service update shop/orders --remove-rule a-b-c"), exit.OK, "a-b/c called this ")
	})
}
