//go:build linux && !race && !realtime

package soak_test

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"jeton/internal/testing/spec"
	"jeton/internal/testing/testissuer"
)

// A drawnCluster is a calendar whose steps send requests without a model. A refused request is only left out.
type drawnCluster struct {
	*calendar
	kinds  []recordKind
	bodies map[string]fields   // of each path's last accepted PUT
	groups map[string][]string // of each person's last sign-in
	claims map[*credential]claims
	saved  []string // backups

	refreshTokens []*credential
}

type (
	// fields has JSON by key. A dot in a key nests objects, and an empty value leaves the key out.
	fields map[string]string
	claims map[string]string
)

// A recordKind has the paths of some records, and the choices for each of their fields. A new record takes the first.
type recordKind struct {
	paths   []string
	choices map[string][]string
}

var (
	drawnRoles    = []string{"reader", "writer", "auditor"}
	drawnAccounts = accounts[:2]
	drawnServices = services[:2]
	drawnUsers    = slices.Concat(users, []string{"kibana_system"})
)

const (
	rolePath      = "/_security/role/"
	privilegePath = "/_security/privilege"
	accountPath   = "/_security/service/"
	userPath      = "/_security/user/"
	otherIssuer   = "https://other-platform.example"
)

var restoreSteps = []step{
	{name: "change a role", weight: 8, do: changeRecord(rolePath)},
	{name: "change a privilege", weight: 5, do: changeRecord(privilegePath)},
	{name: "change an account", weight: 3, do: changeRecord(accountPath)},
	{name: "change a user", weight: 3, do: changeRecord(userPath)},
	{name: "change a service", weight: 8, do: changeRecord("/_jeton/service/")},
	{name: "change a mapping", weight: 5, do: changeRecord("/_security/role_mapping/")},
	{name: "change an issuer", weight: 2, do: changeRecord("/_jeton/issuer/"), often: []string{"log in"}},
	{name: "change a trust", weight: 5, do: changeRecord("/credential/trust/"), often: []string{"log in"}},
	{name: "change a token", weight: 3, do: withRecords((*drawnCluster).changeToken)},
	{name: "change a password", weight: 1, do: withRecords((*drawnCluster).changePassword)},
	{name: "log in", weight: 4, do: withRecords((*drawnCluster).logIn)},
	{name: "invalidate a token", weight: 1, do: withRecords((*drawnCluster).invalidate)},
	{name: "change a person", weight: 2, do: withRecords((*drawnCluster).changePerson)},
	{name: "edit the files", weight: 1, do: withRecords((*drawnCluster).editFiles), rare: true},
	{name: "bring back", weight: 1, do: withRecords((*drawnCluster).bringBack), rare: true},
}

func withRecords(do func(*drawnCluster)) func(*run) { return func(r *run) { do(r.calendar.drawn) } }

func below(prefix string, names ...string) (paths []string) {
	for _, name := range names {
		paths = append(paths, prefix+name)
	}
	return paths
}

