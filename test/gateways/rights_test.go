package gateways

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
)

// documentedRights returns the map of docs/reference/gateways.md, and its lines for the two locations.
func documentedRights(t *testing.T) (rights, location, require string) {
	_, section, _ := strings.Cut(testkit.ReadFile(t, "../../docs/reference/gateways.md"), "#### Different rights")
	_, block, _ := strings.Cut(section, "```nginx\n")
	block, _, _ = strings.Cut(block, "```")
	parts := strings.Split(block, "\n\n")
	if len(parts) != 3 {
		t.Fatalf("docs/reference/gateways.md has no rights for nginx in three parts: %q", block)
	}
	return parts[0], parts[1], parts[2]
}

func TestNginxGivesEachProgramItsOwnRights(t *testing.T) {
	need(t, "nginx")
	s := newSite(t, 1, withTLS)
	service := newService(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.RequestURI) }))
	tokens := map[string]string{}
	for _, name := range []string{"report", "shop", "stock"} {
		tokens[name] = s.create(t, "apps/"+name)
	}
	rights, location, require := documentedRights(t)
	config, err := generator.Generate("nginx", s.complete(generator.Options{Service: service}))
	if err != nil {
		t.Fatal(err)
	}
	address := testkit.FreeAddress(t)
	edited := strings.NewReplacer("listen 80;", "listen "+address+";", "proxy_pass http://jeton_80_service;", location+"\n",
		`proxy_set_header X-Jeton-Require "account=apps/ci";`, require).Replace(config.Text)
	g := nginx.run(t, address, rights+"\n"+edited, "", s.CACert())
	for _, r := range []struct {
		who, method, path string
		want              string // the path that the service gets, or the status
	}{
		{"report", "GET", "/orders", "/orders"},
		{"report", "GET", "/orders/7?full=yes", "/orders/7?full=yes"},
		{"report", "POST", "/orders/7", "403"},
		{"report", "GET", "/stock/7", "403"},
		{"shop", "POST", "/orders/7", "/orders/7"},
		{"shop", "GET", "/orders/7", "/orders/7"},
		{"stock", "DELETE", "/stock/7", "/stock/7"},
		{"stock", "GET", "/orders", "403"},
		{"shop", "GET", "/", "403"},
		// Other spellings of paths that the caller may not use.
		{"report", "GET", "/orders/../stock/7", "403"},
		{"report", "GET", "/orders/%2e%2e/stock/7", "403"},
		{"report", "GET", "/orders%2f..%2fstock/7", "403"},
		{"report", "GET", "/orders/..;/stock/7", "403"},
		{"report", "GET", "/orders/..%5cstock/7", "403"},
		{"report", "GET", "/orders-secret", "403"},
		{"report", "GET", "/stock?/orders/", "403"},
		{"report", "GET", "/stock%3f/orders/", "403"},
		{"report", "GET", "/_auth", "403"},
		{"report", "GET /orders/ ", "/stock", "400"},
		{"report", "get", "/orders", "400"},
		// A service that compares prefixes would take this for a path below /stock.
		{"report", "GET", "/stock/../orders/7", "/orders/7"},
		{"report", "GET", "//orders/./7", "/orders/7"},
	} {
		answer := g.askRaw(r.method, r.path, tokens[r.who])
		got := answer.body
		if answer.status != http.StatusOK {
			got = fmt.Sprint(answer.status)
		}
		if got != r.want {
			t.Errorf("%s, %s %s: %s, want %s", r.who, r.method, r.path, got, r.want)
		}
	}
}
