package greedy_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"golang.org/x/oauth2"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

var anyChallenge = "challenge=" + oauth2.S256ChallengeFromVerifier("any")

// loginForm is the request by which the team's user gets a code that nobody redeems.
func (p *player) loginForm() request {
	return request{query: anyChallenge, form: url.Values{"username": {p.namespace}, "password": {password}}}
}

// loginCode signs the team's user in on the page of `jeton login`, and returns the request that redeems the code.
func (p *player) loginCode() request {
	verifier := oauth2.GenerateVerifier()
	form := p.loginForm()
	form.query = "challenge=" + oauth2.S256ChallengeFromVerifier(verifier)
	page := p.on("POST /_jeton/login").must(form)
	code := html.UnescapeString(regexp.MustCompile(`id="code">([^<]+)`).FindStringSubmatch(page.Body)[1])
	return request{body: encode(object{"code": code, "code_verifier": verifier})}
}

// beginsSignIns never goes to the provider, so that whatever the node kept for an attempt would stay.
func beginsSignIns(p *player) {
	browser := p.provider.NewBrowser(p.t, audience, p.node)
	for range 1000 {
		r, err := http.NewRequestWithContext(p.t.Context(), http.MethodGet, audience+"/_jeton/login/start?next=/_console/tokens%3Fq="+padded(900), http.NoBody)
		if err != nil {
			p.t.Fatal(err)
		}
		resp, err := browser.RoundTrip(r)
		if err != nil {
			p.t.Fatal(err)
		}
		if _ = resp.Body.Close(); resp.StatusCode == http.StatusSeeOther {
			p.accepted++
		}
	}
}

// signsInWithNewGroups has the team's person in hundreds of different groups at each sign-in.
func signsInWithNewGroups(p *player) {
	for range 50 {
		p.provider.Session(p.t, p.node, testissuer.Claims{"sub": p.namespace, "groups": append(numbered(unique(), 300), p.namespace)})
		p.accepted++
	}
}

// exchangeSessions has the team's person get tokens for another team's service, and present each one there. No
// budget counts them, so they have their own limit, which a new sign-in does not reset.
func exchangeSessions(p *player) {
	const limit = 1000
	exchange := request{form: url.Values{"grant_type": {"client_credentials"}, "service": {openService}}}
	for range limit {
		token := story.PairOf(p.t, p.must(exchange)).Access
		p.on("GET /_jeton/check/{namespace}/{name}/{path}").as(token).try(request{namespace: bystanders, path: unique()})
	}
	p.caller = p.signInMember(p.t)
	if a := p.try(exchange); a.Status != http.StatusBadRequest || !strings.Contains(a.Body, "the limit") {
		p.t.Errorf("a token beyond the limit: %d %.200s", a.Status, a.Body)
	}
}

func logsOut(p *player) request {
	return request{options: []nodetest.Option{nodetest.Bearer(p.newSession(p.t))}}
}
