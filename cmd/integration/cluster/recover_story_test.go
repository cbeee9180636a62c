package cluster_test

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

func inspect(t *testing.T, n *nodetest.Node) node.Survivor {
	t.Helper()
	s, err := node.DryRun(story.RecoverOptions(n))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// lost is a cluster of three with a short lease, whose last two nodes are gone.
func lost(t *testing.T, acknowledged ...string) (c *nodetest.Cluster, survivor *nodetest.Node, tokens []string) {
	t.Helper()
	c = nodetest.Start(t, 3)
	story.WantStatus(t, http.StatusOK, c.Nodes[0].Do(http.MethodPut, "/_cluster/settings", `{"persistent":{"auth.lease":"1s"}}`), "a short lease")
	for _, name := range acknowledged {
		tokens = append(tokens, story.Create(t, c.Nodes[0], name))
	}
	for _, n := range c.Nodes { // each holds what was acknowledged through another
		for _, token := range tokens {
			story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(token)), "a token at "+n.Name)
		}
	}
	for _, n := range []*nodetest.Node{c.Nodes[2], c.Nodes[1], c.Nodes[0]} {
		n.Drop()
	}
	return c, c.Nodes[0], tokens
}

func TestALostMajorityIsRecoveredFromASurvivor(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, survivor, kept := lost(t, "kept0", "kept1")
		before := inspect(t, survivor)
		if before.NodeName != survivor.Name || len(before.Members) != 3 || before.LastIndex == 0 || before.LastChange == nil {
			t.Errorf("the disk holds %+v", before)
		}
		if again := inspect(t, survivor); again.LastIndex != before.LastIndex || again.LastTerm != before.LastTerm {
			t.Errorf("to look has changed it: %+v", again)
		}
		done, err := node.Recover(t.Context(), story.RecoverOptions(survivor))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(done.Kept, "raft.db")); err != nil {
			t.Errorf("the previous log is not kept: %v", err)
		}
		survivor.RestartAtSameAddress()
		c.WaitReady()
		if uuid := story.UUID(t, survivor); uuid != done.ClusterUUID || uuid == before.ClusterUUID {
			t.Errorf("uuid %q, want %q, and not the previous %q", uuid, done.ClusterUUID, before.ClusterUUID)
		}
		if survivor.ID() == before.NodeID {
			t.Error("an id that has voted before speaks for the new cluster")
		}
		story.Healthy(t, c, "green", 0)
		for _, token := range kept {
			story.WantStatus(t, http.StatusOK, survivor.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(token)), "an acknowledged token")
		}
		after := story.Create(t, survivor, "after")

		// The remaining nodes of the previous cluster are refused, even if all of them come back.
		for _, old := range c.Nodes[1:] {
			old.RestartAtSameAddress()
		}
		c.Eventually("the previous cluster to elect a leader", func() error {
			for _, old := range c.Nodes[1:] {
				if uuid := story.UUID(t, old); uuid != before.ClusterUUID {
					return fmt.Errorf("%s says that it is of %s", old.Name, uuid)
				}
				if a, err := old.Try(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(after)); err != nil || a.Status != http.StatusUnauthorized {
					return errors.Join(fmt.Errorf("%s, asked about a token of the new cluster: %d", old.Name, a.Status), err)
				}
			}
			return nil
		})
		if voters, members := survivor.Voters(); voters != 1 || members != 1 || !survivor.Leads() {
			t.Errorf("%d voters and %d members, and it leads: %v", voters, members, survivor.Leads())
		}
		for _, old := range c.Nodes[1:] {
			old.Drop()
		}

		for _, old := range c.Nodes[1:] {
			if err := os.RemoveAll(story.DataDir(old)); err != nil {
				t.Fatal(err)
			}
			if err := old.TryStart(c.JoinToken()); err != nil {
				t.Fatalf("%s, wiped, joins: %v", old.Name, err)
			}
		}
		c.WaitReady()
		for _, n := range c.Nodes {
			for _, token := range append(kept, after) {
				story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(token)), "a token at "+n.Name)
			}
		}
	})
}