// recordKinds takes the platform's two keys. Most choices are wider or narrower than another choice of their field.
func (d *drawnCluster) recordKinds(keys []json.RawMessage) []recordKind {
	roleLists := []string{`["reader","writer"]`, `["reader"]`, `["writer"]`, `["auditor"]`, `["reader","writer","auditor"]`, `["monitoring_user"]`, `[]`}
	expiring := func(after time.Duration) string {
		return fmt.Sprintf(`{"accounts":["shop/*"],"expires":%q}`, d.now().Add(after).Format(time.RFC3339))
	}
	rules := []string{
		`{"accounts":["shop/web"]}`, "", `{"accounts":["shop/*"]}`, `{"accounts":["*/*"]}`, `{"accounts":["shop/*"],"roles":["writer"]}`,
		`{"roles":["reader"]}`, `{"roles":["reader","auditor"]}`, `{"people":["reader"]}`, `{"people":["reader","writer"]}`,
		`{"accounts":["shop/*"],"methods":["GET"]}`, `{"accounts":["shop/*"],"methods":["HEAD"]}`, `{"accounts":["shop/*"],"methods":["GET","POST"]}`,
		`{"accounts":["shop/*"],"paths":["/orders"]}`, `{"accounts":["shop/*"],"paths":["/orders/*/invoice"]}`,
		expiring(-time.Hour), expiring(later / 2), expiring(2 * later),
	}
	const staff, ops, anybody = `{"field":{"groups":"staff"}}`, `{"field":{"groups":"ops"}}`, `{"field":{"username":"*"}}`
	index := func(names, privileges string, restricted bool) string {
		return fmt.Sprintf(`[{"names":[%s],"privileges":[%s],"allow_restricted_indices":%t}]`, names, privileges, restricted)
	}
	application := func(name, privileges, resources string) string {
		return fmt.Sprintf(`[{"application":%q,"privileges":[%s],"resources":[%q]}]`, name, privileges, resources)
	}
	return []recordKind{
		{below(rolePath, drawnRoles...), map[string][]string{
			"cluster": {
				`["monitor"]`, "", `["manage"]`, `["read_security"]`, `["monitor","read_security"]`, `["manage_service_account","read_audit"]`,
				`["manage_security"]`, `["manage","manage_security"]`, `["cluster:admin/*"]`, `["cluster:*"]`, `["all"]`,
			},
			"indices": {
				index(`"logs-*"`, `"read"`, false), "", index(`"logs-1"`, `"read"`, false), index(`"logs-*"`, `"read","write"`, false),
				index(`"*"`, `"read"`, false), index(`"*"`, `"read"`, true), index(`"/logs-[0-9]/"`, `"all"`, false),
			},
			"applications": {
				application("shop", `"data:read"`, "*"), "", application("shop", `"view"`, "*"), application("shop", `"view","edit"`, "*"),
				application("shop", `"data:*"`, "*"), application("shop", `"view"`, "orders/*"), application("sho*", `"view"`, "*"),
			},
			"run_as":                        {"", `["joe"]`, `["k*"]`, `["*"]`},
			"global.service_account.manage": {"", `{"names":["shop/web"],"roles":["reader"]}`, `{"names":["shop/*"],"roles":["reader"]}`},
			"description":                   {"", `"a text"`},
		}},
		{below(privilegePath, "/shop/view", "/shop/edit"), map[string][]string{
			"actions": {`["data:read"]`, `["data:read","data:write"]`, `["data:write"]`, `["data:*"]`},
		}},
		{below(accountPath, drawnAccounts...), map[string][]string{"roles": roleLists, "enabled": {"true", "true", "false"}}},
		{below(userPath, users...), map[string][]string{"roles": roleLists, "enabled": {"true", "true", "false"}}},
		{below("/_jeton/service/", drawnServices...), map[string][]string{
			"allow.a": rules, "allow.b": rules[1:9],
			"mode": {"", "", `"observe"`}, "public": {"", `["/orders/7/invoice"]`, `["/orders"]`}, "cors_preflight": {"", "true"},
			"token_header": {"", "", `"Api-Token"`}, "url": {"", `"` + urlOf(services[0]) + `"`}, "description": {"", `"a text"`},
		}},
		{below("/_security/role_mapping/", "a", "b"), map[string][]string{
			"roles": roleLists[:5], "enabled": {"true", "true", "false"},
			"rules": {
				staff, anybody, `{"any":[` + staff + `,` + ops + `]}`, `{"all":[` + staff + `,` + ops + `]}`, `{"field":{"groups":["staff","ops"]}}`,
				`{"all":[` + anybody + `,{"except":` + ops + `}]}`, `{"all":[` + anybody + `,{"except":{"field":{"groups":["staff","ops"]}}}]}`,
			},
		}},
		{below("/_jeton/issuer/", "a", "b"), map[string][]string{
			"url": {`"` + d.platform.URL + `"`, `"` + otherIssuer + `"`}, "audience": {"", `"` + publicURL + `"`, `"` + otherAudience + `"`},
			"jwks.keys": {fmt.Sprintf("[%s,%s]", keys[0], keys[1]), fmt.Sprintf("[%s]", keys[0]), fmt.Sprintf("[%s]", keys[1])},
		}},
		{below(accountPath, "shop/web/credential/trust/a", "shop/web/credential/trust/b", "shop/cron/credential/trust/a"), map[string][]string{
			"claims.sub": {`"job:web"`, `"job:web*"`, `"job:cron"`, `"job:*"`}, "claims.ref": {"", `"main"`},
			"issuer": {`"a"`, `"a"`, `"b"`}, "roles": {"", `["reader"]`, `["writer"]`, `["reader","writer"]`}, "single_use": {"", "", "true"},
		}},
	}
}

