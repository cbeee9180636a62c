//go:build linux && !race && !realtime

package soak_test

import (
	"cmp"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"

	"jeton/internal/testing/spec"
)

func usualRequest(s *spec.State, service string) spec.Request {
	return spec.Request{Service: service, Method: http.MethodGet, Path: "/orders/7/invoice", Header: cmp.Or(s.Services[service].TokenHeader, "Authorization")}
}

// drawRequest returns the usual request half of the time, so that guards see it again.
func drawRequest(random *rand.Rand, s *spec.State, service string) spec.Request {
	r := usualRequest(s, service)
	oneOf := func(values ...string) string { return values[random.IntN(len(values))] }
	if random.IntN(2) == 0 {
		return r
	}
	r.Method = oneOf("GET", "GET", "HEAD", "POST", "DELETE", "OPTIONS")
	r.Path = oneOf("/", "/orders", "/orders/", "/orders/7", "/orders/7/invoice/pdf", "/orders-admin", "/health", "/health/../orders", "/orders/7%2Finvoice")
	r.Header = oneOf(r.Header, r.Header, r.Header, "Authorization", "X-Api-Key", "Api-Token")
	r.Override = oneOf("", "", "", "", "", "POST", "DELETE")
	r.Preflight = r.Method == "OPTIONS" && random.IntN(3) > 0
	return r
}

// requestFor returns a call of the service at a base URL. The credential may be nil.
func requestFor(c *credential, base string, r spec.Request) *http.Request {
	req := newRequest(c, r.Method, base+r.Path, "")
	if c != nil && r.Header != "Authorization" {
		req.Header.Del("Authorization")
		req.Header.Set(r.Header, c.value)
	}
	if r.Override != "" {
		req.Header.Set("X-HTTP-Method-Override", r.Override)
	}
	if r.Preflight {
		req.Header.Set("Origin", "https://app.example")
		req.Header.Set("Access-Control-Request-Method", "POST")
	}
	return req
}

// answerIn reads the response of a node to a gateway, or of the estate's services, which repeat its headers.
func answerIn(resp *http.Response) spec.Answer {
	if resp.StatusCode != http.StatusOK {
		return spec.Answer{}
	}
	return answerOf(resp.Header.Get("Remote-User"), strings.Split(resp.Header.Get("Remote-Groups"), ","))
}

// answerOf leaves out roles that the model does not know, and all but the name of a person.
func answerOf(name string, had []string) spec.Answer {
	name, _, _ = strings.Cut(strings.TrimPrefix(name, "oidc:"), "#")
	return spec.Answer{Passes: true, As: name, Roles: strings.Join(spec.Narrowing(slices.Concat([]string{""}, had)).Of(roles), ",")}
}
