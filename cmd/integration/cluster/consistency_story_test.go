package cluster_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/auth/files"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// wantRead checks how a node has verified a valid credential.
func wantRead(t *testing.T, n *nodetest.Node, credential nodetest.Option, want string) {
	t.Helper()
	if by := story.Must(t, n, http.MethodGet, story.WhoAmI, "", credential).Header.Get(readBy); by != want {
		t.Errorf("%s has read by %q, want %q", n.Name, by, want)
	}
}

func TestInQuorumModeEveryAnswerFromTheStateTakesARound(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{"auth.timeout=300ms"}})
		story.Leased(t, c)
		n := c.Follower()
		token, onFile := nodetest.Bearer(story.Create(t, n, "t")), story.FileToken(t, c, n)
		wantRead(t, n, token, "lease")
		a := story.Must(t, n, http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":"quorum"}}`)
		if by := a.Header.Get(confirmed); by != "3/3" {
			t.Errorf("the setting was confirmed by %q, want 3/3", by)
		}
		for _, at := range c.Nodes {
			for range 5 {
				wantRead(t, at, token, "round")
			}
		}
		wantRead(t, n, onFile, "file")

		for _, other := range c.Nodes {
			if other != n {
				other.Drop()
			}
		}
		story.WantStatus(t, http.StatusServiceUnavailable, n.Do(http.MethodGet, story.WhoAmI, "", token), "without a majority")
		wantRead(t, n, onFile, "file")
		for _, other := range c.Nodes {
			if other != n {
				other.RestartAtSameAddress()
			}
		}
		c.WaitReady()
		wantRead(t, n, token, "round")
		story.Must(t, n, http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":null}}`)
		story.Leased(t, c)
		for _, at := range c.Nodes {
			wantRead(t, at, token, "lease")
		}
	})
}

// renewed waits until the node has a lease that it requested after this call.
func renewed(t *testing.T, c *nodetest.Cluster, n *nodetest.Node) {
	t.Helper()
	before := story.Numbers(t, n)["jeton_leases_taken_total"]
	c.Eventually("a new lease at "+n.Name, func() error {
		if now := story.Numbers(t, n)["jeton_leases_taken_total"]; now < before+2 {
			return fmt.Errorf("%v leases, before it were %v", now, before)
		}
		return nil
	})
}

// An isolated node in the mode available answers under its lease, then from its last known
// state up to the maximum age, and no longer.
func TestInAvailableModeANodeAnswersUpToAMaximumAge(t *testing.T) {
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		const lease, age = 2 * time.Second, 5 * time.Second
		c := story.WithGates(t, lease)
		story.Must(t, c.Nodes[0], http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":"available","auth.available.max_age":"5s"}}`)
		n := c.Follower()
		token := nodetest.Bearer(story.Create(t, n, "t"))
		renewed(t, c, n)
		wantRead(t, n, token, "lease")

		c.CutOff(n)
		cut := time.Now()
		var none atomic.Bool
		all := watch(t, n, token, &none, func(s seen) bool { return s.status != http.StatusOK && s.began.Sub(cut) > age })
		counts := map[string]int{}
		for _, s := range all {
			after := s.began.Sub(cut)
			counts[s.read]++
			switch {
			case s.status == http.StatusServiceUnavailable:
			case s.status == http.StatusOK && (s.read == "lease" && after <= lease || s.read == "stale" && after <= age):
			default:
				t.Errorf("%s after the cut: %d, read by %q", after, s.status, s.read)
			}
		}
		if counts["lease"] == 0 || counts["stale"] == 0 {
			t.Errorf("answers by how they were read: %v", counts)
		}
		c.Heal()
		c.WaitReady()

		// In the default mode the guarantee holds again.
		story.Must(t, n, http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":"lease"}}`)
		story.Leased(t, c)
		cutOffAndRevoke(t, c, lease, "revoked")
	})
}

// A node that is cut off right after the change still has a lease of the previous length, and
// revocations wait for it.
func TestAShorterLeaseAppliesOnceTheLongerOnesHaveExpired(t *testing.T) {
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := story.WithGates(t, 4*time.Second)
		for _, at := range c.Nodes {
			if got := story.Numbers(t, at)["jeton_lease_duration_seconds"]; got != 4 {
				t.Errorf("%s has the setting %v s, want 4", at.Name, got)
			}
		}
		story.Must(t, c.Nodes[1], http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":"1s"}}`)
		cutOffAndRevoke(t, c, 4*time.Second, "between")
		c.WaitReady()

		story.LeasedFor(t, c, time.Second)
		cutOffAndRevoke(t, c, time.Second, "after")
		c.WaitReady()

		story.Must(t, c.Nodes[2], http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":"20s"}}`)
		for _, at := range c.Nodes {
			c.Eventually("a longer lease at "+at.Name, func() error {
				if left := story.Numbers(t, at)["jeton_lease_remaining_seconds"]; left < 5 {
					return fmt.Errorf("%v s are left", left)
				}
				return nil
			})
		}
	})
}

