package greedy_test

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

const (
	accountPath = "/_security/service/{namespace}/{service}"
	tokenPath   = accountPath + "/credential/token/{name}"
	trustPath   = accountPath + "/credential/trust/{name}"
	servicePath = "/_jeton/service/{namespace}/{name}"
	importPath  = "/_security/service/_import"
)

// team has a delegation for one namespace, with an account, a token, a trust and a service of the usual name.
type team struct {
	*world
	t          *testing.T
	namespace  string // also the name of its user, and of the role with the delegation
	user       caller
	member     caller // a person whom a role mapping gives the same delegation
	token      string // of the usual account, which has the most roles and may guard the usual service
	heapBefore int
}

// caller has a credential for the API, and one for the console.
type caller struct {
	credential    nodetest.Option
	session, csrf string
}

var administrator = caller{credential: story.As("elastic", nodetest.Password)}

func (w *world) newTeam(t *testing.T) *team {
	g := &team{world: w, t: t, namespace: fmt.Sprint("team", w.teams), heapBefore: heap()}
	w.teams++
	story.Holder(t, w.node, g.namespace, `{"global":{"service_account":{"manage":{"names":["`+g.namespace+`/*"],"roles":["granted-*"]}}}}`)
	g.user = g.withSession(t, story.As(g.namespace, password), g.newSession(t))
	story.Must(t, w.node, http.MethodPut, "/_security/role_mapping/"+g.namespace,
		encode(object{"enabled": true, "roles": []string{g.namespace}, "rules": object{"field": object{"groups": g.namespace}}}))
	g.member = g.signInMember(t)
	p := g.at(t, "", g.user)
	p.on("PUT " + accountPath).must(request{body: encode(object{"roles": roles})})
	g.token = p.newToken(usual, usual)
	p.on("PUT " + trustPath).must(request{body: encode(object{"issuer": usual, "claims": object{"repository_id": "42", "event_name": "push", "environment": g.namespace}})})
	p.on("PUT " + servicePath).must(request{body: admitting("")})
	return g
}

// newSession returns an access token of the team's user, which the console takes as a session.
func (g *team) newSession(t *testing.T) string {
	return story.PairOf(t, story.Must(t, g.node, http.MethodPost, story.OAuth, story.PasswordGrant(g.namespace, password))).Access
}

// signInMember signs the team's person in at the provider. They are in hundreds of further groups.
func (g *team) signInMember(t *testing.T) caller {
	claims := testissuer.Claims{"sub": g.namespace, "groups": append(numbered("a-group-with-a-long-name-", 300), g.namespace)}
	return g.withSession(t, nodetest.Bearer(g.provider.Token(t, g.node, claims)), g.provider.Session(t, g.node, claims))
}

func (g *team) withSession(t *testing.T, credential nodetest.Option, session string) caller {
	c := caller{credential: credential, session: session}
	c.csrf = fieldIn(t, g.at(t, "GET /_console/{$}", c).must(request{}), "csrf")
	return c
}

func fieldIn(t *testing.T, page nodetest.Answer, name string) string {
	t.Helper()
	found := regexp.MustCompile(`name="` + name + `" value="([^"]+)"`).FindStringSubmatch(page.Body)
	if found == nil {
		t.Fatalf("the page has no field %s: %.200s", name, gist(page))
	}
	return found[1]
}

// callers returns every kind of caller that a team has.
func (g *team) callers() map[string]caller {
	g.at(g.t, "PUT "+accountPath, administrator).must(request{account: "pipeline", body: encode(object{"roles": []string{g.namespace}})})
	asAccount := func(name, token string) caller {
		login := story.Form(g.t, g.node, "/oauth2/token", story.As(g.named(name), token), "grant_type", "client_credentials")
		return g.withSession(g.t, nodetest.Bearer(token), story.PairOf(g.t, login).Access)
	}
	return map[string]caller{
		"a user with a delegation":         g.user,
		"a person with a delegation":       g.member,
		"an account with a delegation":     asAccount("pipeline", g.at(g.t, "", administrator).newToken("pipeline", usual)),
		"an account that guards a service": asAccount(usual, g.token),
	}
}

func (g *team) named(name string) string { return g.namespace + "/" + name }

func (g *team) jwt() string {
	return g.issuer.Sign(g.issuer.GitHub(audience).With("environment", g.namespace).With("jti", unique()))
}

// fill uses up the budget with every kind of record.
func (g *team) fill() {
	p := g.at(g.t, "", g.user)
	p.on("PUT " + servicePath).must(request{body: mostRules()})
	p.on("PUT " + servicePath).must(request{name: "paths", body: mostSegments()})
	for range 4 {
		p.on("PUT " + trustPath).must(request{name: unique(), body: largestTrust()})
		p.on("PUT " + tokenPath).must(request{name: unique(), body: largestToken()})
	}
	p.on("POST " + importPath).untilRefused(func() request { return request{body: p.mostKeys(nil)} })
}

