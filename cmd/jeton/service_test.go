package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
	"jeton/security/service"
)

// owner runs the commands about services, and sends the checks of a gateway.
type owner struct {
	operator
	tokens map[string]string // by account
}

// newOwner creates the accounts, each with a token.
func newOwner(o operator, accounts ...string) owner {
	w := owner{o, map[string]string{}}
	for _, account := range accounts {
		o.must("account", "create", account)
		w.tokens[account] = strings.TrimSpace(o.must("token", "create", account, "t"))
	}
	return w
}

// do runs a command line. Its further arguments may have spaces.
func (w owner) do(line string, more ...string) outcome {
	w.t.Helper()
	return w.run(append(strings.Fields(line), more...)...)
}

func (w owner) apply(file string, flags ...string) outcome {
	return jeton(w.t, w.env, file, append([]string{"apply", "-f", "-"}, flags...)...)
}

// prints is applying.has, but any number of spaces counts as one.
func (w owner) prints(o outcome, code int, parts ...string) outcome {
	w.t.Helper()
	applying{T: w.t}.has(outcome{o.code, strings.Join(strings.Fields(o.stdout), " "), "\n" + o.stderr}, code, parts...)
	return o
}

// calls sends a request such as "GET /orders" to shop/orders. An account without a token is a stranger.
func (w owner) calls(account, request string, want int) {
	w.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	token, known := w.tokens[account]
	if !known {
		token = "an-old-key"
	}
	if got := w.node.Do(method, "/_jeton/check/shop/orders"+path, "", nodetest.Bearer(token)); got.Status != want {
		w.t.Errorf("%s by %s: status %d, want %d", request, account, got.Status, want)
	}
}

