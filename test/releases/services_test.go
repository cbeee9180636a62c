package releases

import (
	"encoding/json"
	"net/http"
)

const orders = "/_jeton/service/shop/orders"

// check is a request to a service, and the status with which a node answers its gateway.
type check struct {
	Authorization string `json:"authorization"`
	Method        string `json:"method"`
	Path          string `json:"path"` // below /_jeton/check/
	Status        int    `json:"status"`
}

// services are the records of feature level 4 in a cluster, and requests that each setting decides.
type services struct {
	checks []check
	rounds int // how often the checks were sent to a node
}

func newServices(n *node) *services {
	n.do(http.MethodPut, "/_security/role/clerk", `{}`)
	for account, roles := range map[string]string{"shop/web": `[]`, "billing/report": `[]`, "shop/desk": `["clerk","viewer"]`} {
		n.do(http.MethodPut, "/_security/service/"+account, `{"roles":`+roles+`}`)
	}
	web, report := n.createToken("shop/web", "web", ""), n.createToken("billing/report", "report", "")
	desk, narrow := n.createToken("shop/desk", "desk", ""), n.createToken("shop/desk", "narrow", `{"roles":["viewer"]}`)
	n.do(http.MethodPut, orders, `{"description":"Zoë's <orders>","url":"https://orders.example","upstream":"http://127.0.0.1:8080",
		"public":["/healthz"],"allow":{"web":{"accounts":["shop/web"]},"clerks":{"roles":["clerk"]},"unused":{"accounts":["shop/.*"],"methods":["ANY"]},
		"reports":{"accounts":["billing/*"],"methods":["GET"],"paths":["/orders/*/invoice"]}}}`)
	n.do(http.MethodPut, "/_jeton/service/shop/legacy", `{"mode":"observe","forward_keys":true}`)
	n.do(http.MethodPut, "/_jeton/service/shop/open", `{"public":["/"]}`)
	n.do(http.MethodPut, "/_jeton/service/shop/deleted", `{"allow":{"web":{"accounts":["shop/web"]}}}`)
	n.do(http.MethodDelete, "/_jeton/service/shop/deleted", "")
	return &services{checks: []check{
		{web, http.MethodPost, "shop/orders/orders", http.StatusOK},
		{web, http.MethodGet, "shop/orders/orders/7", http.StatusOK},
		{desk, http.MethodGet, "shop/orders/orders", http.StatusOK},
		{narrow, http.MethodGet, "shop/orders/orders", http.StatusForbidden},
		{report, http.MethodGet, "shop/orders/orders/7/invoice", http.StatusOK},
		{report, http.MethodDelete, "shop/orders/orders/7/invoice", http.StatusForbidden},
		{"", http.MethodGet, "shop/orders/healthz", http.StatusOK},
		{"", http.MethodGet, "shop/orders/admin", http.StatusUnauthorized},
		{report, http.MethodGet, "shop/legacy/export", http.StatusOK},
		{"", http.MethodGet, "shop/open/anything", http.StatusOK},
		{web, http.MethodGet, "shop/deleted/", http.StatusForbidden},
	}}
}

// wantHonoured sends the checks to every node.
func (s *services) wantHonoured(nodes ...*node) {
	for _, n := range nodes {
		for _, c := range s.checks {
			if status, text := n.try(c.Authorization, c.Method, "/_jeton/check/"+c.Path, ""); status != c.Status {
				n.t.Errorf("%s %s at %s: %d %s, want %d", c.Method, c.Path, n.name, status, text, c.Status)
			}
		}
		s.rounds++
	}
}

// wantCounted checks that a node reports the calls that all nodes have counted.
func (s *services) wantCounted(n *node) {
	var report struct {
		Callers []struct {
			Account string
			Count   int
		}
	}
	must(n.t, json.Unmarshal(n.get(orders+"/_callers"), &report))
	count := 0
	for _, calls := range report.Callers {
		if calls.Account == "shop/web" {
			count += calls.Count
		}
	}
	if want := 2 * s.rounds; count != want {
		n.t.Errorf("%s reports %d calls of shop/web, want %d", n.name, count, want)
	}
}

// get returns the body of a response that must succeed.
func (n *node) get(path string) json.RawMessage {
	n.t.Helper()
	status, text := n.try(elastic, http.MethodGet, path, "")
	if status != http.StatusOK {
		n.t.Fatalf("GET %s at %s: %d %s", path, n.name, status, text)
	}
	return json.RawMessage(text)
}

// wantLevel4Commands runs the commands that came with feature level 4 against a new node.
func wantLevel4Commands(old string, n *node) {
	n.write("services.yml", "services: {declared/api: {allow: {web: {accounts: [shop/web]}}}}\n")
	n.commands(old, []step{
		{"service create shop/new --observe", "shop/new"},
		{"service list", "shop/orders"},
		{"service show shop/orders", "/orders/*/invoice"},
		{"service callers shop/orders", "billing/report"},
		{"service suggest shop/legacy", "billing/report"},
		{"service explain shop/orders --account billing/report --method GET --path /orders/7/invoice", "reports"},
		{"service delete shop/new", "shop/new"},
		{"apply -f services.yml", "declared/api"},
		{"gateway nginx --services shop/orders", "orders.example"},
	})
}