type usage struct {
	Name   string
	Stored int `json:"stored_in_bytes"`
	Logins int `json:"logins_in_bytes"`
}

func (g *team) usage(t *testing.T) usage {
	g.read(t, "/_jeton/calls", new(object)) // has the node store the calls that it has counted
	var report struct{ Namespaces []usage }
	g.read(t, "/_jeton/budget", &report)
	for _, u := range report.Namespaces {
		if u.Name == g.namespace {
			return u
		}
	}
	t.Fatalf("%s has no budget", g.namespace)
	return usage{}
}

// player sends requests to one route.
type player struct {
	*team
	t      *testing.T
	route  string
	caller caller

	accepted, largest int
}

func (g *team) at(t *testing.T, route string, as caller) *player {
	return &player{team: g, t: t, route: route, caller: as}
}

// on returns a player for another route, whose requests do not count for the row.
func (p *player) on(route string) *player { return p.at(p.t, route, p.caller) }

func (p *player) newToken(account, name string) string {
	p.t.Helper()
	return story.BearerOf(p.t, p.on("PUT "+tokenPath).must(request{account: account, name: name}))
}

// request is what varies at a route. Names that it leaves out are the usual one.
type request struct {
	namespace, account, name, path string
	query, body                    string
	form                           url.Values // is the query of a GET
	options                        []nodetest.Option
}

var placeholder = regexp.MustCompile(`\{.*?\}`)

// try sends a request. The console gets the team's usual records in the fields that the form leaves out.
func (p *player) try(r request) nodetest.Answer {
	p.t.Helper()
	method, path, _ := strings.Cut(p.route, " ")
	path = strings.NewReplacer(
		"{namespace}", cmp.Or(r.namespace, p.namespace), "{username}", p.namespace, "{service}", cmp.Or(r.account, usual), "{name}", cmp.Or(r.name, usual),
		"{path}", cmp.Or(r.path, usual), "{id}", cmp.Or(r.path, usual), "{metrics}", "http", "{$}", "",
	).Replace(path)
	path = placeholder.ReplaceAllString(path, usual)
	options := []nodetest.Option{p.caller.credential}
	if strings.HasPrefix(path, "/_console") {
		form := url.Values{"account": {p.named(usual)}, "service": {p.named(usual)}, "token": {usual}, "user": {p.namespace}, "password": {password}, "trust": {usual}, "issuer": {usual}, "csrf": {p.caller.csrf}}
		maps.Copy(form, r.form)
		r.form, options = form, []nodetest.Option{nodetest.Header("Authorization", ""), nodetest.Header("Cookie", "jeton_session="+p.caller.session)}
	}
	if r.form != nil && method == http.MethodGet {
		r.query = r.form.Encode()
	} else if r.form != nil {
		r.body, options = r.form.Encode(), append(options, nodetest.Header("Content-Type", "application/x-www-form-urlencoded"))
	}
	a := p.node.Do(method, strings.TrimSuffix(path+"?"+r.query, "?"), r.body, append(options, r.options...)...)
	if strings.Contains(a.Body, "Sign in to Jeton") && !strings.Contains(p.route, "/sign-") {
		p.t.Fatalf("%s: the session has ended", p.route)
	}
	if p.largest = max(p.largest, len(a.Body)); a.Status == http.StatusOK {
		p.accepted++
	}
	return a
}

func (p *player) must(r request) nodetest.Answer {
	p.t.Helper()
	a := p.try(r)
	if a.Status != http.StatusOK {
		p.t.Fatalf("%s: %d %.400s", p.route, a.Status, gist(a))
	}
	return a
}

// untilRefused sends requests until the budget refuses one.
func (p *player) untilRefused(next func() request) {
	p.t.Helper()
	for requests, bytes := 0, 0; requests < 1000 && bytes < 8*budget; requests++ {
		r := next()
		a := p.try(r)
		if bytes += len(r.body) + len(r.form.Encode()); a.Status == http.StatusOK {
			continue
		}
		if a.Status >= http.StatusInternalServerError || !strings.Contains(a.Body, "namespace.budget") {
			p.t.Fatalf("%s: %d %.400s", p.route, a.Status, gist(a))
		}
		return
	}
	p.t.Errorf("the budget never refuses %s", p.route)
}

// gist returns a page's error, or else the whole body.
func gist(a nodetest.Answer) string {
	if _, alert, found := strings.Cut(a.Body, `role="alert"`); found {
		return alert
	}
	return a.Body
}

func unique() string { return strings.ToLower(rand.Text()) }
