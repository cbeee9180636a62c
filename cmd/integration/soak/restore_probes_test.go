//go:build linux && !race && !realtime

package soak_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"slices"
	"time"

	"jeton/internal/testing/spec"
)

// later is when the services are tried again. Access tokens still work then, and some rules and tokens have expired.
const later = 10 * time.Minute

// An admittedRequest is a request that has passed, or a privilege that _has_privileges has confirmed.
type admittedRequest struct{ credential, request string }

func (a admittedRequest) compare(b admittedRequest) int {
	return cmp.Or(cmp.Compare(a.credential, b.credential), cmp.Compare(a.request, b.request))
}

const askedPrivileges = `{
	"cluster": ["monitor", "manage", "read_security", "read_audit", "manage_token", "manage_security", "all"],
	"index": [{"names": ["logs-1", "logs-old", "other", ".security"], "privileges": ["read", "write", "all"], "allow_restricted_indices": true}],
	"application": [
		{"application": "shop", "privileges": ["view", "edit", "data:read", "data:write", "data:delete"], "resources": ["*", "orders/7"]},
		{"application": "shop2", "privileges": ["view"], "resources": ["*"]}
	]}`

var (
	// A delegation allows the routes of accounts. The last route needs two privileges.
	askedRoutes       = append(below(accountPath, drawnAccounts...), "/_cluster/settings", rolePath+"reader", "/_jeton/backup/_restore")
	askedRequirements = []string{"role=reader&users=true", "role=writer&users=true", "role=auditor&users=true", "privilege=shop:view&users=true", "privilege=shop:edit&users=true"}
	askedRequests     = []spec.Request{
		{Method: "GET", Path: "/orders/7/invoice", Header: "Authorization"},
		{Method: "GET", Path: "/orders/7/invoice", Header: "Api-Token"},
		{Method: "HEAD", Path: "/orders/7/invoice", Header: "Authorization"},
		{Method: "POST", Path: "/orders/7/invoice", Header: "Authorization"},
		{Method: "GET", Path: "/orders", Header: "Authorization"},
		{Method: "DELETE", Path: "/", Header: "Authorization"},
		{Method: "OPTIONS", Path: "/", Header: "Authorization", Preflight: true},
	}
)

// admitted tries every credential that was ever issued, and lets people sign in.
func (d *drawnCluster) admitted() map[admittedRequest]bool {
	all := map[admittedRequest]bool{}
	add := func(credential string, requests ...string) {
		for _, request := range requests {
			all[admittedRequest{credential, request}] = true
		}
	}
	add("no credential", d.atServices(nil)...)
	for _, held := range d.issued {
		add(held.label, d.everywhere(held)...)
	}

	// These requests change the state, so they come last. None of them adds to what another request may do.
	for _, held := range d.issued {
		for _, account := range drawnAccounts {
			if _, isJWT := d.claims[held]; isJWT && d.exchange(held, spec.Login{Account: account}).Access != "" {
				add(held.label, "a login as "+account)
			}
		}
	}
	for _, held := range d.refreshTokens {
		if d.requestRefresh(held).ok {
			add(held.label, "a refresh")
		}
	}
	signIn := func(name string, in []string) {
		if session := d.signIn(name, in); session != "" {
			add(fmt.Sprint("a new session of ", name, " with the groups ", in), d.atAPI(&credential{value: session}, "")...)
		}
	}
	for i, in := range [][]string{nil, groups[:1], groups[1:], groups} {
		signIn(fmt.Sprint("new-user", i), in)
	}
	for _, name := range people {
		signIn(name, d.groups[name])
	}
	return all
}

// admittedByChoice returns what the holders of some JWTs can do after a login. If several trusts match a JWT, Jeton
// refuses it as a bearer token or prefers one trust, and only a login can choose. So deleting one of these trusts
// may admit the bearer token, but gives its holder no further access.
func (d *drawnCluster) admittedByChoice() map[admittedRequest]bool {
	all := map[admittedRequest]bool{}
	for _, held := range slices.DeleteFunc(slices.Clone(d.issued), func(c *credential) bool { return d.trustsOf(d.claims[c]) < 2 }) {
		for _, account := range drawnAccounts {
			for _, only := range []spec.Narrowing{nil, roles, roles[:1], roles[1:]} {
				if token := d.exchange(held, spec.Login{Account: account, Only: only}).Access; token != "" {
					for _, request := range d.everywhere(&credential{value: token}) {
						all[admittedRequest{held.label, request}] = true
					}
				}
			}
		}
	}
	return all
}

// trustsOf counts the trusts that match these claims.
func (d *drawnCluster) trustsOf(stated claims) (count int) {
	for trust := range d.node.Load().state.Current().AllTrusts() {
		matches := true
		for name, pattern := range trust.Claims {
			matched, _ := path.Match(pattern, stated[name]) // the patterns are valid
			matches = matches && matched
		}
		if matches {
			count++
		}
	}
	return count
}

func (d *drawnCluster) everywhere(held *credential) []string {
	admitted := slices.Concat(d.atAPI(held, ""), d.atServices(held))
	if held.user != "" || is[spec.AccessToken](held.Credential) {
		for _, user := range drawnUsers {
			admitted = append(admitted, d.atAPI(held, user)...)
		}
	}
	return admitted
}

// atAPI tries Jeton's API and a gateway's requirements, as the holder or by running as a user.
func (d *drawnCluster) atAPI(held *credential, runAs string) (admitted []string) {
	var as string
	if runAs != "" {
		as = "as " + runAs + ": "
	}
	try := func(method, target, body, requirement string) *http.Response {
		req := newRequest(held, method, target, body)
		for name, value := range map[string]string{"es-security-runas-user": runAs, "X-Jeton-Require": requirement} {
			if value != "" {
				req.Header.Set(name, value)
			}
		}
		resp := d.mustSend(req)
		if resp.StatusCode == http.StatusOK || resp.StatusCode == http.StatusNotFound {
			admitted = append(admitted, as+method+" "+target+" "+requirement)
		}
		return resp
	}
	resp := try(http.MethodPost, userPath+"_has_privileges", askedPrivileges, "")
	if resp.StatusCode != http.StatusOK {
		return nil
	}
	var privileges any
	d.must(json.NewDecoder(resp.Body).Decode(&privileges))
	admitted = append(admitted, granted(as+"has", privileges)...)
	for _, route := range askedRoutes {
		try(http.MethodGet, route, "", "")
	}
	for _, requirement := range askedRequirements {
		try(http.MethodGet, "/_jeton/auth/", "", requirement)
	}
	return admitted
}

// granted returns the keys that lead to each true in some JSON.
func granted(keys string, value any) (found []string) {
	if value == true {
		return []string{keys}
	}
	object, _ := value.(map[string]any)
	for key, inner := range object {
		found = append(found, granted(keys+" "+key, inner)...)
	}
	return found
}

// atServices tries each service now, and after some rules have expired. The credential may be nil.
func (d *drawnCluster) atServices(held *credential) (admitted []string) {
	now := d.now()
	defer d.clock.Store(now.UnixMilli())
	for wait, requests := range map[time.Duration][]spec.Request{0: askedRequests, later: askedRequests[:1]} {
		d.clock.Store(now.Add(wait).UnixMilli())
		for _, r := range requests {
			for _, r.Service = range drawnServices {
				if answerIn(d.mustSend(requestFor(held, "/_jeton/check/"+r.Service, r))).Passes {
					admitted = append(admitted, fmt.Sprintf("%+v after %s", r, wait))
				}
			}
		}
	}
	return admitted
}
