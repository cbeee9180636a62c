package greedy_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/model/service"
	"jeton/node/nodetest"
	"jeton/protect/lending"
)

// as makes the player's requests with a token.
func (p *player) as(token string) *player {
	p.caller = caller{credential: nodetest.Bearer(token)}
	return p
}

// openSession speaks the protocol of a guard of the usual service, until the row's bounds have been checked.
func (p *player) openSession() (session string) {
	var opened lending.Response
	story.Decode(p.t, p.on("POST "+servicePath+"/_lease").as(p.token).must(request{body: encode(lending.Request{Level: fsm.Level})}).Body, &opened)
	send := func(r lending.Request) (response lending.Response, ok bool) {
		r.Session = opened.Session
		a, err := p.node.Try(http.MethodPost, "/_jeton/service/"+p.named(usual)+"/_lease", encode(r), nodetest.Bearer(p.token))
		return response, err == nil && json.Unmarshal([]byte(a.Body), &response) == nil && a.Status == http.StatusOK
	}
	var renewing sync.WaitGroup
	last, ok := send(lending.Request{})
	renewing.Go(func() {
		for ok && !last.Ended && p.t.Context().Err() == nil {
			last, ok = send(lending.Request{Confirmed: last.Sequence})
		}
	})
	p.t.Cleanup(func() {
		send(lending.Request{End: true})
		renewing.Wait()
	})
	return opened.Session
}

// borrow checks a token as a guard does. The player's route must be GET /_jeton/auth.
func (p *player) borrow(session, token string) (yes lending.Yes) {
	a := p.as(token).must(request{query: "service=" + p.named(usual), options: []nodetest.Option{
		nodetest.Header("X-Jeton-Guard", session), nodetest.Header("X-Jeton-Guard-Floor", "0"),
		nodetest.Header("X-Forwarded-Method", http.MethodGet), nodetest.Header("X-Forwarded-Uri", "/"),
	}})
	story.Decode(p.t, a.Header.Get("X-Jeton-Yes"), &yes)
	return yes
}

// newCallers returns the tokens of new accounts.
func (p *player) newCallers(count int) (tokens []string) {
	for _, name := range numbered(padded(100), count) {
		p.on("PUT " + accountPath).must(request{account: name, body: `{"roles":[]}`})
		tokens = append(tokens, p.newToken(name, usual))
	}
	return tokens
}

// borrowEveryKey takes loans that share nothing, each with the most roles.
func borrowEveryKey(p *player) {
	var keys []string
	for range 4 {
		p.on("POST " + importPath).must(request{body: p.mostKeys(&keys)})
	}
	session := p.openSession()
	for i, key := range keys {
		if p.borrow(session, key).ID == 0 && i == 0 {
			p.t.Fatal("the guard gets no loan")
		}
	}
}

// borrowByRechecks takes loans for one credential with the most roles, in the largest messages.
func borrowByRechecks(p *player) {
	session := p.openSession()
	open := lending.OpenRequest{Basis: p.on("GET /_jeton/auth").borrow(session, p.token).Basis, Method: http.MethodGet, Target: "/"}
	body := encode(lending.Recheck{Session: session, Requests: slices.Repeat([]lending.OpenRequest{open}, min(3000, 1_000_000/len(encode(open))))})
	for i := range 50 {
		var answer lending.Rechecked
		if story.Decode(p.t, p.as(p.token).must(request{body: body}).Body, &answer); i == 0 && (answer.Requests[0] == nil || answer.Requests[0].ID == 0) {
			p.t.Fatal("the guard gets no loan")
		}
	}
}

// recheckTemporaryRules makes the node try the most rules twice for each open request, because only the last
// rule has not expired.
func recheckTemporaryRules(p *player) {
	rules := map[string]service.Rule{"valid": {Accounts: []string{"*/*"}, Expires: time.Now().Add(time.Hour)}}
	for _, name := range numbered("expired", service.MaxRules-1) {
		rules[name] = service.Rule{Accounts: []string{"*/*"}, Expires: time.Now()}
	}
	p.at(p.t, "PUT "+servicePath, p.member).must(request{body: encode(service.Service{Mode: service.Enforce, Allow: rules})})
	session := p.openSession()
	open := lending.OpenRequest{Basis: p.on("GET /_jeton/auth").borrow(session, p.token).Basis, Method: http.MethodGet, Target: "/"}
	body := encode(lending.Recheck{Session: session, Requests: slices.Repeat([]lending.OpenRequest{open}, min(3000, 1_000_000/len(encode(open))))})
	for range 5 {
		var answer lending.Rechecked
		if story.Decode(p.t, p.as(p.token).must(request{body: body}).Body, &answer); answer.Requests[0] == nil || answer.Requests[0].ID != 0 {
			p.t.Fatalf("the request must continue without a loan, but the guard gets %+v", answer.Requests[0])
		}
	}
}

// reportAndOpenSessions reports a use of every rule by each caller, and then opens all the sessions that it may.
func reportAndOpenSessions(p *player) {
	p.on("PUT " + servicePath).must(request{body: mostRules()})
	callers, session := p.newCallers(20), p.openSession()
	var uses [][3]uint64
	for _, token := range callers {
		loan := p.on("GET /_jeton/auth").borrow(session, token).ID
		for rule := range uint64(service.MaxRules) {
			uses = append(uses, [3]uint64{loan, rule, 1})
		}
	}
	before := p.usage(p.t).Stored
	p.as(p.token).must(request{body: encode(lending.Request{Session: session, Uses: uses})})
	if p.usage(p.t).Stored == before {
		p.t.Error("the report has not been counted")
	}
	// Each session of a service with an outage time also gets a replicated row.
	p.at(p.t, "PUT "+servicePath, p.member).must(request{body: `{"outage":"24h"}`})
	for range 1999 {
		var opened lending.Response
		story.Decode(p.t, p.must(request{body: encode(lending.Request{Name: padded(1000), Level: fsm.Level})}).Body, &opened)
		if opened.Terms == nil || opened.Terms.Outage == 0 {
			p.t.Fatal("the guard gets no outage time")
		}
	}
}

// callEverything has many accounts call many paths, of a service that only observes them and of another team's.
func callEverything(ask func(namespace, path string) request) func(*player) {
	return func(p *player) {
		p.on("PUT " + servicePath).must(request{body: `{"mode":"observe"}`})
		for _, token := range p.newCallers(30) {
			p.as(token).must(ask(bystanders, usual))
			for range 25 {
				p.must(ask(p.namespace, padded(1000)+"/"+padded(1000)))
			}
		}
	}
}

func asEnvoy(namespace, path string) request {
	return request{path: path, options: []nodetest.Option{
		nodetest.Header("X-Jeton-Require", "service="+namespace+"/"+usual), nodetest.Header("X-Forwarded-Method", http.MethodGet), nodetest.Header("X-Forwarded-Uri", "/"+path),
	}}
}

func byPath(namespace, path string) request { return request{namespace: namespace, path: path} }
