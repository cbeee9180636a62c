package greedy_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestANodeStartsWithDataThatIsFarOverTheBudget(t *testing.T) {
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t)
		setBudget := func(bytes int) {
			story.Must(t, w.node, http.MethodPut, story.ClusterSettings, fmt.Sprintf(`{"persistent":{"namespace.budget":"%dmb"}}`, bytes>>20))
		}
		other, g := w.newTeam(t), w.newTeam(t)
		setBudget(8 * budget)
		services := numbered("large", 8)
		for _, name := range services {
			g.at(t, "PUT "+servicePath, g.user).must(request{name: name, body: mostSegments()})
		}
		g.fill()
		setBudget(budget)
		stored := g.usage(t).Stored

		w.node.Stop()
		w.node.Restart()
		if now := g.usage(t).Stored; now != stored || stored < 7*budget {
			t.Fatalf("the team has stored %d bytes before the restart, and %d after it", stored, now)
		}

		// Each request makes the node compile a service.
		check := func(service string) nodetest.Answer {
			return w.node.Do(http.MethodGet, "/_jeton/check/"+g.named(service)+"/", "", nodetest.Bearer(g.token))
		}
		story.WantStatus(t, http.StatusOK, check(usual), "a call that a rule admits")
		for _, name := range services {
			story.WantStatus(t, http.StatusForbidden, check(name), "a call of a path without a rule")
		}
		daily := other.at(t, "", other.user)
		daily.newToken(usual, "daily")
		daily.on("GET /_jeton/calls/{namespace}/{service}").must(request{})
		atMost(t, "retained", g.retained(3*stored), 3*stored)

		p := g.at(t, "", g.user)
		if a := p.on("PUT " + tokenPath).try(request{name: unique()}); a.Status != http.StatusBadRequest || !strings.Contains(a.Body, "namespace.budget") {
			t.Errorf("a further token: %d %s", a.Status, a.Body)
		}
		p.on("PUT " + servicePath).must(request{body: `{}`})
		story.WantStatus(t, http.StatusForbidden, check(usual), "a call after its rule was removed")
		p.on("DELETE " + tokenPath).must(request{})
		story.WantStatus(t, http.StatusUnauthorized, check(usual), "a revoked token")
		p.on("PUT " + accountPath).must(request{body: encode(object{"roles": roles, "enabled": false})})
		p.on("DELETE " + servicePath).must(request{name: services[0]})
	})
}
