//go:build linux && !race && !realtime

package soak_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"jeton/internal/testing/spec"
	"jeton/protect/lending"
)

// try presents a credential everywhere, and compares each answer with the model's.
func (c *calendar) try(held *credential) {
	s, at := c.state(), spec.At(c.now())
	got := c.request(held, http.MethodGet, "/_security/_authenticate", "")
	who := decode[struct {
		Username string
		Roles    []string
	}](got)
	existing := slices.DeleteFunc(who.Roles, func(role string) bool { return !s.Roles[role] }) // only this route lists others
	c.compare(held, "the API", s.Authenticate(held.Credential, at), answerIf(got.ok, who.Username, existing))

	if held.user == "" {
		token := decode[struct {
			Active          bool
			Username, Scope string
		}](c.request(administrator, http.MethodPost, "/oauth2/introspect", url.Values{"token": {held.value}}.Encode()))
		c.compare(held, "introspection", s.Introspect(held.Credential, at), answerIf(token.Active, token.Username, strings.Fields(token.Scope)))
	}

	// Trying a valid refresh token would use it up.
	if refresh, is := held.Credential.(spec.RefreshToken); is && !s.Identifies(refresh, c.now()) && !c.mayRepeat(refresh) {
		c.compare(held, "a refresh", spec.Answer{}, spec.Answer{Passes: c.requestRefresh(held).ok})
	}

	want, stated := c.drawRequirement()
	req := newRequest(held, http.MethodGet, "/_jeton/auth/", "")
	req.Header.Set("X-Jeton-Require", stated)
	c.compare(held, "a gateway with "+stated, s.Require(held.Credential, want, at), answerIn(c.mustSend(req)))

	var request spec.Request
	for _, service := range services {
		request = drawRequest(c.random, s, service)
		c.compare(held, fmt.Sprintf("%+v", request), s.Check(held.Credential, request, at), answerIn(c.mustSend(requestFor(held, "/_jeton/check/"+service, request))))
	}
	c.explain(held, drawRequest(c.random, s, pick(c.run, services...)))
}

func (c *calendar) mustSend(req *http.Request) *http.Response {
	resp, _ := c.send(req) // there is no network that could fail
	return resp
}

func answerIf(passes bool, name string, had []string) spec.Answer {
	if !passes {
		return spec.Answer{}
	}
	return answerOf(name, had)
}

func (c *calendar) compare(held *credential, where string, want, got spec.Answer) {
	c.count(map[bool]spec.Verdict{true: spec.MustPass, false: spec.MustFail}[want.Passes])
	if got != want {
		c.fail("%s: %s at %s: got %+v, want %+v", brokenBy(got.Passes), held.label, where, got, want)
	}
}

func (c *calendar) drawRequirement() (want spec.Requirement, stated string) {
	want.Account, want.Role = pick(c.run, "*/*", "shop/*", "shop/web", ""), pick(c.run, "", "", roles[0], roles[1])
	if want.Account == "" {
		want.Role, want.Users = pick(c.run, roles...), c.oneIn(2)
	}
	want.Audience = pick(c.run, "", "", spec.ListedAudience, urlOf(services[0]), "", "", spec.ListedAudience+":443", urlOf(services[0])+"/")
	var parts []string
	for _, part := range []string{"account=" + want.Account, "role=" + want.Role, "audience=" + want.Audience, map[bool]string{true: "users=true"}[want.Users]} {
		if part != "" && !strings.HasSuffix(part, "=") {
			parts = append(parts, part)
		}
	}
	return want, strings.Join(parts, "&")
}

// explain asks about a request with the account or the person, and the roles, of a valid credential.
func (c *calendar) explain(held *credential, r spec.Request) {
	who := c.state().Introspect(held.Credential, spec.At(c.now()))
	if _, exists := c.state().Services[r.Service]; !exists || !slices.Contains(accounts, who.As) && !slices.Contains(people, who.As) {
		return
	}
	only := append(spec.Narrowing{}, strings.FieldsFunc(who.Roles, func(r rune) bool { return r == ',' })...)
	r.Override, r.Preflight = "", false
	listed, _ := json.Marshal(only) // strings cannot fail
	question := fmt.Sprintf(`{"account":%q,"roles":%s,"method":%q,"path":%q}`, who.As, listed, r.Method, r.Path)
	want := c.state().Explain(who.As, only, r, c.now())
	if slices.Contains(people, who.As) {
		question, want = fmt.Sprintf(`{"people":%s,"method":%q,"path":%q}`, listed, r.Method, r.Path), c.state().ExplainPerson(only, r, c.now())
	}
	got := c.request(administrator, http.MethodPost, "/_jeton/service/"+r.Service+"/_explain", question)
	if decode[struct{ Outcome string }](got).Outcome != want {
		c.fail("truthful: %s must explain %s as %s for %s: %s", r.Service, question, want, held.label, got.text)
	}
}

// A stream is a request that stays open at a guard, which keeps asking whether it may.
type stream struct {
	held    *credential
	pinned  spec.Credential
	request spec.Request
	opened  spec.Answer
	basis   string
}

func (c *calendar) openStream() {
	if held := c.held(func(c spec.Credential) bool { return !is[spec.Password](c) }); held != nil {
		r := drawRequest(c.random, c.state(), pick(c.run, services...))
		c.tell("a stream with %s: %+v", held.label, r)
		c.open(held, r)
	}
}