const readBy = "X-Jeton-Read"

// seen is one answer about a credential at one node: whether it was accepted, how the node
// decided, and when the request began.
type seen struct {
	status int
	read   string
	began  time.Time
	late   bool // it began after the credential was taken away
}

// watch uses a credential at a node repeatedly, until the callback has seen enough.
func watch(t *testing.T, n *nodetest.Node, credential nodetest.Option, gone *atomic.Bool, enough func(seen) bool) []seen {
	var all []seen
	for deadline := time.Now().Add(nodetest.Patience); time.Now().Before(deadline); {
		s := seen{began: time.Now(), late: gone.Load()}
		a, err := n.Try(http.MethodGet, story.WhoAmI, "", credential)
		if err != nil {
			t.Errorf("at %s: %v", n.Name, err)
			return all
		}
		s.status, s.read = a.Status, a.Header.Get(readBy)
		all = append(all, s)
		if enough(s) {
			return all
		}
	}
	t.Errorf("at %s there was never enough to see", n.Name)
	return all
}

// cutOffAndRevoke isolates a node, deletes a token at the leader, and checks that the node
// accepts the token no longer than its lease, and never after the delete was answered. Its
// callers do not run in parallel: other stories could cost the node its lease before the cut.
func cutOffAndRevoke(t *testing.T, c *nodetest.Cluster, lease time.Duration, name string) {
	t.Helper()
	n := c.Follower()
	token := nodetest.Bearer(story.Create(t, n, name))
	story.Must(t, n, http.MethodGet, story.WhoAmI, "", token)
	leader := c.CutOff(n)
	cut := time.Now()
	defer c.Heal()
	var gone atomic.Bool
	var deleting sync.WaitGroup
	deleting.Go(func() {
		a, err := leader.Try(http.MethodDelete, story.Tokens+"/"+name, "")
		gone.Store(true)
		if err != nil || a.Status != http.StatusOK || a.Header.Get(confirmed) != "2/3" {
			t.Errorf("the delete: %d %s %v, confirmed by %q, want 2/3", a.Status, a.Body, err, a.Header.Get(confirmed))
		}
	})
	all := watch(t, n, token, &gone, func(s seen) bool { return s.late && s.began.Sub(cut) > lease })
	deleting.Wait()
	for _, s := range all {
		after := s.began.Sub(cut)
		switch {
		case s.status == http.StatusOK && (s.late || after > lease):
			t.Errorf("accepted %s after the cut, by %s; after the delete was answered: %v", after, s.read, s.late)
		case s.status == http.StatusOK && s.read != "lease":
			t.Errorf("accepted %s after the cut, by %s", after, s.read)
		case s.status != http.StatusOK && s.status != http.StatusServiceUnavailable:
			t.Errorf("status %d %s after the cut: the node cannot know that", s.status, after)
		}
	}
	if all[0].status != http.StatusOK {
		t.Errorf("a node that was cut off a moment ago says %d", all[0].status)
	}
	c.Heal()
	healed := watch(t, n, token, &gone, func(s seen) bool { return s.status != http.StatusServiceUnavailable })
	if last := healed[len(healed)-1]; last.status != http.StatusUnauthorized {
		t.Errorf("the first answer after the cut is %d", last.status)
	}
}

func TestAnIsolatedNodeAcceptsATokenForItsLeaseAndNeverAfterADelete(t *testing.T) {
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := story.WithGates(t, 3*time.Second)
		for i := range 2 {
			cutOffAndRevoke(t, c, 3*time.Second, fmt.Sprint("t", i))
			c.WaitReady()
			story.Leased(t, c)
		}
	})
}

