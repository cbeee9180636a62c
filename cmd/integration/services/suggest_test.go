package services_test

import (
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const withoutRule = "NOT ADMITTED: calls whose method or path is unknown, or whose path covers the whole service, by "

// applySuggestion applies what service suggest prints, and checks that a second suggestion changes nothing.
func applySuggestion(w commandtest.Operator, parts ...string) (file string) {
	w.Helper()
	file = w.Succeeds("service suggest shop/orders", parts...).Stdout
	w.Has(w.Apply(file), exit.OK)
	w.Has(w.Apply(w.Must("service", "suggest", "shop/orders"), "--check"), exit.OK, unchanged)
	return file
}

func expectCalls(w commandtest.Operator, account string, status int, requests ...string) {
	w.Helper()
	for _, request := range requests {
		w.Calls(account, request, status)
	}
}

func TestASuggestionGrantsOnlyTheObservedMethodsAndPaths(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		w.Must("service", "create", "shop/orders", "--rule", "shop-web: accounts=shop/web methods=GET paths=/orders")
		w.Calls("shop/web", "GET /orders", http.StatusOK)
		refused := []string{"DELETE /admin", "GET /cart/7", "POST /cart", "GET /stock", "HEAD /up"}
		expectCalls(w, "shop/web", http.StatusForbidden, refused...)

		if file := applySuggestion(w); strings.Contains(file, "NOT ADMITTED") {
			t.Error(file)
		}
		expectCalls(w, "shop/web", http.StatusOK, append(refused, "GET /orders", "DELETE /admin/7")...)
		expectCalls(w, "shop/web", http.StatusForbidden, "DELETE /orders", "GET /admin", "POST /stock", "DELETE /cart", "GET /up", "GET /other", "GET /")
	})
}

func TestACallWithAnUnknownMethodOrPathGetsNoRule(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		calls := func(request string) func() { return func() { w.Calls("shop/web", request, http.StatusOK) } }
		sends := func(header, value string) func() {
			return func() {
				w.Node.Do(http.MethodPost, "/_jeton/check/shop/orders/orders", "", nodetest.Bearer(w.Tokens["shop/web"]), nodetest.Header(header, value))
			}
		}
		for name, call := range map[string]func(){
			"the root": calls("GET /"), "an ID": calls("GET /9f1c77ab"), "a star": calls("GET /*"), "an encoded star": calls("GET /%2A"),
			"an ambiguous path": calls("GET /a//b"), "a rare method": calls("BREW /orders"),
			"a method override": sends("X-Http-Method-Override", "DELETE"), "a header that changes the path": sends("X-Rewrite-Url", "/admin"),
			"a rule that no longer names the caller": func() {
				w.Must("service", "update", "shop/orders", "--rule", "web: accounts=shop/web paths=/orders")
				calls("GET /orders")()
				w.Must("service", "update", "shop/orders", "--rule", "web: accounts=shop/other paths=/orders")
			},
		} {
			w.Must("service", "create", "shop/orders", "--observe")
			call()
			if file := w.Must("service", "suggest", "shop/orders"); !strings.Contains(file, "allow: {}") || !strings.Contains(file, withoutRule+"shop/web") {
				t.Errorf("%s:\n%s", name, file)
			}
			w.Must("service", "delete", "shop/orders")
		}
	})
}

func TestCallsBeyondTheListOfAnAccountGetNoRule(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		w.Must("service", "create", "shop/orders")
		for _, letter := range "abcdefghijklmnopqrstuvwxyz" {
			w.Calls("shop/web", "GET /"+string(letter), http.StatusForbidden)
		}
		applySuggestion(w, withoutRule+"shop/web")
		w.Calls("shop/web", "GET /a", http.StatusOK)
		expectCalls(w, "shop/web", http.StatusForbidden, "GET /z", "GET /admin")
	})
}

func TestASuggestionNeverGrantsTheWholeBasePathOfAService(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web", "shop/early")
		w.Must("service", "create", "shop/orders")
		w.Calls("shop/early", "GET /api/v1/orders", http.StatusForbidden) // recorded as /api, as release 0.9.0 records every call
		w.Must("service", "update", "shop/orders", "--service-url", "https://shop.example/api/v1/")
		expectCalls(w, "shop/web", http.StatusForbidden, "GET /api/v1/orders/7", "POST /api/v1", "PUT /api/v1/", "DELETE /api/v1/9f1c77ab", "GET /api/v10")

		applySuggestion(w, withoutRule+"shop/early, shop/web", "paths: [/api/v1/orders]")
		w.Calls("shop/web", "GET /api/v1/orders/8", http.StatusOK)
		expectCalls(w, "shop/web", http.StatusForbidden, "GET /api/v1/admin", "POST /api/v1/orders", "PUT /api/v1/orders", "DELETE /api/v1/orders")
		w.Calls("shop/early", "GET /api/v1/orders", http.StatusForbidden)
	})
}

func TestASuggestedRuleIsNoKnownMistake(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("deny/list", "Reject-handler/api", "denying/web")
		w.Must("service", "create", "shop/orders")
		for account := range w.Tokens {
			expectCalls(w, account, http.StatusForbidden, "GET /orders", "GET /docs/intro")
		}
		w.Must("service", "update", "shop/orders", "--public", "/docs")

		file := applySuggestion(w, " allow-deny-list:", " allow-Reject-handler-api:", " denying-web:")
		if strings.Count(file, "paths: [/orders]\n") != len(w.Tokens) {
			t.Errorf("each account needs only /orders, because /docs is public:\n%s", file)
		}
	})
}
