package cluster

import (
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/rafttest"
	"jeton/internal/testing/testkit"
)

// sweepStep reports whether it has succeeded. It can be repeated.
type sweepStep struct {
	name string
	do   func(*diskNode) bool
}

// sweepStory is a short life of a node.
type sweepStory struct {
	voters, peers []string
	steps         []sweepStep
	wantEnd       func(*diskNode) // after a last restart
	onlyBolt      bool
}

var (
	snapshotStep = sweepStep{"snapshot and compact", func(n *diskNode) bool { return n.snapshot(within(n.t, 2*time.Second)) == nil }}
	restartStep  = sweepStep{"restart", (*diskNode).restart}
	// The node crashes before this step, so its start finds entries in the journal.
	afterCrashStep = sweepStep{"start after a crash", (*diskNode).restart}
)

func followerStory() sweepStory {
	fourVoters := &raft.Log{Index: 6, Term: 4, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(rafttest.Voters("self", "a", "b", "c"))}
	committed := slices.Concat(entriesOf(2, 2, 3), entriesOf(4, 4, 5), entriesOf(6, 8, 12))
	return sweepStory{
		voters: []string{"self", "a", "b"},
		steps: []sweepStep{
			{"append", func(n *diskNode) bool { return n.Accepts(2, at(1, 1), 1, entriesOf(2, 2, 9)...) }},
			{"vote", func(n *diskNode) bool { return n.VotesFor("a", 3, at(9, 2)) }},
			{"truncate", func(n *diskNode) bool { return n.Accepts(4, at(3, 2), 3, entriesOf(4, 4, 5)...) }},
			afterCrashStep,
			{"append a fourth voter", func(n *diskNode) bool { return n.Accepts(4, at(5, 4), 5, fourVoters) }},
			snapshotStep,
			{"append the next leader's entry", func(n *diskNode) bool {
				return n.Accepts(5, at(6, 4), 5, entriesOf(5, 7, 7)...) && len(n.configuration()) == 4
			}},
			{"install", func(n *diskNode) bool { return n.AcceptsSnapshot(6, committed) }},
			restartStep,
			{"append after the snapshot", func(n *diskNode) bool { return n.Accepts(6, at(12, 6), 14, entriesOf(6, 13, 14)...) }},
			snapshotStep,
		},
		wantEnd: func(n *diskNode) {
			n.MustAccept(7, at(14, 6), 15, entriesOf(7, 15, 15)...)
			n.wantApplied("2/2", "3/2", "4/4", "5/4", "8/6", "9/6", "10/6", "11/6", "12/6", "13/6", "14/6", "15/7")
		},
	}
}

// leaderStory begins with the voters, and adds the member c.
func leaderStory(voters ...string) sweepStory {
	return sweepStory{
		voters: voters,
		peers:  append(slices.Clone(voters[1:]), "c"),
		steps: []sweepStep{
			{"lead", func(n *diskNode) bool { return n.commitsAll("first") }},
			{"commit", func(n *diskNode) bool { return n.commitsAll("second", "third") }},
			// The compaction makes the log's file grow. If it cannot be mapped, the node restarts, and has nothing to
			// save until it leads again.
			{snapshotStep.name, func(n *diskNode) bool {
				return n.leadsAnd(func() raft.Future { return n.raft.Barrier(0) }) && snapshotStep.do(n)
			}},
			{"add a voter", func(n *diskNode) bool {
				return n.leadsAnd(func() raft.Future { return n.raft.AddVoter("c", "c", 0, 0) }) && n.commitsAll("with c")
			}},
			{"remove a voter", func(n *diskNode) bool {
				return n.leadsAnd(func() raft.Future { return n.raft.RemoveServer("c", 0, 0) })
			}},
		},
		wantEnd: func(n *diskNode) {
			if !n.commitsAll("last") || !n.hasApplied(n.confirmed) || len(n.configuration()) != len(voters) {
				n.t.Fatalf("the node has applied %v of %v, and has the members %v", n.machine.ledger.Applied, n.confirmed, n.configuration())
			}
		},
	}
}

