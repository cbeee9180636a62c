package spelling

import (
	"strings"
	"testing"
)

// wantAdvice takes values by a part of their advice. Those under "" must get none.
func wantAdvice(t *testing.T, advise func(string) string, cases map[string][]string) {
	t.Helper()
	for want, values := range cases {
		for _, value := range values {
			if got := advise(value); !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("%s: %q, want %q", value, got, want)
			}
		}
	}
}

func TestAccountsOfOtherProductsAreTranslated(t *testing.T) {
	wantAdvice(t, Account, map[string][]string{
		"": {"shop/web", "shop/*", "*/*", "shop/web-*", "notes/no-reply"},
		" shop/web": {
			"cluster.local/ns/shop/sa/web", "spiffe://example.org/ns/shop/sa/web", "*/ns/shop/sa/web", "spiffe://example.org/shop/web",
			"system:serviceaccount:shop:web", "shop:web", "web.shop.svc.cluster.local", "web.shop.serviceaccount.identity.linkerd.cluster.local",
			"serviceAccount:web@shop.iam.gserviceaccount.com", "^shop/web$",
		},
		" shop/*":     {"shop/.*", "^shop/.+$", "shop/[a-z]+", "shop/(.*)", "shop/{name}", "system:serviceaccounts:shop", "cluster.local/ns/shop/*"},
		" shop/web-*": {"shop/web-.*"},
		"no dot":      {"cluster.local/*", "shop/web.prod"},
		ownValues:     {"shop/(web|api)", "shop/{web,api}", "shop/web shop/api"},
		NoNegations:   {"!shop/web", "-shop/web", "shop/!web", "not shop/web", "shop/(?!web).*", "!cluster.local/ns/shop/sa/web"},
	})
}

func TestRolesHaveNoPatterns(t *testing.T) {
	wantAdvice(t, Role, map[string][]string{
		"":            {"shop-read", "notifier", "orders:read", "a,b"},
		"no patterns": {"*", "shop-*", "read|write"},
		NoNegations:   {"!admin", "not admin", "-admin"},
	})
}

func TestMethodsOfOtherProductsAreTranslated(t *testing.T) {
	wantAdvice(t, Method, map[string][]string{
		"":                  {"GET", "PROPFIND", "M-SEARCH", "NOTIFY"},
		"leave the key out": {"ANY", "ALL", "any", "*"},
		" GET":              {"READ", "LIST", "watch", "get", "HttpMethod.GET"},
		"PUT or PATCH":      {"UPDATE"},
		"no known":          {"PSOT"},
		ownValues:           {"GET|POST", "GET POST", "GET-POST"},
		NoNegations:         {"!DELETE", "NOT-DELETE", "-DELETE", "NONE"},
	})
}

func TestPathsOfOtherProductsAreTranslated(t *testing.T) {
	wantAdvice(t, Path, map[string][]string{
		"": {"/", "/*", "/orders/", "/orders/*/invoice", "/Products(1)", "/$metadata", "/c++", "/@scope/a", "/v1/jobs:run", "/.well-known/x", "/caf%C3%A9", "/__health__", "/-/ready"},
		" /orders/*,": {
			"/orders/<id>", "/orders/<int:id>", "/orders/[id]", "/orders/[...slug]", "/orders/{id}", "/orders/{id}.json", "/orders/{*}", "/orders/:id",
			"/orders/${id}", "/orders/$orderId", "/orders/[0-9]+", `^/orders/\d+$`, "/orders/[^/]+", "/orders/(.+)", "/orders/%s", "/orders/%3Cid%3E", "/orders/{id:[0-9]+}",
		},
		" /*/orders,": {"/v{version}/orders", "/v[12]/orders"},
		" /orders,": {
			"orders", "/orders$", "^/orders/?$", "/orders/**", "/orders/.*", "/orders(/.*)?", "/orders(/|$)(.*)", "/orders/{**}", "/orders/...",
			"~ ^/orders", "= /orders", "https://shop.example/orders", "PathPrefix(`/orders`)", "prefix: /orders",
		},
		"no other patterns": {"/$", "/{$}", "/*.css", "/**", "/.*", "/<page>", "/orders*"},
		"only the path":     {"GET /orders"},
		ownValues:           {"/(orders|carts)", "/{orders,carts}"},
		NoNegations:         {"!/admin", "/!admin", "-/admin", "^/(?!admin)", "/api/[^a]+", "/api/!(admin)"},
	})
}
