package operations_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/auth/files"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestEveryNodeReportsItsMetrics(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		bearer := story.Create(t, c.Leader(), "quite-secret-name")
		c.Eventually("one leader, and leases on all nodes", func() error {
			leaders := 0.0
			for _, n := range c.Nodes {
				now := story.Numbers(t, n)
				leaders += now["jeton_cluster_leads"]
				if now["jeton_cluster_leader_known"] != 1 || now[`jeton_cluster_members{role="voter"}`] != 3 {
					return fmt.Errorf("%s sees another cluster", n.Name)
				}
				if left := now["jeton_lease_remaining_seconds"]; left <= 0 || left > now["jeton_lease_duration_seconds"] {
					return fmt.Errorf("%s has %v s left of a lease", n.Name, left)
				}
			}
			if leaders != 1 {
				return fmt.Errorf("%v nodes lead", leaders)
			}
			return nil
		})
		follower := c.Follower()
		// The follower may not have the token yet, and then asks the leader.
		story.WantStatus(t, http.StatusOK, follower.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(bearer)), "the first use")
		before := story.Numbers(t, follower)
		story.WantStatus(t, http.StatusOK, follower.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(bearer)), "a good token")
		story.WantStatus(t, http.StatusUnauthorized, follower.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(bearer[:len(bearer)-4]+"AAAA")), "a wrong secret")
		after := story.Numbers(t, follower)
		for _, w := range []struct {
			grows  float64
			name   string
			labels []string
		}{
			{1, "jeton_authentications_total", []string{`outcome="accepted"`, `realm="_service_account"`, `type="token"`, `read="lease"`}},
			{1, "jeton_authentications_total", []string{`outcome="refused"`, `read="round"`}},
			{1, "jeton_http_requests_total", []string{`route="` + story.WhoAmI + `"`, `code="2xx"`}},
			{1, "jeton_http_requests_total", []string{`route="` + story.WhoAmI + `"`, `code="4xx"`}},
			{2, "jeton_http_request_duration_seconds_count", []string{`route="` + story.WhoAmI + `"`}},
		} {
			if grew := story.Total(after, w.name, w.labels...) - story.Total(before, w.name, w.labels...); grew != w.grows {
				t.Errorf("%s %v grew by %v, want %v", w.name, w.labels, grew, w.grows)
			}
		}
		if after["jeton_rounds_total"] <= before["jeton_rounds_total"] {
			t.Error("the wrong secret has cost no round")
		}
		for key := range after {
			if strings.Contains(key, "quite-secret-name") || strings.Contains(key, "elastic/fleet-server") {
				t.Errorf("a label names somebody: %s", key)
			}
		}
	})
}

func TestMetricsNeedThePrivilegeMonitor(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, "/metrics", "", nodetest.Header("Authorization", "")), "a stranger")
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodPut, "/_security/role/scrape", `{"cluster":["monitor"]}`), "a role")
		for name, role := range map[string]string{"scraper": "scrape", "guest": "viewer"} {
			story.WantStatus(t, http.StatusOK, n.Do(http.MethodPut, "/_security/user/"+name, `{"password":"long-enough","roles":["`+role+`"]}`), "a user")
		}
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, "/metrics", "", story.As("scraper", "long-enough")), "a user with monitor")
		story.WantStatus(t, http.StatusForbidden, n.Do(http.MethodGet, "/metrics", "", story.As("guest", "long-enough")), "a user without it")
	})
}

// Operators need the metrics most when there is no leader.
func TestFileUsersGetMetricsWithoutALeader(t *testing.T) {
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 2)
		lonely := c.Nodes[0]
		if err := os.WriteFile(story.ConfigOf(lonely, "roles.yml"), []byte("scrape:\n  cluster: [ monitor ]\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		story.Edited(t)(files.AddUser(filepath.Join(lonely.Dir, "config"), "scraper", story.QuickHash(t, "scrapers-password"), []string{"scrape"}))
		scraper := story.As("scraper", "scrapers-password")
		story.Answers(t, c, lonely, http.StatusOK, "/metrics", scraper)
		c.Nodes[1].Stop()
		c.Eventually("the leader to be lost and the lease to be over", func() error {
			now := story.Numbers(t, lonely, scraper)
			if known, left := now["jeton_cluster_leader_known"], now["jeton_lease_remaining_seconds"]; known != 0 || left != 0 {
				return fmt.Errorf("leader known: %v, lease left: %v", known, left)
			}
			return nil
		})
		verbose := lonely.Do(http.MethodGet, "/readyz?verbose", "")
		if verbose.Status != http.StatusServiceUnavailable || !strings.Contains(verbose.Body, "[-]cluster failed") || !strings.Contains(verbose.Body, "[!]lease none") {
			t.Errorf("readyz without a leader: %d %s", verbose.Status, verbose.Body)
		}
	})
}

func TestReadyzReportsTheLease(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		for _, n := range c.Nodes {
			c.Eventually("a lease at "+n.Name, func() error {
				a := n.Do(http.MethodGet, "/readyz?verbose", "", nodetest.Header("Authorization", ""))
				if a.Status != http.StatusOK || !strings.Contains(a.Body, "[+]lease ok: ") {
					return errors.New(a.Body)
				}
				return nil
			})
		}
		c.Eventually("leases in the list of nodes", func() error {
			a := c.Nodes[0].Do(http.MethodGet, "/_jeton/nodes", "")
			if strings.Contains(a.Body, `"lease_left_in_millis":0`) || !strings.Contains(a.Body, `"consistency":"lease"`) {
				return errors.New(a.Body)
			}
			return nil
		})
	})
}

// A build without tags must have the metrics of Raft and bbolt, on the leader and on followers.
// This story runs on the real clock, because a write to the disk takes no virtual time.
func TestEveryNodeReportsTheMetricsOfRaftAndItsLog(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	c := nodetest.Start(t, 3)
	story.Create(t, c.Leader(), "token1")
	for _, n := range []*nodetest.Node{c.Leader(), c.Follower()} {
		c.Eventually(n.Name+" to report a commit", func() error {
			now := story.Numbers(t, n)
			for _, name := range []string{
				"raft_commitTime_count", "raft_boltdb_storeLogs_count", "raft_fsm_apply_count", "raft_apply", "raft_state_leader",
				"jeton_bbolt_writes_total", "jeton_bbolt_write_seconds_total",
			} {
				if now[name] <= 0 {
					return fmt.Errorf("%s is %v", name, now[name])
				}
			}
			for _, name := range []string{"raft_leader_oldestLogAge", "raft_fsm_lastRestoreDuration", "raft_leader_lastContact_count", "jeton_bbolt_freelist_bytes"} {
				if _, there := now[name]; !there {
					return fmt.Errorf("there is no %s", name)
				}
			}
			return nil
		})
		for key := range story.Numbers(t, n) {
			name, labels, _ := strings.Cut(key, "{")
			for _, m := range c.Nodes {
				if strings.Contains(name, m.ID()) || strings.Contains(labels, m.ID()) && !strings.Contains(labels, `peer_id="`+m.ID()) {
					t.Errorf("%s names a node outside of peer_id", key)
				}
			}
		}
	}
}