// The sweep fails the first file operation of a step, then the second, and so on until the step needs fewer.
func TestNoFailedFileOperationMakesRaftAndItsFilesDiffer(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "the sweep cannot wait until a node is idle")
	stories := map[string]sweepStory{"follower": followerStory(), "leader": leaderStory("self", "a", "b"), "lone node": leaderStory("self")}
	if testkit.Damage.Chosen() { // the other stories also write to bbolt, when they move their entries
		onlyBolt := followerStory()
		onlyBolt.onlyBolt = true
		stories["follower without a journal"] = onlyBolt
	}
	for role, story := range stories {
		t.Run(role+", once", func(t *testing.T) { sweep(t, story, false) })
		t.Run(role+", lasting", func(t *testing.T) {
			testkit.OnlyIn(t, testkit.Slow)
			sweep(t, story, true)
		})
	}
}

func sweep(t *testing.T, story sweepStory, lasts bool) {
	t.Parallel()
	for step := range story.steps {
		t.Run(story.steps[step].name, func(t *testing.T) {
			t.Parallel()
			disktest.WithFaults(t, func(t *testing.T, faults *disktest.Faults) { sweepOneStep(t, faults, story, step, lasts) })
		})
	}
}

func sweepOneStep(t *testing.T, faults *disktest.Faults, story sweepStory, step int, lasts bool) {
	struck, restarts := 0, 0
	// The steps begin at different operations, because they resemble each other.
	for nth, stride := int64(1+step%testkit.Stride(7)), int64(testkit.Stride(13)); ; nth += stride {
		c := &sweepCase{story: story, faults: faults, step: step, nth: nth, lasts: lasts}
		synctest.Test(t, c.run)
		if c.struck == nil {
			break
		}
		if struck++; c.restarted {
			restarts++
		}
	}
	if t.Log(struck, "cases,", restarts, "with a restart after a failed installation"); struck == 0 {
		t.Error("the step has used no files")
	}
}

// lastingFault is long enough for the disk to count as stalled.
const lastingFault = 5 * time.Second

// sweepCase is a story in which one file operation of one step fails.
type sweepCase struct {
	story  sweepStory
	faults *disktest.Faults
	step   int
	nth    int64
	lasts  bool // all further operations fail too, for lastingFault

	struck    *disktest.Call // nil if the step had fewer operations
	restarted bool
}

func (c *sweepCase) run(t *testing.T) {
	t.Cleanup(func() { time.Sleep(time.Hour) }) // for the messages that wait for their timeouts
	n := newDiskNode(t, c.story.voters...)
	for _, id := range c.story.peers {
		n.addPeer(id)
	}
	n.onlyBolt = c.story.onlyBolt
	n.must(n.start())
	for i, step := range c.story.steps {
		if step.name == afterCrashStep.name {
			n.crash()
		}
		if i == c.step && c.strike(n, step) {
			continue
		}
		if !step.do(n) {
			t.Fatalf("the step %q fails without a fault", step.name)
		}
	}
	if !n.restart() {
		t.Fatal("the node does not start")
	}
	c.story.wantEnd(n)
	if partial, _ := filepath.Glob(filepath.Join(n.dir, "snapshots", "*.tmp")); partial != nil {
		t.Errorf("partial snapshots remain: %v", partial)
	}
}

// strike runs a step with the fault, and reports whether the step has succeeded all the same.
func (c *sweepCase) strike(n *diskNode, step sweepStep) (succeeded bool) {
	time.Sleep(30 * time.Millisecond) // the previous step records the log's end
	struck := c.faults.FailNth(n.dir, c.nth, c.lasts)
	n.t.Cleanup(func() {
		if n.t.Failed() {
			n.t.Logf("in the step %q, operation %d has failed: %v", step.name, c.nth, struck())
		}
	})
	defer time.AfterFunc(lastingFault, c.faults.Heal).Stop()
	defer c.faults.Heal()
	succeeded = step.do(n)
	time.Sleep(30 * time.Millisecond)
	if c.struck = struck(); c.struck != nil && c.lasts {
		time.Sleep(lastingFault)
	}
	c.faults.Heal()
	time.Sleep(time.Second / 2)
	if c.struck != nil && c.struck.Op == disktest.Mmap && n.running && n.store.Broken() != nil {
		n.resume() // no other failed call may count as damage
	}
	c.restarted = n.supervise()
	n.wantFilesToAgree()
	return succeeded
}