// furnish creates all records but the last of each kind, and a credential of each kind.
func (d *drawnCluster) furnish() {
	d.operate("settings", "set", "oauth.issuer="+publicURL)
	d.hand(nil, administrator.value, "password of elastic").user = administrator.user
	d.signJWT(claims{})
	d.platform.Rotate()
	for _, differing := range []claims{{}, {"sub": "job:web2"}, {"sub": "job:cron"}, {"ref": "main"}, {"aud": otherAudience}, {"iss": otherIssuer}} {
		d.signJWT(differing)
	}
	d.kinds = d.recordKinds(decode[struct{ Keys []json.RawMessage }](reply{out: string(d.platform.JWKS())}).Keys)
	for _, kind := range d.kinds {
		for _, path := range kind.paths[:len(kind.paths)-1] {
			if got := d.put(path, kind.first()); !got.ok {
				d.fail("available: %s must be created: %s", path, got.text)
			}
		}
	}
	d.createToken(accountPath+accounts[0]+"/credential/token/a", "")
	d.signInWith(people[0], groups[:1])
	d.change(http.MethodPut, userPath+"kibana_system/_password", `{"password":"lets others run as it"}`)
}

func (d *drawnCluster) signJWT(differing claims) {
	stated := claims{"iss": d.platform.URL, "aud": publicURL, "sub": "job:web"}
	maps.Copy(stated, differing)
	all := testissuer.Claims{"iat": d.now().Unix(), "exp": d.now().Add(day).Unix(), "jti": fmt.Sprint(d.newID())}
	for name, value := range stated {
		all[name] = value
	}
	d.claims[d.hand(spec.JWT{}, d.platform.Sign(all), fmt.Sprint("JWT ", d.platform.KeyID(), " ", differing))] = stated
}

func (k recordKind) first() fields {
	body := fields{}
	for key, choices := range k.choices {
		body[key] = choices[0]
	}
	return body
}

// changeRecord returns a step for the first kind whose paths contain that part. The step deletes a
// record, or changes one field, so that two versions of a record can often be compared.
func changeRecord(part string) func(*run) {
	return withRecords(func(d *drawnCluster) {
		kind := d.kinds[slices.IndexFunc(d.kinds, func(k recordKind) bool { return strings.Contains(k.paths[0], part) })]
		path := pick(d.run, kind.paths...)
		if d.oneIn(8) {
			d.change(http.MethodDelete, path+map[bool]string{true: "?force=true"}[part == accountPath || part == "/_jeton/issuer/"], "")
			return
		}
		body, key := kind.first(), pick(d.run, slices.Sorted(maps.Keys(kind.choices))...)
		maps.Copy(body, d.bodies[path])
		body[key] = pick(d.run, kind.choices[key]...)
		d.put(path, body)
	})
}

func (d *drawnCluster) put(path string, body fields) reply {
	target, sent, password := path, maps.Clone(body), ""
	if name, isPrivilege := strings.CutPrefix(path, privilegePath+"/"); isPrivilege {
		target, sent = privilegePath, fields{strings.ReplaceAll(name, "/", ".") + ".actions": body["actions"]}
	}
	user, isUser := strings.CutPrefix(path, userPath)
	if isUser && !d.request(administrator, http.MethodGet, path, "").ok {
		password = passwordOf(d.newID())
		sent["password"] = `"` + password + `"`
	}
	text, err := json.Marshal(sent.nested())
	d.must(err)
	got := d.change(http.MethodPut, target, string(text))
	if got.ok {
		d.bodies[path] = body
	}
	if got.ok && password != "" {
		d.handPassword(spec.Password{}, user, password)
	}
	return got
}

func (f fields) nested() map[string]any {
	object, inner := map[string]any{}, map[string]fields{}
	for key, value := range f {
		switch outer, rest, nests := strings.Cut(key, "."); {
		case value == "":
		case !nests:
			object[key] = json.RawMessage(value)
		case inner[outer] == nil:
			inner[outer] = fields{rest: value}
		default:
			inner[outer][rest] = value
		}
	}
	for key, rest := range inner {
		object[key] = rest.nested()
	}
	return object
}

// change sends a request of the administrator.
func (d *drawnCluster) change(method, target, body string) reply {
	got := d.request(administrator, method, target, body)
	if d.tell("%s %s %s", method, target, body); !got.ok {
		d.tell("    is refused: %.200s", got.text)
	}
	return got
}

func (d *drawnCluster) changeToken() {
	account, name := pick(d.run, drawnAccounts...), pick(d.run, "a", "b")
	path := accountPath + account + "/credential/token/" + name
	switch d.random.IntN(6) {
	case 0:
		d.change(http.MethodDelete, path, "")
	case 1:
		d.createToken(path+"/_rotate", pick(d.run, `{"grace_period":"1d"}`, `{"grace_period":"1m"}`, `{"expiration":"1m"}`))
	case 2:
		key := "key-" + rand.Text()
		d.tell("a key is imported as %s/%s", account, name)
		if d.command("", "token", "import", d.file("keys.csv", fmt.Sprintf("account,name,value\n%s,%s,%s\n", account, name, key))).ok {
			d.hand(spec.Secret{}, key, "imported key")
		}
	default:
		d.createToken(path, pick(d.run, "", `{"roles":["reader"]}`, `{"roles":["auditor"]}`, `{"expiration":"1m"}`))
	}
}

