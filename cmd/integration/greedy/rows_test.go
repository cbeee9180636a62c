package greedy_test

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/internal/testing/story"
	"jeton/node/nodetest"
)

// row plays a route at its worst. The test then checks the bounds.
type row struct {
	play func(*player)
	// fresh rows get an empty namespace to fill. The others share a full one, and must add nothing to it.
	fresh bool
	lent  int // what guards may hold in addition
}

// rows has the routes by their methods and their path.
var rows = map[string]row{
	// Records.
	"PUT " + accountPath:                        fills(func(*player) request { return request{account: unique(), body: largestAccount()} }),
	"PUT,POST " + tokenPath:                     fills(func(*player) request { return request{name: unique(), body: largestToken()} }),
	"POST " + accountPath + "/credential/token": fills(func(*player) request { return request{body: largestToken()} }),
	"PUT " + trustPath:                          fills(func(*player) request { return request{name: unique(), body: largestTrust()} }),
	"PUT " + servicePath:                        {play: putAndCallServices, fresh: true},
	"POST " + importPath:                        fills(func(p *player) request { return request{body: p.mostKeys(nil)} }),
	"POST " + tokenPath + "/_rotate": repeats(func(*player) request {
		return request{name: "rotated", body: `{"grace_period":"30d","enroll_within":"7d"}`}
	}).after(aToken("rotated")),
	"DELETE " + accountPath:                         repeats(func(p *player) request { return request{account: p.givenAccount()} }),
	"DELETE " + tokenPath:                           repeats(func(p *player) request { return request{name: p.given(tokenPath, largestToken())} }),
	"DELETE " + trustPath:                           repeats(func(p *player) request { return request{name: p.given(trustPath, largestTrust())} }),
	"DELETE " + servicePath:                         repeats(func(p *player) request { return request{name: p.given(servicePath, mostSegments())} }),
	"POST /_jeton/token/_revoke":                    repeats(func(p *player) request { return request{body: encode(object{"value": p.givenValue()})} }),
	"PUT,POST /_security/user/_password":            changesItsPassword,
	"PUT,POST /_security/user/{username}/_password": changesItsPassword,

	"GET /_jeton/addresses":      reads,
	"GET /_jeton/renewal":        reads,
	"POST /_jeton/renewal":       {play: renewsAndCopies},
	"POST /_jeton/enrollment":    {play: enrollsAndCopies, fresh: true},
	"GET /_jeton/ca/certificate": reads,

	"POST /_jeton/token/_bulk_revoke": repeats(func(p *player) request {
		names := append(numbered(p.named(usual)+"/"+unique(), 999), p.named(usual)+"/"+p.given(tokenPath, largestToken()))
		return request{body: encode(object{"names": names})}
	}),

	// Gateways and guards.
	"GET /_jeton/auth":                            {play: borrowEveryKey, fresh: true, lent: mostLent},
	"GET /_jeton/auth/{path}":                     {play: callEverything(asEnvoy), fresh: true},
	"GET /_jeton/check/{namespace}/{name}/{path}": {play: callEverything(byPath), fresh: true},
	"POST " + servicePath + "/_lease":             {play: reportAndOpenSessions, fresh: true},
	"POST " + servicePath + "/_recheck":           {play: func(p *player) { borrowByRechecks(p); recheckTemporaryRules(p) }, fresh: true},
	"GET " + servicePath + "/_root":               {play: readsEveryRoot, fresh: true},

	// The fleet.
	"POST /_jeton/fleet/proxy/{namespace}/{name}": {play: reportProxies, fresh: true},
	"POST /_jeton/fleet/{id}/_forget":             {play: forgetGuards, fresh: true},
	"POST /_console/forget-in-fleet":              {play: forgetGuards, fresh: true},
	"GET /_jeton/fleet":                           reads,
	"GET,POST /_console/fleet":                    searches,

	// OAuth.
	"POST /oauth2/token":      {play: func(p *player) { exchangeSessions(p); logInWithSecretsAndJWTs(p); logInAsManyAccounts(p) }, fresh: true},
	"POST /oauth2/revoke":     {play: logInAndRevoke, fresh: true},
	"POST /oauth2/introspect": repeats(func(p *player) request { return asClient(p, url.Values{"token": {p.token}}) }),

	// Sign-ins of people and of the command line.
	"GET /_jeton/login":                         repeats(func(*player) request { return request{query: anyChallenge} }),
	"POST /_jeton/login":                        repeats((*player).loginForm),
	"GET /_jeton/login/static/{version}/{file}": {play: missesPages},
	"GET /_jeton/login/start":                   {play: beginsSignIns},
	"GET /_jeton/login/callback":                {play: signsInWithNewGroups, fresh: true},
	"GET /_jeton/login/info":                    reads,
	"POST /_jeton/login/token":                  repeats((*player).loginCode),
	"POST /_jeton/logout":                       repeats(logsOut),

	// Questions.
	"POST /_jeton/token/_inspect": repeats(func(p *player) request { return request{body: encode(object{"value": p.token})} }),
	"POST /_jeton/trust/_explain": repeats(func(p *player) request { return request{body: encode(object{"jwt": p.jwt()})} }),
	"POST " + servicePath + "/_explain": repeats(func(p *player) request {
		return request{body: encode(object{"account": p.named(usual), "roles": roles, "method": "GET", "path": longPaths(1)[0]})}
	}),
	"POST /_jeton/revocations/_confirm": repeats(func(p *player) request {
		return request{body: encode(object{"accounts": numbered(p.named(usual), 100), "services": numbered(p.named(usual), 100)})}
	}),
	"POST /_jeton/config/_check":                          repeats(func(p *player) request { return request{body: p.mostChanges()} }),
	"GET,POST /_security/_query/service":                  repeats(func(*player) request { return request{body: mostClauses()} }),
	"GET,POST /_security/user/_has_privileges":            repeats(func(*player) request { return request{body: mostPrivileges()} }),
	"GET,POST /_security/user/{username}/_has_privileges": repeats(func(*player) request { return request{body: mostPrivileges()} }),
	"POST " + tokenPath + "/_clear_cache":                 repeats(func(*player) request { return request{name: strings.Join(numbered(unique(), 100), ",")} }),

	// What a team reads.
	"GET /_security/service":                      reads,
	"GET /_security/service/{namespace}":          reads,
	"GET " + accountPath:                          reads,
	"GET " + accountPath + "/credential":          repeats(func(*player) request { return request{query: "detail=true"} }),
	"GET /_security/service/_credentials":         reads,
	"GET /_security/service/_trusts":              reads,
	"GET " + accountPath + "/credential/trust":    reads,
	"GET " + trustPath:                            reads,
	"GET /_jeton/service":                         reads,
	"GET " + servicePath:                          repeats(func(*player) request { return request{name: "paths"} }),
	"GET " + servicePath + "/_callers":            reads,
	"GET /_jeton/calls":                           reads,
	"GET /_jeton/calls/{namespace}/{service}":     reads,
	"GET /_jeton/guards":                          reads,
	"GET /_jeton/left_behind":                     repeats(func(p *player) request { return request{query: "name=local:" + p.namespace} }),
	"GET /_jeton/whoami":                          reads,
	"GET /_jeton/budget":                          reads,
	"GET /_jeton/config":                          reads,
	"GET /_jeton/issuer":                          reads,
	"GET /_jeton/issuer/{name}":                   reads,
	"GET /_jeton/role":                            reads,
	"GET /_jeton/openapi.json":                    reads,
	"GET /_security/_authenticate":                repeats(func(p *player) request { return request{options: []nodetest.Option{nodetest.Bearer(p.jwt())}} }),
	"GET /_security/user/_privileges":             reads,
	"GET /.well-known/oauth-authorization-server": reads,
	"GET,HEAD /livez":                             reads,
	"GET,HEAD /readyz":                            reads,

	// The console's pages.
	"GET /_console":                         reads,
	"GET /_console/static/{version}/{file}": {play: missesPages},
	"GET /_console/{$}":                     reads,
	"GET /_console/{other...}":              {play: missesPages},
	"GET /_console/sign-in":                 reads,
	"GET,POST /_console/accounts":           searches,
	"GET,POST /_console/account":            searches,
	"GET,POST /_console/tokens":             searches,
	"GET,POST /_console/new-token":          searches,
	"GET /_console/change-rule-of-service":  reads,
	"GET /_console/extend-rule-of-service":  onTemporaryRule,
	"GET,POST /_console/trusts":             searches,
	"GET,POST /_console/services":           searches,
	"GET,POST /_console/issuers":            searches,
	"GET /_console/whoami":                  reads,
	"GET /_console/service":                 reads,
	"GET /_console/trust":                   reads,
	"GET /_console/issuer":                  reads,
	"GET /_console/create-trust":            reads,
	"GET /_console/rotate-token":            reads,
	"GET /_console/left-behind":             repeats(func(p *player) request { return request{form: url.Values{"user": {"local:" + p.namespace}}} }),
	"GET /_console/leaked-token":            reads,
	"GET /_console/explain-trusts":          reads,

	// The console's forms.
	"POST /_console/create-account": fills(func(p *player) request { return accountForm(p, unique()) }),
	"POST /_console/change-account": fills(func(p *player) request { return accountForm(p, p.smallAccount()) }),
	"POST /_console/edit-account":   repeats(func(p *player) request { return accountForm(p, usual) }),
	"POST /_console/create-token": fills(func(*player) request {
		return request{form: url.Values{"token": {padded(256)}, "limit": {"true"}, "roles": roles}}
	}),
	"POST /_console/create-trust": fills(func(*player) request { return request{form: trustForm(unique())} }),
	"POST /_console/change-trust": fills(func(p *player) request {
		return request{form: trustForm(p.given(trustPath, `{"issuer":"`+usual+`","claims":{"repository_id":"7","event_name":"push"}}`))}
	}),
	"POST /_console/create-service": fills(func(p *player) request { return request{form: serviceForm(p.named(unique()))} }),
	"POST /_console/change-service": fills(func(p *player) request { return request{form: serviceForm(p.named(p.given(servicePath, `{}`)))} }),
	"POST /_console/admit-to-service": fills(func(p *player) request {
		return request{form: url.Values{"service": {p.named(p.given(servicePath, `{}`))}, "account": {openService}, "methods": {"GET"}, "paths": longPaths(1000)}}
	}),
	"POST /_console/change-rule-of-service": fills(func(p *player) request {
		name, paths := p.named(p.given(servicePath, `{}`)), strings.Join(longPaths(900), ",")
		return request{form: url.Values{"service": {name}, "name": {padded(256)}, "accounts": {"*/*"}, "paths": {paths}, "expires": {"30d"}, "sure": {"yes"}}}
	}),
	"POST /_console/extend-rule-of-service": onTemporaryRule,
	"POST /_console/rotate-token": repeats(func(*player) request {
		return request{form: url.Values{"token": {"renewed"}, "hours": {"720"}}}
	}).after(aToken("renewed")),
	"POST /_console/delete-account": repeats(func(p *player) request { return confirmed("account", p.named(p.givenAccount())) }),
	"POST /_console/delete-trust":   repeats(func(p *player) request { return confirmed("trust", p.given(trustPath, largestTrust())) }),
	"POST /_console/delete-service": repeats(func(p *player) request { return confirmed("service", p.named(p.given(servicePath, mostSegments()))) }),
	"POST /_console/revoke-tokens": repeats(func(p *player) request {
		return confirmed("token", p.named(usual)+"/"+p.given(tokenPath, largestToken()))
	}),
	"POST /_console/delete-rule-of-service": {play: deletesRules},
	"POST /_console/leaked-token":           repeats(func(p *player) request { return request{form: url.Values{"value": {p.token}}} }),
	"POST /_console/revoke-leaked-token": repeats(func(p *player) request {
		found := p.on("POST /_console/leaked-token").must(request{form: url.Values{"value": {p.givenValue()}}})
		return confirmed("sealed", fieldIn(p.t, found, "sealed"))
	}),
	"POST /_console/explain-trusts": repeats(func(p *player) request { return request{form: url.Values{"jwt": {p.jwt()}}} }),
	"POST /_console/explain-service": repeats(func(*player) request {
		return request{form: url.Values{"method": {"GET"}, "path": longPaths(1)}}
	}),
	"POST /_console/sign-in":  {play: signIn, fresh: true},
	"POST /_console/sign-out": {play: signOut},
}

