package gateways

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/internal/text/wildcard"
	generator "jeton/model/gateway"
	"jeton/model/service"
	"jeton/node/nodetest"
)

// These gateways cannot run here. The test sends a node what their sources say they send, with the
// paths from the generated manifests and from the manual.
func TestANodeAnswersTheRequestsOfKubernetesGateways(t *testing.T) {
	s := newSite(t, 1, nodetest.Options{})
	node := &gateway{url: s.Nodes[0].URL()}
	record := s.putService(t, orders, "https://orders.example", "http://orders.shop.svc:8080",
		`"public":["/healthz"],"allow":{"ci":{"accounts":["apps/ci"]},"cron":{"accounts":["apps/cron"],"methods":["GET"],"paths":["/orders"]}}`)
	s.putService(t, "shop/open", "https://open.example", "http://open.shop.svc:8080", `"mode":"observe"`)
	routes, err := generator.Generate("gateway-api", s.complete(services(record)))
	if err != nil {
		t.Fatal(err)
	}
	envoyConfig, err := generator.Generate("envoy", s.complete(services(record)))
	if err != nil {
		t.Fatal(err)
	}
	manual := testkit.ReadFile(t, "../../docs/protect/gateways-kubernetes.md")
	find := func(text, pattern string) string {
		found := regexp.MustCompile(pattern).FindStringSubmatch(text)
		if found == nil {
			t.Fatalf("nothing matches %s", pattern)
		}
		return found[1]
	}
	envoy := func(prefix string) func(method, target string) string {
		return func(method, target string) string {
			return fmt.Sprintf("%s %s%s HTTP/1.1\r\nHost: orders.example\r\nContent-Length: 0\r\nX-Envoy-Internal: true\r\n", method, prefix, target)
		}
	}
	route := find(routes.Text, `(?m)^ +path: (/\S+)`)
	for name, product := range map[string]struct {
		request  func(method, target string) string
		pathless bool
	}{
		"Gateway API with Envoy": {request: envoy(route)},
		"Envoy": {request: func(method, target string) string {
			return envoy(find(envoyConfig.Text, `path_prefix: (\S+)`))(method, target) +
				fmt.Sprintf("X-Jeton-Require: %s\r\nX-Forwarded-Method: %s\r\nX-Forwarded-Uri: %s\r\n", find(envoyConfig.Text, `name: "(service=.*)"`), method, target)
		}},
		"Envoy Gateway": {request: envoy(find(manual, `(?s)## Envoy Gateway.*? path: (\S+)`))},
		"Istio":         {request: envoy(find(manual, `pathPrefix: (\S+)`))},
		"Traefik": {request: func(method, target string) string {
			return fmt.Sprintf("GET %s HTTP/1.1\r\nHost: jeton\r\nX-Forwarded-Method: %s\r\nX-Forwarded-Uri: %s\r\n", find(manual, `address: "https://[^/]+(\S+)"`), method, target)
		}},
		"NGINX Gateway Fabric": {pathless: true, request: func(method, target string) string {
			return fmt.Sprintf("GET %s HTTP/1.1\r\nHost: orders.example\r\nMethod: %s\r\nPath: %s\r\n", route, method, target)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, c := range []struct {
				method, target, credential string
				status, withoutPath        int
				user                       string
			}{
				{"DELETE", "/stock/7?a=b", "Authorization: Bearer " + s.ci, 200, 0, "apps/ci"},
				{"GET", "/", "X-Api-Key: " + s.ci, 200, 0, "apps/ci"},
				{"GET", "/orders/7", "Authorization: Bearer " + s.cron, 200, 403, "apps/cron"},
				{"POST", "/orders/7", "Authorization: Bearer " + s.cron, 403, 0, ""},
				{"GET", "/orders/../stock", "Authorization: Bearer " + s.cron, 403, 0, ""},
				{"GET", "/healthz", "Accept: */*", 200, 401, ""},
				{"OPTIONS", "/orders", "Accept: */*", 401, 0, ""},
				{"GET", "/../open/x", "Accept: */*", 401, 0, ""},
				{"GET", "/?service=shop/open", "Accept: */*", 401, 0, ""},
			} {
				if product.pathless {
					c.status = cmp.Or(c.withoutPath, c.status)
				}
				r := node.send(product.request(c.method, c.target) + c.credential + "\r\n")
				r.has(t, c.method+" "+c.target, c.status)
				if r.status != 200 {
					continue
				}
				// These gateways overwrite only the headers that the response has.
				for name := range strings.SplitSeq(find(routes.Text, `allowedResponseHeaders: \[(.*)\]`), ", ") {
					if len(r.header.Values(name)) != 1 {
						t.Errorf("%s: the response lacks %s", c.target, name)
					}
				}
				if r.header.Get("Remote-User") != c.user || r.header.Get("Authorization")+r.header.Get("X-Api-Key") != "" {
					t.Errorf("%s: the service would get %v", c.target, r.header)
				}
			}
		})
	}
}

