package people_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

func TestADisabledPersonStaysOutAtANodeThatIsCutOffAndAfterItsRecovery(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		testkit.Long(t)
		p := signintest.NewProvider(t)
		cluster := nodetest.StartWith(t, 3, nodetest.Options{Gates: true, Settings: append(p.Settings, "auth.timeout=300ms")})
		story.Must(t, cluster.Nodes[0], http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":"1s"}}`)
		n := cluster.Follower()
		story.Must(t, n, http.MethodPut, "/_security/role_mapping/platform", `{"enabled":true,"roles":["superuser"],"rules":{"field":{"groups":"platform-team"}}}`)
		c := startup{n, p}
		token, principal := c.login(t, "ann", "ann@example.com")
		ann := nodetest.Bearer(token)
		story.LeasedFor(t, cluster, time.Second)
		story.Must(t, n, http.MethodGet, story.WhoAmI, "", ann)

		story.Must(t, cluster.CutOff(n), http.MethodPut, "/_jeton/person/"+url.PathEscape(principal)+"/_disable", "")
		for _, path := range []string{story.WhoAmI, "/_jeton/auth?users=true&role=superuser"} {
			a, err := n.Try(http.MethodGet, path, "", ann)
			if err != nil || a.Status != http.StatusServiceUnavailable {
				t.Errorf("%s at the node that is cut off: %d %v", path, a.Status, err)
			}
		}
		cluster.Heal()
		story.Answers(t, cluster, n, http.StatusUnauthorized, story.WhoAmI, ann)

		for _, lost := range cluster.Nodes {
			lost.Drop()
		}
		if _, err := node.Recover(t.Context(), story.RecoverOptions(n)); err != nil {
			t.Fatal(err)
		}
		n.RestartAtSameAddress()
		cluster.WaitReady()
		story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", ann), "her session after the recovery")
		c.login(t, "bob", "bob@example.com")
		const public = "https://jeton.example"
		p.Set(testissuer.Behavior{IDToken: member("ann", "ann@example.com")})
		testkit.WantIn(t, p.NewBrowser(t, public, n).Open(public+"/_jeton/login/start").Text(), "ann@example.com is disabled")
	})
}
