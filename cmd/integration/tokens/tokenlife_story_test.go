package tokens_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

const account = "/_security/service/apps/worker"

// withUpkeep starts nodes with the given upkeep interval.
func withUpkeep(t *testing.T, nodes int, every time.Duration) *nodetest.Cluster {
	t.Helper()
	return nodetest.StartWith(t, nodes, nodetest.Options{
		Settings: []string{story.TokenServiceOn},
		Tune:     func(_ string, o *node.Options) { o.UpkeepInterval = every },
	})
}

// lastUsed is a token's last use as a node reports it, in Unix milliseconds; 0 is never.
func lastUsed(t *testing.T, n *nodetest.Node, credentials, name string) int64 {
	t.Helper()
	a := story.Must(t, n, http.MethodGet, credentials+"?detail=true", "")
	tokens, _ := a.JSON(t)["tokens"].(map[string]any)
	detail, ok := tokens[name].(map[string]any)
	if !ok {
		t.Fatalf("no token %s in %s", name, a.Body)
	}
	at, _ := detail["last_used"].(float64)
	return int64(at)
}

// waitUsed waits until a node reports a use in this hour.
func waitUsed(t *testing.T, c *nodetest.Cluster, n *nodetest.Node, credentials, name string, since time.Time) {
	t.Helper()
	c.Eventually("the use to be reported at "+n.Name, func() error {
		if at := lastUsed(t, n, credentials, name); at < since.Truncate(time.Hour).UnixMilli() || at > time.Now().UnixMilli() {
			return fmt.Errorf("last used %s", time.UnixMilli(at))
		}
		return nil
	})
}

func TestEveryNodeReportsTheLastUseAtAnyNode(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := withUpkeep(t, 3, 50*time.Millisecond)
		began := time.Now()
		story.Must(t, c.Nodes[0], http.MethodPut, account, `{"roles":["viewer"]}`)
		own := story.BearerOf(t, story.Must(t, c.Nodes[0], http.MethodPost, account+"/credential/token/own", ""))
		builtIn := story.Create(t, c.Nodes[0], "built-in")
		story.Create(t, c.Nodes[0], "unused")
		for _, n := range c.Nodes {
			if lastUsed(t, n, story.Credentials, "built-in") != 0 || lastUsed(t, n, account+"/credential", "own") != 0 {
				t.Errorf("%s reports a use before there was one", n.Name)
			}
		}
		user := c.Follower()
		story.Must(t, user, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(builtIn))
		story.Must(t, user, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(own))
		for _, n := range c.Nodes {
			waitUsed(t, c, n, story.Credentials, "built-in", began)
			waitUsed(t, c, n, account+"/credential", "own", began)
			if lastUsed(t, n, story.Credentials, "unused") != 0 {
				t.Errorf("%s reports a use that did not count", n.Name)
			}
		}
	})
}

// The upkeep runs every minute, and has not run yet when the node stops.
func TestAStopSavesTheLastUses(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := withUpkeep(t, 3, time.Hour)
		began := time.Now()
		bearer := story.Create(t, c.Nodes[0], "t")
		stopped := c.Follower()
		story.Must(t, stopped, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(bearer))
		stopped.Stop()
		waitUsed(t, c, c.Running()[0], story.Credentials, "t", began)
		stopped.Restart()
		c.WaitReady()
	})
}

// waitIdle waits until the log stops growing. That includes the comparison which each node proposes 2 s after its start.
func waitIdle(c *nodetest.Cluster) {
	quiet, _ := c.Nodes[0].Fingerprint()
	since := time.Now()
	c.Eventually("three seconds without an entry", func() error {
		if index, _ := c.Nodes[0].Fingerprint(); index != quiet {
			quiet, since = index, time.Now()
		}
		if time.Since(since) < 3*time.Second {
			return fmt.Errorf("the latest entry is of %s", since)
		}
		return nil
	})
}

