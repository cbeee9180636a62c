package resource

import (
	"fmt"
	"testing"

	"jeton/model/service"
)

func withRule(account string, paths ...string) service.Service {
	return service.Service{Allow: map[string]service.Rule{"a": {Accounts: []string{account}, Paths: paths}}}
}

func TestANarrowerPatternNarrowsAServiceAndTheReverseDoesNot(t *testing.T) {
	for _, c := range []struct{ wide, narrow service.Service }{
		{withRule("shop/*"), withRule("shop/web-*")},
		{withRule("*/*"), withRule("shop/web")},
		{withRule("shop/web"), withRule("shop/web", "/orders")},
		{withRule("shop/web", "/orders"), withRule("shop/web", "/orders/open", "/orders/*/invoice")},
		{withRule("shop/web", "/orders/*"), withRule("shop/web", "/orders/open")},
		{service.Service{Public: []string{"/"}}, service.Service{Public: []string{"/healthz"}}},
		{service.Service{Public: []string{"/healthz"}}, service.Service{}},
	} {
		if !NarrowsService(c.wide, c.narrow) || NarrowsService(c.narrow, c.wide) {
			t.Errorf("%v must be narrower than %v", c.narrow, c.wide)
		}
	}
	for _, path := range []string{"/orders-old", "/orders/../admin", "/*/open"} {
		if NarrowsService(withRule("shop/web", "/orders"), withRule("shop/web", path)) {
			t.Errorf("%s counts as a part of /orders", path)
		}
	}
}

func TestTheComparisonOfPatternsIsBounded(t *testing.T) {
	var wide, narrow []string
	for i := range 5000 {
		wide, narrow = append(wide, fmt.Sprint("/p", i)), append(narrow, fmt.Sprint("/p", i, "/open"))
	}
	if !NarrowsService(withRule("shop/web", wide...), withRule("shop/web", append(narrow[:5:5], wide[5:]...)...)) {
		t.Error("five narrower paths among 5,000 are not recognised")
	}
	if NarrowsService(withRule("shop/web", wide...), withRule("shop/web", narrow...)) {
		t.Error("5,000 paths were each compared with thousands of others")
	}
}
