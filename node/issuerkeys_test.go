package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestTheLeaderFetchesKeysForAllNodes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, issuer := nodetest.Start(t, 3), testissuer.New(t)
		const path = "/_jeton/issuer/ci"
		do := func(method, path, body string) {
			t.Helper()
			if a := c.Follower().Do(method, path, body); a.Status != http.StatusOK {
				t.Fatalf("%s %s: %d %s", method, path, a.Status, a.Body)
			}
		}
		put := func(url string, consent bool) {
			t.Helper()
			body, _ := json.Marshal(map[string]any{"url": url, "ca": issuer.CA(), "allow_private_addresses": consent})
			do("PUT", path, string(body))
		}
		everywhere := func(path, want string) {
			t.Helper()
			for _, n := range c.Running() {
				c.Eventually(want, func() error {
					if a := n.Do("GET", path, ""); !strings.Contains(a.Body, want) {
						return fmt.Errorf("%d %.2000s", a.Status, a.Body)
					}
					return nil
				})
			}
		}

		put(strings.Replace(issuer.URL, "127.0.0.1", "localhost", 1), false)
		everywhere(path, "is a private address")
		put(issuer.URL, true)
		everywhere(path, `"state":"fresh","ids":["`+issuer.KeyID()+`"]`)
		everywhere("/metrics", `jeton_issuer_keys{issuer="ci"} 1`)

		// A follower that sees a new key makes the leader fetch the set, which withdraws the old key.
		do("PUT", "/_cluster/settings", `{"persistent":{"oauth.issuer":"https://jeton.example"}}`)
		do("PUT", "/_security/service/elastic/kibana/credential/trust/main", `{"issuer":"ci","claims":{"repository_id":"42"}}`)
		job := issuer.GitHub("https://jeton.example")
		old := issuer.Sign(job)
		issuer.Rotate()
		issuer.WithdrawOld()
		gets := func(n *nodetest.Node, jwt string, want int) error {
			if a := n.Do("GET", "/_jeton/auth?account=elastic/kibana", "", nodetest.Bearer(jwt)); a.Status != want {
				return fmt.Errorf("%d %s, want %d", a.Status, a.Body, want)
			}
			return nil
		}
		if err := gets(c.Follower(), old, http.StatusOK); err != nil {
			t.Fatal(err)
		}
		c.Eventually("the new key is accepted", func() error { return gets(c.Follower(), issuer.Sign(job), http.StatusOK) })
		for _, n := range c.Running() {
			c.Eventually("the old key is refused", func() error { return gets(n, old, http.StatusUnauthorized) })
		}

		issuer.SetDown(true)
		do("POST", path+"/_refresh", "")
		everywhere(path, "HTTP status 503")
		everywhere("/metrics", `jeton_issuer_fetch_failed{issuer="ci"} 1`)

		c.Leader().Stop()
		c.WaitReady()
		issuer.Rotate()
		issuer.WithdrawOld()
		issuer.SetDown(false)
		do("POST", path+"/_refresh", "")
		everywhere(path, `"state":"fresh","ids":["`+issuer.KeyID()+`"]`)
	})
}
