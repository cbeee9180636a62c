package greedy_test

import (
	"html"
	"net/url"
	"regexp"

	"golang.org/x/oauth2"

	"jeton/node/nodetest"
)

// loginCode signs the team's user in on the page of `jeton login`, and returns the request that redeems the code.
func (p *player) loginCode() request {
	verifier := oauth2.GenerateVerifier()
	page := p.on("POST /_jeton/login").must(request{
		query: "challenge=" + oauth2.S256ChallengeFromVerifier(verifier), form: url.Values{"username": {p.namespace}, "password": {password}},
	})
	code := html.UnescapeString(regexp.MustCompile(`id="code">([^<]+)`).FindStringSubmatch(page.Body)[1])
	return request{body: encode(object{"code": code, "code_verifier": verifier})}
}

func logsOut(p *player) request {
	return request{options: []nodetest.Option{nodetest.Bearer(p.newSession(p.t))}}
}
