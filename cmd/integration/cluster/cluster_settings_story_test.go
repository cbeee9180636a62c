package cluster_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// wantSettings checks the settings that a node reports as set, in the flat format.
func wantSettings(t *testing.T, n *nodetest.Node, set string) {
	t.Helper()
	a := story.Must(t, n, http.MethodGet, story.ClusterSettings+"?flat_settings=true", "")
	if want := `{"persistent":{` + set + `},"transient":{}}`; a.Body != want {
		t.Errorf("%s reports %s, want %s", n.Name, a.Body, want)
	}
}

func TestAClusterSettingAppliesToEveryNodeAndSurvivesARestart(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		for _, n := range c.Nodes {
			wantSettings(t, n, ``)
		}
		for i, n := range c.Nodes {
			story.Must(t, n, http.MethodPut, story.ClusterSettings, fmt.Sprintf(`{"persistent":{"auth":{"lease":"%ds"}}}`, i+2))
			for _, reader := range c.Nodes {
				wantSettings(t, reader, fmt.Sprintf(`"auth.lease":"%ds"`, i+2))
			}
		}
		a := story.Must(t, c.Follower(), http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":null,"auth.available.max_age":"90m"}}`)
		if want := `{"acknowledged":true,"persistent":{"auth":{"available":{"max_age":"90m"}}},"transient":{}}`; a.Body != want {
			t.Errorf("%s, want %s", a.Body, want)
		}
		for _, n := range c.Nodes {
			n.Stop()
		}
		for _, n := range c.Nodes {
			n.RestartAtSameAddress()
		}
		c.WaitReady()
		for _, n := range c.Nodes {
			wantSettings(t, n, `"auth.available.max_age":"90m"`)
		}
	})
}

// Each node starts from the same settings and proposes a different change. All changes apply, and
// no client gets a conflict.
func TestConcurrentChangesOfSettingsAllCount(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		var clients sync.WaitGroup
		for i, change := range []string{`"auth.lease":"2s"`, `"auth.available.max_age":"1h"`, `"auth.consistency":"quorum"`} {
			for range 3 { // the same one again changes nothing
				clients.Go(func() {
					a, err := c.Nodes[i].Try(http.MethodPut, story.ClusterSettings, `{"persistent":{`+change+`}}`)
					if err != nil || a.Status != http.StatusOK {
						t.Errorf("%s at %s: %d %s %v", change, c.Nodes[i].Name, a.Status, a.Body, err)
					}
				})
			}
		}
		clients.Wait()
		for _, n := range c.Nodes {
			wantSettings(t, n, `"auth.available.max_age":"1h","auth.consistency":"quorum","auth.lease":"2s"`)
		}
	})
}

func TestRefusedSettingsChangeNothing(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 2)
		n := c.Follower()
		story.Must(t, n, http.MethodPut, "/_security/role/watcher", `{"cluster":["monitor"]}`)
		story.Must(t, n, http.MethodPut, "/_security/user/joe", `{"password":"joes-password","roles":["watcher"]}`)
		story.Must(t, n, http.MethodPut, "/_security/user/jim", `{"password":"jims-password","roles":[]}`)
		joe, jim := story.As("joe", "joes-password"), story.As("jim", "jims-password")
		for body, reason := range map[string]string{
			`{"persistent":{"auth.lease":"100ms"}}`:                              "must be >= [1s]",
			`{"persistent":{"auth.lease":"2s","auth.available.max_age":"100d"}}`: "must be <= [1d]",
			`{"persistent":{"auth.lease":"2s","auth.consistency":"hope"}}`:       "must be one of [lease, quorum, available]",
			`{"persistent":{"auth.lease":"2s","auth.laese":"2s"}}`:               "did you mean [auth.lease]?",
			`{"transient":{"auth.lease":"2s"}}`:                                  "set it under [persistent]",
		} {
			a := n.Do(http.MethodPut, story.ClusterSettings, body)
			if a.Status != http.StatusBadRequest || !strings.Contains(a.Body, reason) {
				t.Errorf("%s: %d %s", body, a.Status, a.Body)
			}
		}
		story.WantStatus(t, http.StatusForbidden, n.Do(http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":"2s"}}`, joe), "a change by a user who may only read")
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.ClusterSettings, "", joe), "a read")
		story.WantStatus(t, http.StatusForbidden, n.Do(http.MethodGet, story.ClusterSettings, "", jim), "a read by a user without privileges")
		wantSettings(t, n, ``)

		c.Leader().Stop() // one of two voters is no majority
		c.Eventually("the other node to see that nobody leads", func() error {
			if n.Leads() {
				return errors.New("it leads")
			}
			return nil
		})
		a := n.Do(http.MethodPut, story.ClusterSettings+"?timeout=300ms", `{"persistent":{"auth.lease":"2s"}}`)
		story.WantStatus(t, http.StatusServiceUnavailable, a, "a change without a leader")
		story.WantStatus(t, http.StatusServiceUnavailable, n.Do(http.MethodGet, story.ClusterSettings+"?timeout=300ms", ""), "a read without a leader")
		for _, stopped := range c.Nodes {
			if stopped != n {
				stopped.Restart()
			}
		}
		c.WaitReady()
		wantSettings(t, n, ``)
	})
}
