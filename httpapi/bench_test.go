package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/model/service"
)

// BenchmarkCredentials lists 100,000 tokens of one account.
func BenchmarkCredentials(b *testing.B) {
	w := newWorld()
	for i := range 100_000 {
		entry, err := fsm.Encode(fsm.Proposal{ID: fmt.Sprint(i), Seen: w.log.state.Index(), Command: &fsm.CreateServiceToken{
			Token: fsm.ServiceToken{Account: "elastic/kibana", Name: fmt.Sprint("token-", i), Creator: fsm.Creator{Principal: "elastic", Realm: "reserved"}},
		}})
		must(err)
		must(w.log.state.Apply(w.log.state.Index()+1, entry))
	}
	h := New(w.with(Config{}))
	for _, query := range []string{"", "?detail", "?pretty"} {
		b.Run(query, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				request := httptest.NewRequest(http.MethodGet, "/_security/service/elastic/kibana/credential"+query, nil)
				request.Header.Set("Authorization", asElastic)
				h.ServeHTTP(&discard{header: http.Header{}}, request)
			}
		})
	}
}

// discard is a client that only counts.
type discard struct {
	header http.Header
	bytes  int
}

func (d *discard) Header() http.Header { return d.header }
func (d *discard) WriteHeader(int)     {}
func (d *discard) Write(p []byte) (int, error) {
	d.bytes += len(p)
	return len(p), nil
}

// BenchmarkGateway is a check as the generated configurations ask for it, without a network.
func BenchmarkGateway(b *testing.B) {
	h := handlerOf(newWorld())
	for name, authorization := range map[string]string{
		"service token": known("Bearer $worker"),
		"access token":  known("Bearer $access"),
		"password":      strings.TrimPrefix(basicHeader("git", "$worker"), "Authorization: "),
	} {
		b.Run(name, func(b *testing.B) {
			request := httptest.NewRequest(http.MethodGet, gatewayPath+"/", nil)
			request.Header = http.Header{"Authorization": {authorization}, requireHeader: {"role=viewer,superuser,editor&users=true"}}
			b.ReportAllocs()
			for b.Loop() {
				client := &discard{header: http.Header{}}
				if h.ServeHTTP(client, request); client.header["Remote-User"] == nil {
					b.Fatal("refused")
				}
			}
		})
	}
}

// BenchmarkServiceCheck compares service= with account=. Each service has 20 rules, of which the last
// admits the request, and the requests go to all services in rotation.
func BenchmarkServiceCheck(b *testing.B) {
	rules := map[string]service.Rule{"the-last": {Accounts: []string{"apps/worker"}, Methods: []string{"GET"}, Paths: []string{"/orders/*/invoice"}}}
	for i := range 19 {
		rules[fmt.Sprint("rule-", i)] = service.Rule{Accounts: []string{fmt.Sprintf("team-%d/*", i)}, Methods: []string{"GET"}, Paths: []string{"/orders"}}
	}
	fields, err := json.Marshal(service.Service{Mode: service.Enforce, Public: []string{"/healthz"}, Allow: rules})
	must(err)
	for _, count := range []int{1000, 10_000} {
		w := newWorld()
		requirements := map[string][]string{}
		for i := range count {
			name := fmt.Sprintf("shop/api-%d", i*7919%count)
			w.storeService(name, fields)
			requirements["service"] = append(requirements["service"], "service="+name)
			requirements["account"] = append(requirements["account"], "account=apps/worker")
		}
		h, request := handlerOf(w), httptest.NewRequest(http.MethodGet, gatewayPath+"/", nil)
		request.Header = http.Header{"Authorization": {known("Bearer $worker")}, "X-Forwarded-Method": {"GET"}, forwardedURIHeader: {"/orders/7/invoice?page=2"}}
		for _, kind := range []string{"account", "service"} {
			check := func(b *testing.B, i int) {
				request.Header[requireHeader] = requirements[kind][i%count:][:1]
				client := &discard{header: http.Header{}}
				if h.ServeHTTP(client, request); client.header["Remote-User"] == nil {
					b.Fatal("refused")
				}
			}
			b.Run(fmt.Sprintf("%s/%d", kind, count), func(b *testing.B) {
				for i := range count { // compiles the rules
					check(b, i)
				}
				b.ReportAllocs()
				for i := 0; b.Loop(); i++ {
					check(b, i)
				}
			})
		}
	}
}

// BenchmarkTemporaryRule measures a check by the last of 20 rules. Each case gives different rules an expiry.
func BenchmarkTemporaryRule(b *testing.B) {
	const own = 19
	for _, c := range []struct {
		name      string
		temporary []int
	}{{"none", nil}, {"of-other-callers", []int{0, 5, 10}}, {"of-this-caller", []int{own}}} {
		rules := map[string]service.Rule{}
		for i := range own + 1 {
			rule := service.Rule{Accounts: []string{fmt.Sprintf("team-%d/*", i)}, Methods: []string{"GET"}, Paths: []string{"/orders"}}
			if i == own {
				rule.Accounts = []string{"apps/worker"}
			}
			if slices.Contains(c.temporary, i) {
				rule.Expires = time.Now().AddDate(1, 0, 0)
			}
			rules[fmt.Sprintf("rule-%02d", i)] = rule
		}
		fields, err := json.Marshal(service.Service{Mode: service.Enforce, Allow: rules})
		must(err)
		w := newWorld()
		w.storeService("shop/api", fields)
		h, request := handlerOf(w), httptest.NewRequest(http.MethodGet, "/_jeton/check/shop/api/orders/7", nil)
		request.Header.Set("Authorization", known("Bearer $worker"))
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				client := &discard{header: http.Header{}}
				if h.ServeHTTP(client, request); client.header["Remote-User"] == nil {
					b.Fatal("refused")
				}
			}
		})
	}
}

func (w *world) storeService(name string, fields []byte) {
	entry, err := fsm.Encode(fsm.Proposal{ID: name, Seen: w.log.state.Index(), Command: &fsm.PutRecord{
		Record: fsm.Record{Kind: "service", Name: name, Fields: fsm.Fields{Level: fsm.GenericLevel, JSON: fields}},
	}})
	must(err)
	must(w.log.state.Apply(w.log.state.Index()+1, entry))
}
