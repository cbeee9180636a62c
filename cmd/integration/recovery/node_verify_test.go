package recovery_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/fsm"
	"jeton/httpapi/response"
	"jeton/internal/integrity"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// verifies runs the command, and checks its exit code and that its output has the texts. Columns are one space apart.
func verifies(o commandtest.Operator, code int, texts ...string) {
	o.Helper()
	got := o.Jeton("node", "verify")
	said := strings.Join(strings.Fields(got.Stdout+got.Stderr), " ")
	for _, text := range texts {
		if got.Code != code || !strings.Contains(said, text) {
			o.Errorf("want the exit code %d and %q: %+v", code, text, got)
		}
	}
}

// verification runs the command with -o json.
func verification(o commandtest.Operator, code int) (v response.Verification) {
	o.Helper()
	got := o.Jeton("node", "verify", "-o", "json")
	if err := json.Unmarshal([]byte(got.Stdout), &v); err != nil || got.Code != code || v.Verified != (code == exit.OK) {
		o.Errorf("want the exit code %d: %+v, %v", code, got, err)
	}
	return v
}

func TestVerifyPassesInAHealthyCluster(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		admin := commandtest.OperatorAt(t, c.Leader())
		verifies(admin, exit.OK, "node0 intact agrees", "no other member to compare")

		c.Add()
		c.Add()
		c.WaitReady()
		verifies(commandtest.OperatorAt(t, c.Follower()), exit.OK, "NAME FILES STATE ID", "node0 intact agrees", "node1 intact agrees", "node2 intact agrees",
			"all 3 members have intact files and the same state")
		if v := verification(admin, exit.OK); len(v.Nodes) != 3 || v.Nodes[0].ID != c.Nodes[0].ID() {
			t.Errorf("%+v", v)
		}
	})
}

func TestVerifyFailsWhileAMemberIsStopped(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		admin, stopped := commandtest.OperatorAt(t, c.Leader()), c.Follower()
		stopped.Stop()
		verifies(admin, exit.Failed, c.Leader().Name+" intact agrees", stopped.Name+" unchecked unchecked",
			stopped.Name+" was not verified: it does not answer", integrity.Runbook)
		if v := verification(admin, exit.Failed); len(v.Nodes) != 3 || v.TimedOut {
			t.Errorf("%+v", v)
		}

		stopped.Restart()
		c.WaitReady()
		verifies(admin, exit.OK, "all 3 members")
	})
}

func TestVerifyFindsAndRepairsAFlippedBitInARunningLog(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		admin, n := commandtest.OperatorAt(t, c.Leader()), c.Follower()
		story.Create(t, n, "old-token")
		story.Create(t, n, "later-token")
		story.FlipIn(t, story.JournalFile(n), "old-token")
		verifies(admin, exit.OK, n.Name+" repaired agrees", n.Name+" has repaired itself, and has lost nothing", "raft.journal is damaged", "check its disk")

		story.FlipIn(t, story.LogFile(n), "old-token") // the repair has moved the entries there
		verifies(admin, exit.OK, n.Name+" repaired agrees", n.Name+" has repaired itself, and has lost nothing", "raft.db is damaged", "check its disk")
		verifies(admin, exit.OK, n.Name+" intact agrees")
	})
}

func TestVerifyNamesTheDamageOfAMemberThatIsNotRepaired(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		admin, n := commandtest.OperatorAt(t, c.Leader()), c.Follower()
		admin.Must("settings", "set", "autopilot.repair=false")
		if err := os.Truncate(story.LogFile(n), 0); err != nil {
			t.Fatal(err)
		}
		testkit.Eventually(t, "the leader to hear of the damage", func() bool { return story.Numbers(t, c.Leader())["jeton_cluster_members_damaged"] == 1 })

		verifies(admin, exit.Failed, n.Name+" damaged unchecked", n.Name+" has damage that it has not repaired", "raft.db is damaged", "autopilot.repair is false")
		n.Stop()
	})
}

func TestVerifyNamesTheKindsThatDifferAndNoDigest(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		version := "1.0.0"
		c := nodetest.StartWith(t, 3, nodetest.Options{Tune: func(_ string, o *node.Options) {
			o.Version, o.Timing.SnapshotThreshold, o.Timing.SnapshotInterval = version, 8, 100*time.Millisecond
		}})
		admin, n := commandtest.OperatorAt(t, c.Leader()), c.Follower()
		story.Create(t, n, "kept-token")
		created, _ := n.Fingerprint()
		for i := range 10 {
			story.Create(t, n, fmt.Sprint("later-", i))
		}
		testkit.Eventually(t, "a snapshot with the token", func() bool {
			_, end := story.NewestSnapshot(n)
			return end >= created
		})
		n.Stop()
		story.Diverge(t, n, "kept-token", "kept-tokeo")
		version = "1.0.1" // a node that has changed its release is not repaired, so the difference lasts
		n.Restart()
		c.WaitReady()

		for _, at := range []commandtest.Operator{admin, commandtest.OperatorAt(t, n)} {
			verifies(at, exit.Failed, c.Leader().Name+" intact agrees", n.Name+" intact differs",
				"the state of "+n.Name+" differs from that of other members, in service_token;", integrity.Runbook)
		}
		// A digest in hex or base64 is longer than any word. A member's id can be as long.
		said := fmt.Sprint(admin.Jeton("node", "verify"), admin.Jeton("node", "verify", "-o", "json"), n.Do("POST", "/_jeton/nodes/_verify", "").Body)
		for _, member := range c.Nodes {
			said = strings.ReplaceAll(said, member.ID(), "")
			member.Drop() // their states would fail the test
		}
		if digest := regexp.MustCompile(`[\w+=-]{16,}`).FindString(said); digest != "" {
			t.Errorf("the output has %s: %s", digest, said)
		}
	})
}

func TestVerifyDuringAnUpgradeSaysToFinishIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		cluster := nodetest.StartWith(t, 3, nodetest.Options{Tune: func(name string, o *node.Options) {
			if name == "node2" { // node0 creates the cluster, so it must not be the newest
				o.Level = fsm.Level + 1
			}
		}})
		verifies(commandtest.OperatorAt(t, cluster.Nodes[1]), exit.Failed, "node2 intact unchecked", "node2 was not verified", "finish the upgrade")
	})
}

func TestConcurrentVerificationsAllPass(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		var operators sync.WaitGroup
		for i := range 6 {
			admin := commandtest.OperatorAt(t, c.Nodes[i%3])
			operators.Go(func() { verifies(admin, exit.OK, "all 3 members") })
		}
		operators.Wait()
	})
}

func TestVerifyEndsAtItsTimeout(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Gates: true})
		admin, slow := commandtest.OperatorAt(t, c.Leader()), c.Follower()
		admin.Jeton("node", "verify", "--timeout", "1h").Expect(t, exit.Usage, "", "at most 5m")

		slow.Delay(90 * time.Millisecond) // a verification calls it at least twice
		admin.Has(admin.Jeton("node", "verify", "--timeout", "150ms"), exit.Failed, slow.Name+" was not verified in time", "did not finish within 150ms", "a longer --timeout")
		verifies(admin, exit.OK, "all 3 members")
	})
}
