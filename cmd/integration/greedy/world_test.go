package greedy_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"jeton/client"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/model/account"
	"jeton/node/nodetest"
)

const (
	// usual is the name of the issuer, and of each team's first account, token, trust and service.
	usual    = "api"
	password = "a-long-password"
	audience = "https://jeton.example"
	// bystanders is the namespace of the first team. Its openService admits every account.
	bystanders  = "team0"
	openService = bystanders + "/" + usual
)

// roles exist, and every team may grant them.
var roles = numbered("granted-to-each-of-the-teams-", account.MaxRoles)

func numbered(prefix string, count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprint(prefix, i))
	}
	return names
}

// world is a node that teams share.
type world struct {
	node     *nodetest.Node
	issuer   *testissuer.Issuer
	provider *signintest.Provider
	teams    int
}

func newWorld(t *testing.T, settings ...string) *world {
	provider := signintest.NewProvider(t)
	w := &world{
		node:     nodetest.StartWith(t, 1, nodetest.Options{Settings: append(append(settings, provider.Settings...), story.TokenServiceOn)}).Nodes[0],
		provider: provider,
		issuer:   testissuer.Offline("https://token.actions.githubusercontent.com", "ES256"),
	}
	story.Must(t, w.node, http.MethodPut, story.ClusterSettings,
		fmt.Sprintf(`{"persistent":{"namespace.budget":"%dmb","oauth.issuer":%q}}`, budget>>20, audience))
	story.Must(t, w.node, http.MethodPut, "/_jeton/issuer/"+usual, fmt.Sprintf(`{"url":%q,"audience":%q,"jwks":%s}`, w.issuer.URL, audience, w.issuer.JWKS()))
	story.Must(t, w.node, http.MethodPost, "/_security/role", `{"roles":{"`+strings.Join(roles, `":{},"`)+`":{}}}`)
	return w
}

func (w *world) read(t *testing.T, path string, into any) {
	t.Helper()
	story.Decode(t, story.Must(t, w.node, http.MethodGet, path, "").Body, into)
}

func encode(value any) string {
	text, _ := json.Marshal(value) // maps, lists and texts
	return string(text)
}

// bystander is the other team. It has a stream open behind a guard.
type bystander struct {
	*team
	stream guardtest.Stream
	sizes  map[string]int // of its latest responses, by route
}

// newBystander must make the world's first team.
func (w *world) newBystander(t *testing.T) *bystander {
	b := &bystander{team: w.newTeam(t), sizes: map[string]int{}}
	cluster, err := client.New(client.Config{URL: w.node.URL(), Token: client.Static(b.token), Dialer: testkit.Machine(t)})
	if err != nil {
		t.Fatal(err)
	}
	over := make(chan struct{})
	guard, err := cluster.Guard(openService, guardtest.Service(over), client.GuardOptions{Clock: testkit.Machine(t).Clock, Logger: slog.New(slog.NewTextHandler(testkit.Output(t, "the guard"), nil))})
	if err != nil {
		t.Fatal(err)
	}
	server := testkit.Serve(t, guard)
	t.Cleanup(func() {
		close(over)
		server.Close()
		guard.Close()
	})
	testkit.Eventually(t, "a session", func() bool { return guard.Status().Err == nil })
	b.stream = guardtest.Site{T: t, URL: server.URL}.Stream(http.MethodGet, "", nodetest.Bearer(b.token))
	b.isUnharmed(t)
	return b
}

// isUnharmed does the team's daily work.
func (b *bystander) isUnharmed(t *testing.T) {
	t.Helper()
	b.member = b.signInMember(t)
	check := "/_jeton/check/" + openService + "/"
	token := nodetest.Bearer(b.at(t, "", b.member).newToken(usual, "daily"))
	story.Must(t, b.node, http.MethodGet, check, "", token)
	b.at(t, "DELETE "+tokenPath, b.member).must(request{name: "daily"})
	story.WantStatus(t, http.StatusUnauthorized, b.node.Do(http.MethodGet, check, "", token), "a revoked token")
	b.at(t, "PUT "+servicePath, b.member).must(request{body: admitting(unique())})

	for _, path := range []string{
		"/_jeton/calls", "/_jeton/calls/{namespace}/{service}", servicePath + "/_callers", "/_jeton/service", "/_jeton/guards", "/_jeton/config",
		"/_jeton/budget", "/_security/service", "/_security/service/_credentials", "/_security/service/_trusts",
		"/_console/{$}", "/_console/services", "/_console/service", "/_console/account",
	} {
		size := len(b.at(t, "GET "+path, b.member).must(request{}).Body)
		most := mostForeign
		if strings.HasPrefix(path, "/_console/") {
			most = mostForeignPage
		}
		if before, known := b.sizes[path]; known {
			atMost(t, "the growth of another team's "+path, size-before, most)
		}
		b.sizes[path] = size
	}
	select {
	case err := <-b.stream:
		t.Errorf("another team's stream has ended: %v", err)
	default:
	}
}