// All uses within an hour add one entry to the log.
func TestAThousandAuthenticationsMakeOneEntry(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := withUpkeep(t, 3, time.Hour)
		waitIdle(c)
		bearer := story.Create(t, c.Nodes[0], "t")
		n := c.Follower()
		for _, at := range c.Nodes {
			story.Must(t, at, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(bearer)) // caught up
		}
		before, _ := n.Fingerprint()
		for range 1000 {
			story.Must(t, n, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(bearer))
		}
		if after, _ := n.Fingerprint(); after != before {
			t.Errorf("1000 authentications have made %d entries", after-before)
		}
		n.Stop() // which saves them
		other := c.Running()[0]
		c.Eventually("the entry", func() error {
			if lastUsed(t, other, story.Credentials, "t") == 0 {
				return errors.New("it has not come")
			}
			return nil
		})
		if after, _ := other.Fingerprint(); after > before+2 { // one may be the handover's
			t.Errorf("1000 authentications and a stop have made %d entries", after-before)
		}
		n.Restart()
		c.WaitReady()
	})
}

// An upkeep with nothing to do writes no log entry.
func TestAnIdleClusterWritesNothing(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := withUpkeep(t, 3, 20*time.Millisecond)
		bearer := story.Create(t, c.Nodes[0], "t")
		began := time.Now()
		for _, n := range c.Nodes {
			story.Must(t, n, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(bearer))
		}
		waitUsed(t, c, c.Nodes[0], story.Credentials, "t", began)
		waitIdle(c)
	})
}

// A token expires on every node at the same time. Its record is deleted once it can no longer be
// refreshed; without a refresh token, at once.
func TestExpiredTokensArePurgedByTheLeader(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{
			Settings: []string{story.TokenServiceOn, "xpack.security.authc.token.timeout=1s"},
			Tune:     func(_ string, o *node.Options) { o.UpkeepInterval = 50 * time.Millisecond },
		})
		n := c.Follower()
		refreshable := story.PairOf(t, story.Must(t, n, http.MethodPost, story.OAuth, story.PasswordGrant("elastic", c.Password)))
		short := story.PairOf(t, story.Must(t, n, http.MethodPost, story.OAuth, `{"grant_type":"client_credentials"}`))
		for _, token := range []string{refreshable.Access, short.Access} {
			for _, at := range c.Nodes {
				c.Eventually("the token to expire", func() error {
					if a := at.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(token)); a.Status != http.StatusUnauthorized {
						return fmt.Errorf("status %d", a.Status)
					}
					return nil
				})
			}
		}
		// The record of the short one is gone: it is not even known as expired.
		for _, at := range c.Nodes {
			c.Eventually("the record to go at "+at.Name, func() error {
				if a := at.Do(http.MethodDelete, story.OAuth, `{"token":"`+short.Access+`"}`); a.Status != http.StatusNotFound {
					return fmt.Errorf("status %d %s", a.Status, a.Body)
				}
				return nil
			})
		}
		// A refresh token outlives its access token.
		story.PairOf(t, n.Do(http.MethodPost, story.OAuth, story.RefreshGrant(refreshable.Refresh)))
	})
}

func TestExpiredTokensArePurgedAlthoughRecordingUsesTimesOut(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		const interval = 2 * time.Minute
		firstUpkeep := time.Now().Add(interval)
		c := nodetest.StartWith(t, 3, nodetest.Options{
			Settings: []string{story.TokenServiceOn, "xpack.security.authc.token.timeout=1s"},
			Gates:    true,
			Tune:     func(_ string, o *node.Options) { o.UpkeepInterval, o.Timing.Heartbeat = interval, 8*time.Second },
		})
		leader := c.Leader()
		expired := story.PairOf(t, story.Must(t, leader, http.MethodPost, story.OAuth, `{"grant_type":"client_credentials"}`))
		story.Must(t, leader, http.MethodPut, account, `{"roles":["viewer"]}`)
		// The uses of these tokens need six log entries, each of which takes two seconds below.
		for i := range 350 {
			created := story.Must(t, leader, http.MethodPost, fmt.Sprint(account, "/credential/token/t", i), fmt.Sprintf(`{"metadata":{"notes":"%016000d"}}`, 0))
			story.Must(t, leader, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(story.BearerOf(t, created)))
		}
		time.Sleep(time.Until(firstUpkeep) - time.Second)
		for _, n := range c.Nodes {
			n.Delay(2 * time.Second)
		}
		time.Sleep(interval / 2)
		for _, n := range c.Nodes {
			n.Delay(0)
		}
		if a := leader.Do(http.MethodDelete, story.OAuth, `{"token":"`+expired.Access+`"}`); a.Status != http.StatusNotFound {
			t.Errorf("the expired token is still stored: status %d %s", a.Status, a.Body)
		}
	})
}