func rowsByRoute() map[string]row {
	byRoute := map[string]row{}
	for routes, r := range rows {
		methods, path, _ := strings.Cut(routes, " ")
		for method := range strings.SplitSeq(methods, ",") {
			byRoute[method+" "+path] = r
		}
	}
	return byRoute
}

// fills is for a route that stores something. The budget must refuse it.
func fills(next func(*player) request) row {
	return row{fresh: true, play: func(p *player) { p.untilRefused(func() request { return next(p) }) }}
}

const repetitions = 2

// repeats is for a route that must work in a full namespace.
func repeats(next func(*player) request) row {
	return row{play: func(p *player) {
		for range repetitions {
			p.must(next(p))
		}
	}}
}

// reads is for a route whose cost depends only on what is stored.
var reads = repeats(func(*player) request { return request{} })

var searches = repeats(func(*player) request { return request{form: url.Values{"q": {strings.Repeat("a ", 1000)}}} })

// onTemporaryRule opens or sends the form that extends a large rule.
var onTemporaryRule = row{play: func(p *player) {
	rule := object{"accounts": []string{"*/*"}, "paths": longPaths(900), "expires": "2100-01-01T00:00:00Z"}
	name := p.given(servicePath, encode(object{"allow": object{usual: rule}}))
	for range repetitions {
		p.must(request{form: url.Values{"service": {p.named(name)}, "rule": {usual}, "expires": {"30d"}, "sure": {"yes"}}})
	}
	p.on("DELETE " + servicePath).must(request{name: name})
}}

