package greedy_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// tryEveryLogin has an account of the team try each way to an access token, and returns the responses by way.
// The account must trust the team's JWTs.
func (g *team) tryEveryLogin(t *testing.T, account, token string) map[string]nodetest.Answer {
	anonymous := caller{credential: nodetest.Header("Authorization", "")}
	standard := func(form url.Values) nodetest.Answer {
		form.Set("client_id", g.named(account))
		return g.at(t, "POST /oauth2/token", anonymous).try(request{form: form})
	}
	return map[string]nodetest.Answer{
		"a client secret": standard(url.Values{"grant_type": {"client_credentials"}, "client_secret": {token}}),
		"a client assertion": standard(url.Values{"grant_type": {"client_credentials"},
			"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}, "client_assertion": {g.jwt()}}),
		"a JWT grant": standard(url.Values{"grant_type": {"urn:ietf:params:oauth:grant-type:jwt-bearer"}, "assertion": {g.jwt()}}),
		"a token exchange": standard(url.Values{"grant_type": {"urn:ietf:params:oauth:grant-type:token-exchange"},
			"subject_token_type": {"urn:ietf:params:oauth:token-type:jwt"}, "subject_token": {g.jwt()}}),
		"Elasticsearch's grant": g.at(t, "POST "+story.OAuth, administrator).try(
			request{body: encode(object{"grant_type": "_user_managed_service_account", "service_account_token": token})}),
		"the console": g.at(t, "POST /_console/sign-in", anonymous).try(request{form: url.Values{"token": {token}}}),
	}
}

// logInAsManyAccounts uses up the reserve that a full namespace has for small accounts.
func logInAsManyAccounts(p *player) {
	p.untilRefused(func() request {
		account := unique()
		p.on("PUT " + accountPath).must(request{account: account, body: encode(object{"roles": roles})})
		return request{form: largestLogin(), options: []nodetest.Option{story.As(p.named(account), p.newToken(account, usual))}}
	})
}

func TestALoopingAccountLocksOutOnlyItself(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		g := newWorld(t).newTeam(t)
		p, looping := g.at(t, "POST /oauth2/token", g.user), g.named(usual)
		logInWithSecretsAndJWTs(p)
		atMost(t, "the logins of one account", g.usage(t).Logins, loginLimit+lastLogin)
		for way, a := range g.tryEveryLogin(t, usual, g.token) {
			if a.Status != http.StatusBadRequest || !strings.Contains(a.Body, "the largest account is ["+looping+"]") {
				t.Errorf("the looping account, with %s: %d %.400s", way, a.Status, gist(a))
			}
		}

		p.on("PUT " + accountPath).must(request{account: "pay", body: encode(object{"roles": roles[:1]})})
		p.on("PUT " + trustPath).must(request{account: "pay", body: encode(object{"issuer": usual, "claims": object{"repository_id": "42", "event_name": "push", "environment": g.namespace}})})
		for way, a := range g.tryEveryLogin(t, "pay", p.newToken("pay", usual)) {
			if a.Status != http.StatusOK {
				t.Errorf("the innocent account, with %s: %d %.400s", way, a.Status, gist(a))
			}
		}

		for route, want := range map[string]string{
			"GET /_jeton/budget": `"largest_login_account":"` + looping + `"`,
			"GET /_console/{$}":  `data-label="Largest account">` + looping + "<",
		} {
			if page := p.on(route).must(request{}).Body; !strings.Contains(page, want) || !strings.Contains(page, "the largest account is ["+looping+"]") {
				t.Errorf("%s does not name the looping account: %.400s", route, page)
			}
		}
	})
}
