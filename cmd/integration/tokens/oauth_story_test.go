package tokens_test

import (
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const oauth6 = "/_xpack/security/oauth2/token"

var secretsInAnswer = regexp.MustCompile(`"(access_token|refresh_token)":"[A-Za-z0-9+/]+=*"`)

// The examples of the get token API, as request and answer; the tokens
// themselves are opaque.
func TestTheExamplesOfTheTokenAPI(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := story.WithTokenService(t)
		story.Must(t, c.Nodes[0], http.MethodPut, "/_security/user/test_admin", `{"password":"x-pack-test-password","roles":["superuser"]}`)
		const want = `{"access_token":"…","type":"Bearer","expires_in":1200,"refresh_token":"…"}`
		opaque := func(a nodetest.Answer) string {
			return secretsInAnswer.ReplaceAllString(a.Body, `"$1":"…"`)
		}
		granted := story.Must(t, c.Nodes[1], http.MethodPost, oauth6, `{
  "grant_type" : "password",
  "username" : "test_admin",
  "password" : "x-pack-test-password"
}`)
		if got := opaque(granted); got != want {
			t.Errorf("password grant: %s, want %s", got, want)
		}
		first := story.PairOf(t, granted)
		for _, n := range c.Nodes {
			story.Must(t, n, http.MethodGet, "/_cluster/health", "", nodetest.Bearer(first.Access))
		}
		refreshed := story.Must(t, c.Nodes[2], http.MethodPost, oauth6, `{
    "grant_type": "refresh_token",
    "refresh_token": "`+first.Refresh+`"
}`)
		if got := opaque(refreshed); got != want {
			t.Errorf("refresh: %s, want %s", got, want)
		}
		second := story.PairOf(t, refreshed)
		if second.Access == first.Access || second.Refresh == first.Refresh {
			t.Error("the refresh has given an old token out again")
		}
		for _, p := range []story.Pair{first, second} { // a refresh leaves the old access token alone
			story.Must(t, c.Nodes[0], http.MethodGet, story.WhoAmI, "", nodetest.Bearer(p.Access))
		}
		story.Golden(t, c.Nodes[0].Do(http.MethodDelete, oauth6, `{"token":"`+second.Access+`"}`), http.StatusOK,
			`{"invalidated_tokens":1,"previously_invalidated_tokens":0,"error_count":0}`)
		story.Golden(t, c.Nodes[0].Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(second.Access)), http.StatusUnauthorized,
			`{"error":{"root_cause":[{"type":"security_exception","reason":"token expired","header":{"WWW-Authenticate":"Bearer realm=\"security\", error=\"invalid_token\", error_description=\"The access token expired\""}}],"type":"security_exception","reason":"token expired","header":{"WWW-Authenticate":"Bearer realm=\"security\", error=\"invalid_token\", error_description=\"The access token expired\""}},"status":401}`)
	})
}

// If many clients use the same refresh token at the same time, on any nodes, all of them get the
// same new pair.
func TestTwoHundredRefreshesOfOneTokenAtThreeNodesYieldOnePair(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := story.WithTokenService(t)
		first := story.PairOf(t, story.Must(t, c.Nodes[0], http.MethodPost, story.OAuth, story.PasswordGrant("elastic", c.Password)))
		const callers = 200
		answers := make([]nodetest.Answer, callers)
		errs := make([]error, callers)
		start := make(chan struct{})
		var all sync.WaitGroup
		for i := range callers {
			all.Go(func() {
				<-start
				answers[i], errs[i] = c.Nodes[i%3].Try(http.MethodPost, story.OAuth, story.RefreshGrant(first.Refresh))
			})
		}
		close(start)
		all.Wait()
		pairs := map[story.Pair]int{}
		for i := range callers {
			if errs[i] != nil || answers[i].Status != http.StatusOK {
				t.Fatalf("caller %d: %d %s %v", i, answers[i].Status, answers[i].Body, errs[i])
			}
			pairs[story.PairOf(t, answers[i])]++
		}
		if len(pairs) != 1 {
			t.Fatalf("%d pairs came to be, want one", len(pairs))
		}
		for p := range pairs {
			for _, n := range c.Nodes {
				story.Must(t, n, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(p.Access))
			}
			// A second new pair would show here: two access tokens and one refresh token are valid;
			// the used refresh token is not counted.
			story.Golden(t, c.Nodes[1].Do(http.MethodDelete, story.OAuth, `{"username":"elastic"}`), http.StatusOK,
				`{"invalidated_tokens":3,"previously_invalidated_tokens":0,"error_count":0}`)
		}
	})
}

func TestTheTokenServiceFollowsTLSOfTheClientPort(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		plain := nodetest.Start(t, 1)
		a := plain.Nodes[0].Do(http.MethodPost, story.OAuth, `{"grant_type":"client_credentials"}`)
		story.Golden(t, a, http.StatusBadRequest, `{"error":{"root_cause":[{"type":"feature_not_enabled_exception","reason":"security tokens are not enabled","disabled.feature":"security_tokens"}],"type":"feature_not_enabled_exception","reason":"security tokens are not enabled","disabled.feature":"security_tokens"},"status":400}`)
		unknown := plain.Nodes[0].Do(http.MethodGet, story.WhoAmI, "", nodetest.Header("Authorization", ""))
		if offered := unknown.Header.Values("WWW-Authenticate"); strings.Contains(strings.Join(offered, " "), "Bearer") {
			t.Errorf("without a token service %q are offered", offered)
		}
	})
}
