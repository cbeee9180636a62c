package httpapi

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/auth/audit"
)

func basicHeader(user, password string) string {
	return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+known(password)))
}

func handlerOf(w *world) http.Handler { return New(w.with(Config{})) }

func TestATokenPassesAGatewayAsThePasswordOfAnyName(t *testing.T) {
	h := handlerOf(newWorld())
	for _, user := range []string{"", "git", "__token__", "elastic", "apps/other"} {
		res := get(h, gatewayPath+"?account=apps/worker", basicHeader(user, "$worker"))
		if res.StatusCode != http.StatusOK || res.Header.Get("Remote-User") != "apps/worker" {
			t.Errorf("%q: %s for %q", user, res.Status, res.Header.Get("Remote-User"))
		}
	}
	for uri, want := range map[string]map[string]int{
		gatewayPath + "?account=*":              {"$wrong": 401, "$access": 403, "$old_access": 401},
		gatewayPath + "?role=viewer&users=true": {"$worker": 200},
		"/_security/_authenticate":              {"$worker": 401},
	} {
		for password, status := range want {
			if res := get(h, uri, basicHeader("git", password)); res.StatusCode != status {
				t.Errorf("%s with %s: %s, want %d", uri, password, res.Status, status)
			}
		}
	}
}

func TestAGatewayWithoutUsersDoesNotRevealWhetherAPasswordIsRight(t *testing.T) {
	h := handlerOf(newWorld())
	for query, want := range map[string]int{"?role=superuser": 403, "?role=superuser&challenge=basic": 401} {
		for _, header := range []string{"Authorization: " + asElastic, basicHeader("elastic", "a wrong password")} {
			if res := get(h, gatewayPath+query, header); res.StatusCode != want {
				t.Errorf("%s: %s, want %d", query, res.Status, want)
			}
		}
	}
}

func TestAGatewayCanOfferBasicAlone(t *testing.T) {
	h := handlerOf(newWorld())
	for _, header := range []string{"Accept: */*", "Authorization: Bearer", basicHeader("git", "$wrong"), basicHeader("git", "")} {
		res := get(h, gatewayPath+"/", requireHeader+": account=*&challenge=basic", header)
		offered := res.Header["WWW-Authenticate"] //nolint:staticcheck // a recorder keeps the spelling
		if res.StatusCode != http.StatusUnauthorized || !slices.Equal(offered, []string{gatewayBasicChallenge}) {
			t.Errorf("%s: %s offers %q", header, res.Status, offered)
		}
	}
	for _, query := range []string{"?challenge=basic", "?account=*&challenge=digest"} {
		if res := get(h, gatewayPath+query, "Authorization: Bearer $worker"); res.StatusCode != http.StatusForbidden {
			t.Errorf("%s: %s", query, res.Status)
		}
	}
}

func TestARequirementCanNameARoleWithAComma(t *testing.T) {
	want, err := parseRequirement("role=" + url.QueryEscape(`viewer,reports\,superuser,a\b`))
	if err != nil || !slices.Equal(want.Conditions[0].Values, []string{"viewer", "reports,superuser", `a\b`}) {
		t.Errorf("%q %v", want.Conditions, err)
	}
}

// events is an audit log in memory.
type events struct{ recorded []audit.Event }

func (*events) Wants(k audit.Kind) bool        { return k != audit.AuthenticationSuccess }
func (e *events) Record(event audit.Event)     { e.recorded = append(e.recorded, event) }
func (*events) Latest() ([]audit.Entry, error) { return nil, nil }

func TestTheAuditLogHasWhatTheGatewayRequiredAndClaimed(t *testing.T) {
	const require, forwardedFor = requireHeader + ": account=apps/*", "X-Forwarded-For: 198.51.100.1, 192.0.2.7"
	for gateway, request := range map[string][]string{
		"nginx": {gatewayPath + "/", require, "X-Forwarded-Host: example.com", "X-Forwarded-Method: GET", "X-Forwarded-Uri: /orders?key=secret"},
		"Envoy": {gatewayPath + "/orders?key=secret", require},
		"ingress-nginx": {
			gatewayPath + "?account=apps/*", "X-Original-Method: GET", "X-Original-URL: https://example.com/orders?key=secret",
		},
	} {
		for _, credential := range []string{"$worker", "$fleet", "$wrong"} {
			log := new(events)
			h := handlerOf(newWorld(func(c *auth.Config) { c.Auditor = log }))
			get(h, request[0], append(request[1:], forwardedFor, "Authorization: Bearer "+credential)...)
			want := audit.Gateway{Requirement: "account=apps/*", Address: "192.0.2.7", Host: "example.com", Method: "GET", Path: "/orders"}
			if len(log.recorded) != 1 || log.recorded[0].Gateway != want || strings.Contains(log.recorded[0].Origin.Query, "secret") {
				t.Errorf("%s with %s: %+v", gateway, credential, log.recorded)
			}
		}
	}
}