// changesItsPassword signs in again each time, because a new password ends the user's sessions.
var changesItsPassword = row{play: func(p *player) {
	for range repetitions {
		p.must(request{body: encode(object{"password": password})})
		p.user = p.withSession(p.t, p.user.credential, p.newSession(p.t))
		p.caller = p.user
	}
}}

// after returns the row with a preparation, which is undone at its end.
func (r row) after(prepare func(*player) (undo func())) row {
	play := r.play
	r.play = func(p *player) {
		defer prepare(p)()
		play(p)
	}
	return r
}

func aToken(name string) func(*player) func() {
	return func(p *player) func() {
		p.at(p.t, "PUT "+tokenPath, administrator).must(request{name: name, body: largestToken()})
		return func() { p.on("DELETE " + tokenPath).must(request{name: name}) }
	}
}

// given has an administrator store a record, whom no budget refuses. It returns the name.
func (p *player) given(path, body string) string {
	name := unique()
	p.at(p.t, "PUT "+path, administrator).must(request{name: name, body: body})
	return name
}

func (p *player) givenAccount() string {
	name := unique()
	p.at(p.t, "PUT "+accountPath, administrator).must(request{account: name, body: largestAccount()})
	return name
}

func (p *player) givenValue() string {
	return story.BearerOf(p.t, p.at(p.t, "PUT "+tokenPath, administrator).must(request{name: unique(), body: largestToken()}))
}