func TestALiveServiceIsObservedAndThenProtected(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "shop/web", "shop/idle", "billing/report", "billing/audit")
		w.prints(w.do("service create shop/orders --url https://orders.example --upstream http://127.0.0.1:8080 --observe"), exitOK, "was created", "not protected")
		w.prints(w.do("service create shop/orders --replace --forward-keys --public /healthz --description", "Takes: #orders",
			"--rule", "reports: accounts=billing/* methods=GET paths=/invoices", "--rule", "idle: accounts=shop/idle"), exitOK, "was replaced")
		w.prints(w.do("service list"), exitOK, "shop/orders observe 2 https://orders.example http://127.0.0.1:8080 Takes")
		w.prints(w.do("service show shop/orders"), exitOK, "observe: not protected", "public /healthz", "reports billing/* (any) GET /invoices")
		w.prints(w.do("service suggest shop/orders"), exitOK, "allow: {}", "refuse every request")

		traffic := [][2]string{{"shop/web", "POST /orders"}, {"shop/web", "POST /orders/1"}, {"shop/web", "GET /a//b"}, {"billing/report", "GET /invoices/7"}}
		for _, call := range append(traffic, [2]string{"stranger", "GET /metrics"}) {
			w.calls(call[0], call[1], http.StatusOK)
		}
		w.prints(w.do("service callers shop/orders"), exitOK,
			"shop/web refused - 2 ", "POST /orders", "billing/report allowed reports 1 ", "(unknown)", "are complete", "not protected", "Unused rules: idle")
		var printed, sent service.Callers
		_ = json.Unmarshal([]byte(w.do("service callers shop/orders -o json").stdout), &printed)
		_ = json.Unmarshal([]byte(w.node.Do(http.MethodGet, "/_jeton/service/shop/orders/_callers", "").Body), &sent)
		if len(sent.Callers) == 0 || fmt.Sprint(printed) != fmt.Sprint(sent) {
			t.Errorf("-o json has %v, but the API %v", printed, sent)
		}
		w.prints(w.do("status"), exitOK, "only observed, and so not protected: shop/orders")
		w.prints(w.apply(w.must("export"), "--check"), exitOK, "No changes", "service shop/orders is only observed")

		suggested := w.do("service suggest shop/orders")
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
`
		if !strings.HasSuffix(suggested.stdout, want) || !strings.Contains(suggested.stdout, "# NOT ADMITTED: callers without") || !strings.Contains(suggested.stderr, "NOT ADMITTED") {
			t.Errorf("%+v", suggested)
		}
		if applied := w.prints(w.apply(suggested.stdout), exitOK, "an unknown caller", "would be refused", "Applied."); strings.Contains(applied.stderr, "shop/web called") {
			t.Error(applied.stderr)
		}
		for _, call := range traffic {
			w.calls(call[0], call[1], http.StatusOK)
		}
		w.prints(w.apply(w.do("service suggest shop/orders -o json").stdout, "--check"), exitOK, "No changes")
		if status := w.must("status"); strings.Contains(status, "shop/orders") {
			t.Errorf("every account that called has a rule, but:\n%s", status)
		}

		w.calls("billing/audit", "GET /invoices/7", http.StatusForbidden)
		w.prints(w.do("status"), exitOK, "service shop/orders refuses calls of billing/audit", "GET /invoices/…")
		w.prints(w.do("service explain shop/orders --account billing/report --path /invoices/7"), exitOK, "allowed The rule [reports] admits")
		w.prints(w.do("service explain shop/orders --account billing/report --method post --path /invoices"), exitFailed, "only the methods [GET]")
		w.prints(w.do("service explain shop/orders --path /healthz -o json"), exitOK, `"outcome": "public"`)
		w.prints(w.do("account show billing/report"), exitOK, "MAY CALL RULE METHODS PATHS shop/orders reports GET /invoices", "shop/orders allowed reports 2 ")
		w.prints(w.do("account show billing/report -o json"), exitOK, `"may_call": [ { "service": "shop/orders"`, `"complete": true`)
		for _, verb := range []string{"show", "callers", "suggest", "explain", "delete"} {
			w.prints(w.do("service "+verb+" shop/oders"), exitFailed, "service shop/oders does not exist")
		}

		file := filepath.Join(t.TempDir(), "backup")
		w.must("backup", "save", file)
		w.prints(w.do("backup inspect", file), exitOK, "services 1")
		w.prints(w.do("backup inspect -o json", file), exitOK, `"services": 1`)
		w.must("service", "delete", "shop/orders")
		w.prints(w.do("backup restore --bring-back", file), exitOK, "service restored 1 shop/orders")
	})
}

func TestTheURLOfAServiceIsNeverTakenForThatOfTheNode(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, backend := newOwner(newOperator(t)), newAPI(t, nil)
		node := w.node.URL()
		w.prints(w.do("service --url", backend.URL, "create", "shop/a"), exitOK, "was created")
		w.prints(w.do("service create shop/b --url", node+"/"), exitUsage, "cannot be that of Jeton")

		w.env = append([]string{"JETON_URL=" + backend.URL}, w.env[1:]...)
		w.prints(w.do("service create shop/b --url", backend.URL), exitUsage, "--node-url")
		w.prints(w.do("service create shop/a --replace --upstream", backend.URL, "--node-url", node), exitOK, "was replaced")
		w.paste(w.do("service show shop/c --url", node).stderr)
		w.prints(w.do("service list --node-url", node), exitOK, "shop/a enforce 0 "+backend.URL, "shop/c enforce 0 - -")
		w.prints(w.do("service create shop/d --node-url", "orders.example"), exitUsage, "that flag is --node-url")
		if len(backend.requests) > 0 {
			t.Errorf("the service got %q", backend.requests)
		}
	})
}

func TestAChangeSaysWhomItCutsOff(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		cluster := nodetest.Start(t, 3)
		w := newOwner(operator{t: t}.at(cluster.Leader()), "shop/web", "shop/app", "billing/report")
		w.must("role", "create", "reader")
		w.must("account", "create", "billing/report", "--replace", "--role", "reader")
		w.must("service", "create", "shop/orders", "--public", "/healthz", "--rule", "web: accounts=shop/web,shop/app", "--rule", "read: roles=reader")
		for account := range w.tokens {
			w.calls(account, "GET /orders", http.StatusOK)
		}
		cutOff := func(account, callee string) string { return "warning: " + account + " called " + callee + " " }

		w.prints(w.do("service create shop/orders --replace --remove-rule wbe"), exitFailed, "has no rule wbe")
		w.prints(w.do("service create shop/orders --replace --rule", "web: account=shop/web"), exitUsage, "accounts=")
		w.prints(w.do("service create shop/orders --replace --rule", "web: accounts=shop/web methods="), exitFailed, "[methods]")
		w.prints(w.do("service create shop/orders --replace --public", ""), exitOK, "[/healthz] would no longer be public")
		w.prints(w.apply("services: {shop/other: {}}", "--prune", "--dry-run"), exitOK, "- service shop/orders", "service shop/orders: shop/web called this ")
		w.prints(w.apply("accounts: {shop/web: {}}", "--prune", "--dry-run"), exitOK, "account shop/app: shop/app called shop/orders ")
		w.prints(w.do("account create billing/report --replace --role", ""), exitOK, cutOff("billing/report", "shop/orders"), "1 time this week, and would be refused")
		w.prints(w.do("account disable shop/app"), exitOK, cutOff("shop/app", "shop/orders"))
		w.must("account", "enable", "shop/app")
		w.prints(w.do("account delete shop/app --force"), exitOK, cutOff("shop/app", "shop/orders"), "was deleted")
		w.prints(w.do("service create shop/orders --replace --remove-rule web"), exitOK, cutOff("shop/web", "this"))
		w.calls("shop/web", "GET /orders", http.StatusForbidden)
		w.must("service", "create", "shop/orders", "--replace", "--rule", "web: accounts=shop/web")

		cluster.Follower().Stop()
		w.prints(w.do("service callers shop/orders"), exitOK, "INCOMPLETE")
		w.prints(w.do("service suggest shop/orders"), exitOK, "# The counts begin", "INCOMPLETE")
		w.prints(w.do("service delete shop/orders"), exitOK, cutOff("shop/web", "this"), "did not report", "was deleted")
	})
}

func TestAnAccountIsDeletedAtANodeWithoutDryRuns(t *testing.T) {
	t.Parallel()
	for _, response := range []string{`400 {"error":"no handler found"}`, `403 {"error":"denied"}`, `409 {"error":"feature level"}`} {
		old := newAPI(t, map[string]string{"POST /_jeton/config/_check": response, "DELETE /_security/service/a/b": `{"found":true}`})
		if o := old.run(t, "account", "delete", "a/b"); o != (outcome{exitOK, "a/b was deleted\n", ""}) {
			t.Errorf("%s: %+v", response, o)
		}
	}
}

func TestServicesAreKeptInFiles(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t))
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
		w.prints(w.apply(file), exitOK, "+ service shop/orders (only observed: NOT PROTECTED)", "4 to create")
		w.must("service", "create", "hr/people", "--public", "/z", "--public", "/a", "--rule", "r: accounts=z/z,a/a,z/z methods=POST,GET")
		for _, same := range []string{file, w.must("export"), w.must("export", "shop")} {
			w.prints(w.apply(same, "--check", "--prune"), exitOK, "No changes")
		}
		w.do("export billing").expect(t, exitOK, "accounts: {}\nservices:\n  billing/ledger: {}\n", "")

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
			w.prints(w.apply("services:\n  shop/orders: "+value), exitFailed, "nothing was changed", reason)
		}

		for _, withoutServices := range []string{"", "services: {}", "services:"} {
			w.prints(w.apply("accounts: {shop/web: {}}\n"+withoutServices, "--prune", "--yes"), exitOK, "No changes")
		}
		w.prints(w.apply("services: {shop/stock: {}}", "--prune"), exitFailed, "services (1)", "nothing was changed")
		w.prints(w.apply("services: {shop/stock: {}}", "--prune", "--yes"), exitOK, "- service shop/orders Plan: 0 to create, 0 to update, 1 to delete")
	})
}

func TestATeamAppliesItsSuggestion(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "a-b/c", "a/b-c")
		w.must("service", "create", "shop/orders", "--url", "https://orders.example", "--observe")
		w.must("role", "create", "shop-admin", "--manage", "shop/*")
		w.must("user", "create", "ann", "--role", "shop-admin")
		w.env = append(w.env[:2:2], "JETON_USER=ann", "JETON_PASSWORD=a-new-password")
		for account := range w.tokens {
			w.calls(account, "GET /", http.StatusOK)
		}
		w.prints(w.apply(w.must("service", "suggest", "shop/orders")), exitOK, "Applied.")
		w.prints(w.do("service show shop/orders"), exitOK, "mode enforce", "a-b-c a-b/c ", "a-b-c-2 a/b-c ")
		w.prints(w.do("service create shop/orders --replace --remove-rule a-b-c"), exitOK, "a-b/c called this ")
	})
}