func (d *drawnCluster) createToken(target, body string) {
	if got := d.change(http.MethodPost, target, body); got.ok {
		d.hand(spec.Secret{}, decode[struct{ Token struct{ Value string } }](got).Token.Value, "token")
	}
}

func (d *drawnCluster) changePassword() {
	user, password := pick(d.run, drawnUsers...), passwordOf(d.newID())
	if d.oneIn(3) {
		d.change(http.MethodPut, userPath+user+pick(d.run, "/_disable", "/_enable"), "")
	} else if d.change(http.MethodPut, userPath+user+"/_password", fmt.Sprintf(`{"password":%q}`, password)).ok {
		d.handPassword(spec.Password{}, user, password)
	}
}

// logIn exchanges the first credential, from a random one on, that gets an access token.
func (d *drawnCluster) logIn() {
	l := pick(d.run, spec.Login{}, spec.Login{}, spec.Login{Only: roles[:1]}, spec.Login{Service: services[0]}, spec.Login{Audience: urlOf(services[0])})
	start := d.random.IntN(len(d.issued))
	for _, with := range slices.Concat(d.issued[start:], d.issued[:start]) {
		for _, l.Account = range drawnAccounts {
			if tokens := d.exchange(with, l); tokens.Access != "" {
				d.tell("a login with %s: %s", with.label, formOf(l).Encode())
				if d.hand(spec.AccessToken{}, tokens.Access, "access token"); tokens.Refresh != "" {
					d.refreshTokens = append(d.refreshTokens, &credential{value: tokens.Refresh, label: "refresh token from " + with.label})
				}
				return
			}
		}
	}
}

// exchange returns the zero pair if the login is refused.
func (d *drawnCluster) exchange(with *credential, l spec.Login) pair {
	switch form := formOf(l); with.Credential.(type) {
	case spec.Password:
		return decode[pair](d.request(administrator, http.MethodPost, tokenPath, fmt.Sprintf(`{"grant_type":"password","username":%q,"password":%q}`, with.user, with.value)))
	case spec.Session:
		return decode[pair](d.request(with, http.MethodPost, "/oauth2/token", url.Values{"grant_type": form["grant_type"], "service": {services[0]}}.Encode()))
	case spec.Secret, spec.JWT:
		form.Set("client_secret", with.value)
		return decode[pair](d.request(nil, http.MethodPost, "/oauth2/token", form.Encode()))
	}
	return pair{}
}

func (d *drawnCluster) invalidate() {
	owner := pick(d.run, slices.Concat(drawnAccounts, users)...)
	d.change(http.MethodDelete, tokenPath, fmt.Sprintf(`{"username":%q}`, owner))
}

func (d *drawnCluster) changePerson() {
	name := pick(d.run, people...)
	if d.oneIn(2) {
		d.signInWith(name, d.some(groups...))
		return
	}
	verb := pick(d.run, "disable", "enable", "delete")
	d.tell("jeton user %s %s", verb, name)
	d.command("", "user", verb, name)
}

func (d *drawnCluster) signInWith(name string, in []string) {
	d.tell("%s signs in with the groups %v", name, in)
	d.groups[name] = in
	if session := d.signIn(name, in); session != "" {
		held := d.hand(spec.Session{}, session, "session of "+name)
		if token := d.exchange(held, spec.Login{}).Access; token != "" {
			d.hand(spec.AccessToken{}, token, "access token of "+name)
		}
	}
}

// editFiles gives the node a role or a user with the name of a replicated one, or takes the role away.
func (d *drawnCluster) editFiles() {
	if password := passwordOf(d.newID()); d.oneIn(3) {
		d.tell("the file user %s is added", users[1])
		if d.command("", "users", "useradd", users[1], "-p", password, "-r", roles[0], "--config", d.config).ok {
			d.handPassword(spec.Password{}, users[1], password)
		}
	} else {
		text := pick(d.run, "", "writer: {cluster: [monitor]}", "auditor: {cluster: [all], run_as: ['*']}")
		d.tell("roles.yml has: %s", text)
		d.must(os.WriteFile(filepath.Join(d.config, "roles.yml"), []byte(text), 0o600))
	}
	time.Sleep(5 * time.Second) // the node notices it within this time
}