func (p *player) smallAccount() string {
	name := unique()
	p.at(p.t, "PUT "+accountPath, administrator).must(request{account: name, body: `{"roles":[]}`})
	return name
}

// accountForm has only roles that exist, because the console accepts no others.
func accountForm(p *player, name string) request {
	return request{form: url.Values{"account": {p.named(name)}, "roles": roles, "sure": {"yes"}}}
}

func confirmed(field, value string) request {
	return request{form: url.Values{field: {value}, "sure": {"yes"}}}
}

// putAndCallServices has the node compile each service, and each of many versions of one.
func putAndCallServices(p *player) {
	call := func(name string) {
		p.on("GET /_jeton/check/{namespace}/{name}/{path}").as(p.token).try(request{name: name})
	}
	for range 6 {
		p.must(request{body: mostSegments()})
		call(usual)
	}
	name := usual
	p.untilRefused(func() request {
		call(name)
		name = "0" + unique() // before the usual service, whose long paths would end another team's list
		return request{name: name, body: mostRules()}
	})
}

func asClient(p *player, form url.Values) request {
	return request{form: form, options: []nodetest.Option{story.As(p.named(usual), p.token)}}
}

// largestLogin leaves room for a JWT in a form of 16 KiB.
func largestLogin() url.Values {
	return url.Values{"grant_type": {"client_credentials"}, "scope": {strings.Join(roles[:400], " ")}}
}

func logInWithSecretsAndJWTs(p *player) {
	byJWT := false
	p.untilRefused(func() request {
		form := largestLogin()
		if byJWT = !byJWT; !byJWT {
			return asClient(p, form)
		}
		form["client_assertion_type"], form["client_assertion"] = []string{"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}, []string{p.jwt()}
		return request{form: form, options: []nodetest.Option{nodetest.Header("Authorization", "")}}
	})
}

// logInAndRevoke makes no room by revoking, because the node must remember each revoked token.
func logInAndRevoke(p *player) {
	for range 2 * mostLogins / len(largestLogin().Encode()) {
		if login := p.on("POST /oauth2/token").try(asClient(p, largestLogin())); login.Status == http.StatusOK {
			p.must(asClient(p, url.Values{"token": {story.PairOf(p.t, login).Access}}))
		}
	}
}

func signIn(p *player) {
	narrow := story.BearerOf(p.t, p.on("PUT "+tokenPath).must(request{name: unique(), body: largestToken()}))
	p.untilRefused(func() request { return request{form: url.Values{"token": {narrow}}} })
}

func signOut(p *player) {
	for range repetitions {
		p.caller = p.withSession(p.t, p.user.credential, p.newSession(p.t))
		p.must(request{})
	}
}

func deletesRules(p *player) {
	var stored struct{ Allow object }
	body := mostRules()
	story.Decode(p.t, body, &stored)
	name := p.given(servicePath, body)
	for _, rule := range slices.Sorted(maps.Keys(stored.Allow))[:repetitions] {
		p.must(request{form: url.Values{"service": {p.named(name)}, "rule": {rule}, "sure": {"yes"}}})
	}
	p.on("DELETE " + servicePath).must(request{name: name})
}

// missesPages counts the console's answer that there is no such page.
func missesPages(p *player) {
	for range repetitions {
		if p.try(request{form: url.Values{"q": {padded(3000)}}}).Status == http.StatusNotFound {
			p.accepted++
		}
	}
}