// Envoy's router adds x-envoy-original-path when it rewrites a path, after the route has removed headers.
// Only suppress_envoy_headers prevents that, which Istio calls envoyDebugHeaders.disabled.
func TestRulesWithPathsWorkBehindAnIstioIngressThatRewrites(t *testing.T) {
	s := newSite(t, 1, nodetest.Options{})
	s.putService(t, orders, "https://orders.example", "http://orders.shop.svc:8080", `"allow":{"cron":{"accounts":["apps/cron"],"paths":["/orders"]}}`)
	node := &gateway{url: s.Nodes[0].URL()}
	check := "GET /_jeton/check/shop/orders/orders/7 HTTP/1.1\r\nHost: orders.example\r\nAuthorization: Bearer " + s.cron + "\r\n"
	rewritten := check + "X-Envoy-Original-Path: /api/orders/7\r\n"
	node.send(rewritten).has(t, "a request with the header", 403)

	suppresses := regexp.MustCompile(`\nmeshConfig:\n  defaultConfig:\n    proxyHeaders: \{envoyDebugHeaders: \{disabled: true\}\}`)
	if suppresses.MatchString(testkit.ReadFile(t, "../../docs/protect/gateways-kubernetes.md")) {
		rewritten = check
	}
	node.send(rewritten).has(t, "a request through the recipe's ingress", 200)
}

// Envoy sends an authorizer only the listed headers, and a node cannot refuse what it does not see.
func TestKubernetesGatewaysShowANodeTheHeadersThatMatter(t *testing.T) {
	o := services(generator.Service{Name: orders, URL: "https://orders.example", Upstream: "http://orders.shop.svc:8080"})
	o.Nodes = []string{"https://jeton.jeton.svc:9200"}
	routes, err := generator.Generate("gateway-api", o)
	if err != nil {
		t.Fatal(err)
	}
	manual := testkit.ReadFile(t, "../../docs/protect/gateways-kubernetes.md")
	needed := slices.Concat(service.PathHeaders, service.MethodHeaders, []string{"SCRIPT_NAME", "X-API-Key", "X-Forwarded-For", "Origin", "Access-Control-Request-Method"})
	for key, text := range map[string]string{"allowedHeaders": routes.Text, "headersToExtAuth": manual, "includeRequestHeadersInCheck": manual} {
		list := regexp.MustCompile(key + `:[^[]*\[([^]]*)`).FindStringSubmatch(text)[1]
		patterns := strings.Fields(strings.ToLower(strings.ReplaceAll(list, ",", " ")))
		for _, name := range needed {
			if !slices.ContainsFunc(patterns, func(pattern string) bool { return wildcard.MatchStars(pattern, strings.ToLower(name)) }) {
				t.Errorf("%s lacks %s", key, name)
			}
		}
	}
}
