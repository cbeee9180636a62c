package service

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func settings(t *testing.T, text string) Service {
	t.Helper()
	s := Service{Mode: Enforce}
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestTheFirstRuleThatHoldsAdmitsARequest(t *testing.T) {
	p := Compile(settings(t, `{"allow": {
		"web":     {"accounts": ["shop/web", "shop/app-*"]},
		"reports": {"accounts": ["billing/*"], "methods": ["GET", "POST"], "paths": ["/orders/*/invoice", "/stock"]},
		"probe":   {"accounts": ["ops/probe"], "methods": ["HEAD"]},
		"senior":  {"accounts": ["shop/*"], "roles": ["admin", "owner"]},
		"tracers": {"roles": ["trace"], "paths": ["/"]}}}`))
	for _, c := range []struct{ account, role, method, target, want string }{
		{"shop/web", "", "DELETE", "/anything/../at/all", "web"},
		{"shop/web", "", "", "", "web"},
		{"shop/app-1", "", "GET", "/", "web"},
		{"shop/web", "owner", "GET", "/", "senior"},
		{"shop/web2", "", "GET", "/", ""},
		{"ads/web", "owner", "GET", "/", ""},
		{"billing/a", "", "POST", "/stock?page=2", "reports"},
		{"billing/a", "", "HEAD", "/orders/7/invoice", "reports"},
		{"billing/a", "", "get", "/stock", ""},
		{"billing/a", "", "PUT", "/stock", ""},
		{"billing/a", "", "GET", "/orders", ""},
		{"billing/a", "", "", "/stock", ""},
		{"billing/a", "", "GET", "", ""},
		{"ops/probe", "", "HEAD", "", "probe"},
		{"ops/probe", "", "GET", "/", ""},
		{"any/body", "trace", "", "/a", "tracers"},
		{"any/body", "trace", "GET", "", ""},
	} {
		if got, _ := p.Admits(Caller{Account: c.account, Roles: strings.Fields(c.role)}, Request{Method: c.method, Target: c.target}); got != c.want {
			t.Errorf("%+v: admitted by %q", c, got)
		}
	}
}

func TestEachFaultOfTheSettingsIsNamed(t *testing.T) {
	rule := func(more string) string { return `{"allow": {"r": {"accounts": ["a/b"], ` + more + `}}}` }
	for text, want := range map[string]string{
		`{}`: "",
		`{"url": "HTTPS://Orders.example:8443/v1/", "upstream": "http://[::1]:8080/", "public": ["/", "/caf%C3%A9/*", "/it's"]}`: "",

		`{"mode": "off"}`:                           "[mode] must be",
		`{"url": "orders.example"}`:                 "[url] must be",
		`{"url": "https://a:b@orders.example"}`:     "[url] must be",
		`{"url": "https://orders.example?a"}`:       "[url] must be",
		`{"url": "https://orders.example:65536"}`:   "[url] must be",
		`{"url": "https://orders.example/a/../b"}`:  "[url] must be",
		`{"url": "https://orders.example/a;}"}`:     "[url] must be",
		`{"url": "https://*.example"}`:              "[url] must be",
		`{"upstream": "http://127.0.0.1/a"}`:        "[upstream] must have",
		`{"upstream": "http://$host"}`:              "[upstream] must have",
		`{"upstream": "http://a\n"}`:                "[upstream] must have",
		`{"public": ["healthz"]}`:                   "begin with /",
		`{"public": [""]}`:                          "begin with /",
		`{"public": ["/a/../b"]}`:                   "dot segment",
		`{"public": ["/a?b"]}`:                      "?",
		`{"public": ["/a/%3F"]}`:                    "?",
		`{"public": ["/a%2523/b"]}`:                 "#",
		`{"public": ["/a/%2a"]}`:                    "encoded *",
		`{"public": ["/a*"]}`:                       "whole segment",
		`{"public": ["/a/**"]}`:                     "whole segment",
		`{"public": ["/a/{id}"]}`:                   "not a name in braces",
		`{"public": ["/a/:id"]}`:                    "not a name in braces or after a colon",
		`{"public": ["/a,/b"]}`:                     "be one path",
		`{"public": ["/a,b/c:run"]}`:                "",
		`{"allow": {"a b": {"roles": ["r"]}}}`:      "the rule [a b] needs a different name",
		`{"allow": {"r": {}}}`:                      "must name [accounts] or [roles]",
		`{"allow": {"r": {"methods": ["GET"]}}}`:    "must name [accounts] or [roles]",
		`{"allow": {"r": {"accounts": []}}}`:        "[accounts] is empty",
		`{"allow": {"r": {"accounts": ["*"]}}}`:     "NAMESPACE/SERVICE",
		`{"allow": {"r": {"accounts": ["a/b,c"]}}}`: "NAMESPACE/SERVICE",
		rule(`"roles": []`):                         "[roles] is empty",
		rule(`"methods": []`):                       "[methods] is empty",
		rule(`"paths": []`):                         "[paths] is empty",
		rule(`"roles": [""]`):                       "the name of a role",
		rule(`"methods": ["get"]`):                  "in capitals",
		rule(`"methods": ["*"]`):                    "leave the key out",

		rule(`"paths": ["/` + strings.Repeat("a", maxValue) + `"]`):      "more than 512 bytes",
		rule(`"paths": [` + strings.Repeat(`"/a",`, maxValues) + `"/"]`): "5000 values",
		`{"description": "` + strings.Repeat("é", 1001) + `"}`:           "[description]",
	} {
		if got := strings.Join(settings(t, text).CheckForm(""), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%.100s: %q, want %q", text, got, want)
		}
	}
}

func TestSpellingsOfAURLHaveOneNormalForm(t *testing.T) {
	for want, spellings := range map[string][]string{
		"https://orders.example:443":    {"https://orders.example", "HTTPS://Orders.Example./", "https://orders.example:0443/"},
		"http://orders.example:80":      {"http://orders.example", "http://orders.example:80"},
		"https://orders.example:443/V1": {"https://orders.example/V1/"},
		"http://[::1]:8080":             {"http://[::1]:8080/"},
		"":                              {"", "orders", "urn:orders", "https://orders.example:0"},
	} {
		for _, text := range spellings {
			if got := NormalURL(text); got != want {
				t.Errorf("%s: %q, want %q", text, got, want)
			}
		}
	}
}

func TestAnExplanationNamesWhatEachRuleOfTheCallerLacks(t *testing.T) {
	p := Compile(settings(t, `{"allow": {
		"other": {"accounts": ["ads/*"]},
		"read":  {"accounts": ["shop/web"], "methods": ["GET"]},
		"stock": {"accounts": ["shop/*"], "paths": ["/stock"]},
		"write": {"roles": ["writer"]}}}`))
	got := p.Explain(Caller{Account: "shop/web", Roles: []string{"reader"}}, Request{Method: "PUT", Target: "/stock/../a"}, Sight{Rules: true, Roles: true})
	want := `{refused  false [The rule [read] admits only the methods [GET]. The rule [stock] admits only paths at or below [/stock]. ` +
		`The rule [write] needs one of the roles [writer], and the credential has [reader]. The path matches no pattern, because`
	if !strings.HasPrefix(fmt.Sprint(got), want) {
		t.Errorf("got %v\nwant %s", got, want)
	}
}