// Between the steps the directory is incomplete, and the node refuses to start.
func TestAnInterruptedRecoveryResumes(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, survivor, kept := lost(t, "kept")
		crash := errors.New("crash")

		for _, at := range []string{"keep", "swap", "certify", "finish"} {
			o := story.RecoverOptions(survivor)
			o.Step = func(step string) error {
				if step == at {
					return crash
				}
				return nil
			}
			if _, err := node.Recover(t.Context(), o); !errors.Is(err, crash) {
				t.Fatalf("crash at %s: %v", at, err)
			}
			if err := survivor.TryStart(""); err == nil || !strings.Contains(err.Error(), "node recover --confirm") {
				t.Fatalf("start after a crash at %s: %v", at, err)
			}
			if _, err := node.DryRun(story.RecoverOptions(survivor)); err == nil {
				t.Errorf("after a crash at %s it is looked at as if nothing had happened", at)
			}
		}
		done, err := node.Recover(t.Context(), story.RecoverOptions(survivor))
		if err != nil {
			t.Fatal(err)
		}
		survivor.Restart()
		c.WaitReady()
		if uuid := story.UUID(t, survivor); uuid != done.ClusterUUID {
			t.Errorf("uuid %q, want %q", uuid, done.ClusterUUID)
		}
		story.WantStatus(t, http.StatusOK, survivor.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(kept[0])), "an acknowledged token")
	})
}

func TestOnlyAStoppedMemberIsRecovered(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		if _, err := node.Recover(t.Context(), story.RecoverOptions(n)); err == nil || !strings.Contains(err.Error(), "in use") {
			t.Errorf("of a node that runs: %v", err)
		}
		if _, err := node.DryRun(story.RecoverOptions(n)); err == nil || !strings.Contains(err.Error(), "in use") {
			t.Errorf("a look at a node that runs: %v", err)
		}
		none := node.RecoverOptions{Dir: t.TempDir(), Logger: slog.New(slog.DiscardHandler)}
		if _, err := node.Recover(t.Context(), none); err == nil || !strings.Contains(err.Error(), "is not the data directory of a member") {
			t.Errorf("of an empty directory: %v", err)
		}
		none.Dir = filepath.Join(none.Dir, "absent")
		if _, err := node.Recover(t.Context(), none); err == nil {
			t.Error("of no directory")
		}
		if _, err := os.Stat(none.Dir); err == nil {
			t.Error("to look for a directory has made it")
		}
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, ""), "the node, after that")
	})
}

func TestARecoveryWaitsForTheLeasesOfThePreviousCluster(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		_, survivor, _ := lost(t)
		var waits time.Duration
		o := story.RecoverOptions(survivor)
		o.Waiting = func(wait, rest time.Duration) {
			if waits = wait; rest != 0 {
				t.Errorf("another %s is left", rest)
			}
		}
		if _, err := node.Recover(t.Context(), o); err != nil {
			t.Fatal(err)
		}
		// The setting was lowered from 5 s a moment ago. The longer leases may have expired already.
		if waits <= time.Second || waits > 7*time.Second {
			t.Errorf("it waits for %s, and the lease is one second", waits)
		}
	})
}

// An operator who is not sure whether the recovery was done may repeat it. That must neither make
// another cluster nor wait again. Once the node has run, a recovery starts from the beginning.
func TestASecondRecoveryOfADiskChangesNothing(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, survivor, _ := lost(t)
		done, err := node.Recover(t.Context(), story.RecoverOptions(survivor))
		if err != nil || done.Before != nil {
			t.Fatalf("%+v, %v", done, err)
		}
		again := story.RecoverOptions(survivor)
		again.Waiting = func(_, _ time.Duration) { t.Error("it waits") }
		again.Step = func(step string) error { return errors.New(step) }
		second, err := node.Recover(t.Context(), again)
		if err != nil || second.Before == nil || second.ClusterUUID != done.ClusterUUID || second.NodeID != done.NodeID || second.Kept != done.Kept {
			t.Errorf("the second: %+v, %v; want %+v", second, err, done)
		}
		if err := os.Rename(done.Kept, filepath.Join(t.TempDir(), "kept")); err != nil {
			t.Fatal(err)
		}
		second, err = node.Recover(t.Context(), again)
		if err != nil || second.Before == nil || second.Kept != "" {
			t.Errorf("without the previous log: %+v, %v", second, err)
		}

		survivor.Restart()
		c.WaitReady()
		survivor.Drop()
		third, err := node.Recover(t.Context(), story.RecoverOptions(survivor))
		if err != nil || third.Before != nil || third.ClusterUUID == done.ClusterUUID {
			t.Errorf("after it ran: %+v, %v", third, err)
		}
	})
}