// The node answers that it cannot know, and what to do. Credentials of its files still work.
func TestWithoutALeaseANodeStillDecidesFromItsFiles(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := story.WithGates(t, time.Second)
		n := c.Follower()
		story.Must(t, n, http.MethodPut, "/_security/role/watcher", `{"cluster":["monitor"]}`)
		story.Must(t, n, http.MethodPut, "/_security/user/joe", `{"password":"joes-password","roles":["watcher"]}`)
		story.Edited(t)(files.AddUser(filepath.Join(n.Dir, "config"), "jane", story.QuickHash(t, "janes-password"), []string{"superuser"}))
		story.Edited(t)(files.AddUser(filepath.Join(n.Dir, "config"), "jim", story.QuickHash(t, "jims-password"), []string{"watcher"}))
		jane, jim, joe := story.As("jane", "janes-password"), story.As("jim", "jims-password"), story.As("joe", "joes-password")
		story.Answers(t, c, n, http.StatusOK, "/_cluster/health", jane)
		story.Answers(t, c, n, http.StatusOK, "/_cluster/health", jim)
		token, onFile := nodetest.Bearer(story.Create(t, n, "indexed")), story.FileToken(t, c, n)

		c.CutOff(n)
		defer c.Heal()
		for who, credential := range map[string]nodetest.Option{"a token": token, "a user": joe, "elastic": story.As("elastic", c.Password)} {
			a := story.Answers(t, c, n, http.StatusServiceUnavailable, story.WhoAmI, credential)
			if a.Header.Get(readBy) != "" || !strings.Contains(a.Body, "retry") {
				t.Errorf("%s, read by %q: %s", who, a.Header.Get(readBy), a.Body)
			}
		}
		for who, credential := range map[string]nodetest.Option{"a token of the file": onFile, "a user of the file": jane, "another": jim} {
			a := story.Must(t, n, http.MethodGet, story.WhoAmI, "", credential)
			if a.Header.Get(readBy) != "file" || a.Header.Get("Cache-Control") != "no-store" {
				t.Errorf("%s: %v", who, a.Header)
			}
		}
		story.Must(t, n, http.MethodGet, "/_cluster/health", "", jane)
		// The role is not from the file, so it may have been revoked meanwhile.
		story.WantStatus(t, http.StatusServiceUnavailable, n.Do(http.MethodGet, "/_cluster/health", "", jim), "a role of the state")

		c.Heal()
		story.Answers(t, c, n, http.StatusOK, story.WhoAmI, token)
		story.Answers(t, c, n, http.StatusOK, "/_cluster/health", jim)
	})
}

// A delete waits for a member that is down only until the member's lease has expired.
func TestAMemberThatIsDownIsWaitedForOnce(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		story.Leased(t, c)
		for i := range 3 {
			story.Create(t, c.Nodes[i], fmt.Sprint("t", i))
		}
		a := story.Must(t, c.Nodes[0], http.MethodDelete, story.Tokens+"/t0", "")
		if by := a.Header.Get(confirmed); by != "3/3" {
			t.Errorf("with all alive confirmed by %q, want 3/3", by)
		}
		c.Follower().Drop()
		leader := c.Leader()
		spent := func(i int) (barriers, seconds float64) {
			t.Helper()
			before := story.Numbers(t, leader)
			a := story.Must(t, c.Running()[i], http.MethodDelete, story.Tokens+"/t"+fmt.Sprint(i+1), "")
			if by := a.Header.Get(confirmed); by != "2/3" {
				t.Errorf("with one down confirmed by %q, want 2/3", by)
			}
			after := story.Numbers(t, leader)
			grown := func(name string) float64 { return after[name] - before[name] }
			return grown("jeton_barriers_total"), grown("jeton_barrier_seconds_total")
		}
		_, first := spent(0)
		barriers, second := spent(1)
		if barriers != 1 || second > first/2 {
			t.Errorf("the first delete has waited %v s for the lease; the one after it %v s, at %v barriers", first, second, barriers)
		}
	})
}

// An election ends before the leases expire.
func TestAuthenticationContinuesWithoutAGapWhenTheLeaderIsGone(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		story.Leased(t, c)
		leader := c.Leader()
		token := nodetest.Bearer(story.Create(t, leader, "t"))
		for _, n := range c.Nodes {
			story.Must(t, n, http.MethodGet, story.WhoAmI, "", token)
		}
		var elected, none atomic.Bool
		var clients sync.WaitGroup
		for _, n := range c.Nodes {
			if n == leader {
				continue
			}
			clients.Go(func() {
				for _, s := range watch(t, n, token, &none, func(seen) bool { return elected.Load() }) {
					if s.status != http.StatusOK || s.read != "lease" {
						t.Errorf("at %s: %d, read by %q", n.Name, s.status, s.read)
					}
				}
			})
		}
		leader.Drop()
		story.Create(t, c.Leader(), "by-the-next-leader")
		story.Leased(t, c)
		elected.Store(true)
		clients.Wait()
		leader.Restart()
		c.WaitReady()
	})
}