func (c *calendar) open(held *credential, r spec.Request) {
	req := requestFor(held, "/_jeton/check/"+r.Service, r)
	req.Header.Set("X-Jeton-Guard", "none")
	req.Header.Set("X-Jeton-Guard-Floor", "0")
	resp := c.mustSend(req)
	if opened := answerIn(resp); opened.Passes {
		yes := decode[lending.Yes](reply{out: resp.Header.Get("X-Jeton-Yes")})
		c.streams = append(c.streams, &stream{held, c.state().Pinned(held.Credential, r, spec.At(c.now())), r, opened, yes.Basis})
	}
}

// manyStreams is about half of the logins that smallBudget allows a namespace.
const manyStreams = 900

// openManyStreams is the rush hour of a caller that logs in for each stream. It begins when the access tokens
// of the last one have expired, so the caller stays far below its limits.
func (c *calendar) openManyStreams() {
	c.passUntil(c.now().Add(2 * c.scale.access))
	c.passUntil(c.now().Add(time.Minute))
	with := c.held(is[spec.Secret])
	if with == nil || len(c.streams) > 4*manyStreams || c.now().Sub(c.began) >= 400*day {
		return
	}
	l := spec.Login{With: with.Credential, Account: c.accountOf(with.Credential)}
	r := drawRequest(c.random, c.state(), pick(c.run, services...))
	token, got := c.logIn(with, l)
	if !got.ok || c.state().Check(token, r, spec.At(c.now())).As == "" {
		return
	}
	c.tell("%d such logins, each with a stream: %+v", manyStreams, r)
	c.busyUntil[path.Dir(l.Account)] = c.now().Add(2 * c.scale.access)
	form := formOf(l)
	form.Set("client_secret", with.value)
	for i := range manyStreams {
		if got = c.request(nil, http.MethodPost, "/oauth2/token", form.Encode()); !got.ok {
			c.fail("isolated: login %d of %d must work, whatever the services do: %s", i, manyStreams, got.text)
			return
		}
		// No step revokes one of these alone, so the model knows them as one token.
		c.open(&credential{Credential: token, value: decode[pair](got).Access, label: "one of many access tokens"}, r)
	}
}

// checkStreams asks about the open requests as their guards do, and closes those that may not continue.
func (c *calendar) checkStreams() {
	var open []*stream
	for _, service := range services {
		all := slices.DeleteFunc(slices.Clone(c.streams), func(s *stream) bool { return s.request.Service != service })
		for streams := range slices.Chunk(all, 1000) {
			for i, continues := range c.recheck(service, streams) {
				s := streams[i]
				if continues {
					open = append(open, s)
				}
				c.compare(s.held, fmt.Sprintf("the stream %+v", s.request),
					spec.Answer{Passes: c.state().Continues(s.pinned, s.request, s.opened, spec.At(c.now()))}, spec.Answer{Passes: continues})
			}
		}
	}
	c.streams = open
}

func (c *calendar) recheck(service string, streams []*stream) (continues []bool) {
	var question lending.Recheck
	for _, s := range streams {
		question.Requests = append(question.Requests, lending.OpenRequest{
			Basis: s.basis, Method: s.request.Method, Target: s.request.Path, Override: s.request.Override, Preflight: s.request.Preflight,
		})
	}
	body, err := json.Marshal(question)
	c.must(err)
	got := c.request(c.guardTokens[service], http.MethodPost, "/_jeton/service/"+service+"/_recheck", string(body))
	if !got.ok {
		c.fail("available: the guard of %s cannot ask about its streams: %s", service, got.text)
	}
	for _, yes := range decode[lending.Rechecked](got).Requests {
		continues = append(continues, yes != nil)
	}
	return continues
}

// lasting are the kinds of records in a snapshot that may outlast everything else, with the reasons.
var lasting = map[string]string{
	"outcome":   "the outcomes of the latest proposals, of which there is a fixed number",
	"receipt":   "it keeps a revoked key from being imported again",
	"root_salt": "it keeps a restore from reviving a stolen root",
	"person":    "a deleted person can still be disabled",
}

// checkBounded deletes everything, lets time pass, and compares the state with that of a new cluster.
func (c *calendar) checkBounded() {
	if c.failure != "" {
		return
	}
	c.streams = nil
	for _, args := range slices.Concat(
		each("account delete --force", slices.Concat(accounts, services)), each("service delete", certified), each("issuer delete --force", []string{"platform"}),
		each("user delete", slices.Concat(users, people, teams, []string{deputy})), each("role delete", slices.Concat(roles, []string{"shop-admin", "billing-admin"})),
		each("role-mapping delete", []string{"a", "b"}),
	) {
		c.command("", args...) // what does not exist cannot be deleted
	}
	c.issued, c.certificates = nil, nil
	for range 4 {
		c.clock.Add((30 * day).Milliseconds())
		time.Sleep(6 * time.Second) // for the upkeep of outages
		c.check()
	}
	var snapshot bytes.Buffer
	_, err := c.node.Load().state.Snapshot().WriteTo(&snapshot)
	c.must(err)
	left := map[string]int{}
	for line := range strings.Lines(snapshot.String()) {
		for kind := range decode[map[string]json.RawMessage](reply{out: line}) {
			if kind == "used_jwt" && strings.Contains(line, "253402300799999") { // until the year 9999
				kind = "receipt"
			}
			left[kind]++
		}
	}
	maps.DeleteFunc(left, func(kind string, n int) bool { return n == 1 && slices.Contains(single, kind) || lasting[kind] != "" })
	if len(left) > 0 {
		c.fail("bounded: 120 days after everything was deleted, the state still has %v", left)
	}
}

// single are the kinds of which every cluster has one record.
var single = strings.Fields("meta sha256 cluster ca level member user budget token_settings call_batch outage_node oauth_since restored root_secret")

func each(command string, names []string) (commands [][]string) {
	for _, name := range names {
		commands = append(commands, append(strings.Fields(command), name))
	}
	return commands
}
