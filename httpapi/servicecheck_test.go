package httpapi

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// ordersWorld has shop/orders, which admits apps/worker to GET /orders, and shop/open, which admits it to everything.
func ordersWorld(t *testing.T) *world {
	w := newWorld()
	for _, request := range []string{
		`PUT /_jeton/service/shop/orders {"public":["/healthz"],"allow":{"read":{"accounts":["apps/worker"],"methods":["GET"],"paths":["/orders"]}}}`,
		`PUT /_jeton/service/shop/open {"allow":{"all":{"accounts":["apps/*"]}}}`,
		`PUT /_jeton/service/shop/reads {"allow":{"get":{"accounts":["apps/*"],"methods":["GET"]}}}`,
	} {
		if a := w.ask(request); a.Code != http.StatusOK {
			t.Fatal(a.Body)
		}
	}
	return w
}

func TestAGatewayStatesTheServiceAndTheCallersRequest(t *testing.T) {
	w := ordersWorld(t)
	address := serve(t, w.with(Config{}))
	const (
		byQuery, byHeader = "GET /_jeton/auth?service=shop/orders", "\nX-Jeton-Require: service=shop/orders"
		worker, nobody    = "\nAuthorization: Bearer $worker", "\nAuthorization: none"
	)
	stating := func(method, uri string) string {
		return "\nX-Forwarded-Method: " + method + "\nX-Forwarded-Uri: " + uri
	}
	reading := stating("GET", "/orders/7?a=b")
	for request, want := range map[string]string{
		byQuery + reading + worker:                                          "200 apps/worker",
		byQuery + reading + nobody:                                          "401",
		byQuery + reading:                                                   "403", // a user
		byQuery + reading + nobody + "\nX-Api-Key: $worker":                 "200 apps/worker",
		byQuery + reading + "\nAuthorization: \nX-Api-Key: $worker":         "200 apps/worker",
		byQuery + reading + "\nAuthorization: Bearer x\nX-Api-Key: $worker": "401",
		byQuery + reading + worker + worker:                                 "401",
		byQuery + reading + reading + worker:                                "403",
		byQuery + stating("DELETE", "/orders") + worker:                     "403",
		byQuery + stating("GET", "/orders/%2e%2e/admin") + worker:           "403",
		byQuery + stating("POST", "/healthz") + worker:                      "200",
		byQuery + stating("GET", "/healthz/../orders") + nobody:             "401",
		byQuery + worker: "403",
		byQuery + "&account=*" + reading + worker:         "403",
		byQuery + "&service=shop/open" + reading + worker: "403",
		byQuery + "&challenge=basic" + reading + worker:   "200 apps/worker",
		"GET /_jeton/auth?service=shop/open" + worker:     "200 apps/worker",
		"GET /_jeton/auth?service=shop/*" + worker:        "403",

		// The generated configurations ask with a method and a path of their own.
		"GET /_jeton/auth/" + byHeader + reading + worker:                                           "200 apps/worker",
		"GET /_jeton/auth/?headers=1" + byHeader + reading + worker:                                 "200 apps/worker",
		"GET /_jeton/auth/\nX-Jeton-Require: service=shop/reads" + stating("DELETE", "/a") + worker: "403",
		"GET /_jeton/auth/\nX-Jeton-Require: service=shop/reads" + worker:                           "403",

		// Envoy repeats the caller's request, and may pass on its headers.
		"GET /_jeton/auth//orders/7?a=b" + byHeader + reading + worker:                    "200 apps/worker",
		"GET /_jeton/auth/orders/7?a=b" + byHeader + reading + worker:                     "200 apps/worker",
		"PUT /_jeton/auth/orders/7?a=b" + byHeader + reading + worker:                     "403",
		"GET /_jeton/auth/admin/healthz" + byHeader + stating("GET", "/healthz") + nobody: "401",

		"GET /_jeton/check/shop/orders/orders/7?service=shop/none" + worker:                  "200 apps/worker",
		"HEAD /_jeton/check/shop/orders/orders" + worker:                                     "200 apps/worker",
		"PUT /_jeton/check/shop/orders/healthz" + nobody:                                     "200",
		"PUT /_jeton/check/shop/orders/orders" + reading + worker:                            "403",
		"GET /_jeton/check/shop/orders/admin\nX-Jeton-Require: account=*" + reading + worker: "403",
		"GET /_jeton/check/shop/orders" + stating("GET", "/healthz") + nobody:                "401",
		"GET /_jeton/check/shop/reads" + worker:                                              "403",
		"GET /_jeton/check/shop/reads/" + worker:                                             "200 apps/worker",
		"GET /_jeton/check/shop/open?a=/b" + worker:                                          "200 apps/worker",
		"GET /_jeton/check/shop/orders/../open/" + worker:                                    "403",
		"GET /_jeton/check/shop/orders/%2e%2e/open/" + worker:                                "403",
		"GET /_jeton/check/shop/orders//healthz" + nobody:                                    "401",
		"GET /_jeton/check/shop/%6Fpen/" + worker:                                            "403",
		"GET /_jeton/check/shop%2Fopen/" + worker:                                            "403",
		"GET /_jeton/check/" + worker:                                                        "403",
		"OPTIONS /_jeton/check/shop/orders/orders" + nobody:                                  "401",
		"OPTIONS http://jeton/_jeton/check/shop/orders/orders" + nobody:                      "401",
		"GET http://jeton/_jeton/check/shop/orders/orders" + worker:                          "200 apps/worker",
	} {
		a := exchange(t, address, request)
		if got := strings.TrimSpace(fmt.Sprint(a.status, " ", a.header.Get("Remote-User"))); got != want || a.body != "" {
			t.Errorf("%s\n%s %s, want %s", request, got, a.body, want)
		}
		// A gateway overwrites the caller's headers only with those that it gets.
		for _, name := range append(identityHeaders[:], "Authorization", keyHeader) {
			if present := a.header[name] != nil; present != (a.status == http.StatusOK) {
				t.Errorf("%s\n%d, and %s is present: %t", request, a.status, name, present)
			}
		}
		if value := cmp.Or(a.header.Get("Authorization"), a.header.Get(keyHeader)); value != "" {
			t.Errorf("%s\nthe service gets the credential", request)
		}
	}
}

func TestARuleNeverWidensByAccident(t *testing.T) {
	w := newWorld()
	for rule, want := range map[string]string{
		`{"accounts":["a/b"],"paths":[]}`:                   "[paths] is empty",
		`{"accounts":["a/b"],"paths":null}`:                 "VALUE_NULL",
		`{"accounts":["a/b"],"path":["/a"]}`:                "[path]",
		`{"accounts":["a/b"],"paths":["/a"],"paths":["/"]}`: "paths",
		`{"accounts":["a/b"]},"r":{"accounts":["*/*"]}`:     "Duplicate",
		`{"accounts":["a/b"],"methods":[null]}`:             "methods",
		`null`:                                              "",
	} {
		a := w.ask(`PUT /_jeton/service/shop/orders {"allow":{"r":` + rule + `}}`)
		if a.Code != http.StatusBadRequest || !strings.Contains(a.Body.String(), want) {
			t.Errorf("%s: %d %s", rule, a.Code, a.Body)
		}
	}
}
