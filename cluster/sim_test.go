package cluster

import (
	"flag"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/testing/testkit"
)

var (
	simSeed    = flag.Uint64("sim.seed", 1, "the first seed of the simulation")
	simProfile = flag.String("sim.profile", "", "the only profile; by default all of them in turn")
	simTrace   = flag.Bool("sim.trace", false, "log everything of a run that fails")
	simRuns    = flag.Int("sim.runs", 40/testkit.Stride(2), "the number of runs, each with the next seed")
	simFirst   = flag.Bool("sim.first", false, "stop at the first run that fails")
)

// TestSimulation runs this package over a simulated network, with simulated clocks and disks.
// The seed determines the faults. The test checks what the clients received: docs/internals/testing.md.
func TestSimulation(t *testing.T) {
	testkit.Long(t)
	withoutRaceDetector(t)
	if *simRuns < 1 || *simProfile != "" && profileNamed(*simProfile, 0).name != *simProfile {
		t.Fatalf("%d runs of profile %q: there is no such profile, or nothing to run", *simRuns, *simProfile)
	}
	var next, violations, operations atomic.Uint64
	var tally guardTally
	began := time.Now()
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1); i <= uint64(*simRuns) && !(*simFirst && t.Failed()); i = next.Add(1) {
				seed := *simSeed + i - 1
				failures, ops := simulate(t, seed, profileNamed(*simProfile, seed), &tally)
				operations.Add(uint64(ops))
				for _, f := range failures {
					violations.Add(1)
					t.Errorf("seed %d: %s", seed, f)
				}
			}
		})
	}
	workers.Wait()
	least := uint64(50) // operations in a run
	if profileNamed(*simProfile, 0).pauses {
		least = 20 // a paused leader makes all clients wait
	}
	if !t.Failed() && operations.Load() < least*uint64(*simRuns) {
		t.Errorf("only %d operations: hardly anything was tested", operations.Load())
	}
	t.Logf("%d runs from seed %d, %d operations, %d violations, %s", *simRuns, *simSeed, operations.Load(), violations.Load(), time.Since(began).Round(time.Second))
	if profileNamed(*simProfile, 0).guards {
		t.Log(&tally)
	}
}

func withoutRaceDetector(t *testing.T) {
	t.Helper()
	if underRace {
		t.Skip("the race detector is on: go test runs it without")
	}
}

// simulate is one run. It adds to the tally.
func simulate(t *testing.T, seed uint64, p profile, tally *guardTally) (failures []string, operations int) {
	synctest.Test(t, func(t *testing.T) {
		w := newSimWorld(seed, p)
		w.tally = tally
		failures = w.run()
		operations = len(w.history.Ops())
	})
	return failures, operations
}

// fault is a failure that lasts for a while, or an action of an administrator.
type fault func(w *simWorld, rng *rand.Rand, span time.Duration)

// profile says which faults happen. The lists run at the same time, so faults of different lists
// coincide.
type profile struct {
	name   string
	faults [][]fault
	// slowLeader: the first node notices late that it has lost the others.
	slowLeader bool
	// lease is the first length of the lease; 0: by the seed.
	lease time.Duration
	// hashes: one in so many look-ups takes long; 0: one in twelve.
	hashes int
	// beat is the heartbeat of all nodes; 0: they differ.
	beat time.Duration
	// holds: a node is delayed at one in so many Pause points.
	holds time.Duration
	// mishaps: one in so many deletions, operations on snapshots and transfers fails; 0: one in forty.
	mishaps time.Duration
	// soundDisks: no operation of a disk fails.
	soundDisks bool
	// pauses: Raft's goroutines pause often, and not only now and then.
	pauses bool
	// guards: callers also send requests to guards.
	guards bool
	// reachable: at most one node at a time does not respond to a guard, so open requests are judged during
	// the faults, and not only after them.
	reachable bool
	// outage is the outage time of all services but one; 0: all are strict.
	outage time.Duration
	// healthy: nothing fails or stalls, so no revocation may warn.
	healthy bool
	// span is for how long clients send requests; 0: simSpan.
	span time.Duration
}

// The seed chooses one of the profiles.
var profiles = []profile{
	{name: "mixed", faults: [][]fault{networkFaults, nodeFaults, adminFaults}},
	{name: "deposed", faults: [][]fault{{deposeLeader}}, slowLeader: true},
	{name: "behind", faults: [][]fault{{slowLinks}, {lagBehind}, {lagBehind, travelInTime, pauseNode}, {travelInTime, holdUp}}},
	{name: "travels", faults: [][]fault{{travelOften}, {travelOften}, {travelOften}}, holds: 3},
	{name: "returns", faults: [][]fault{{returnBehind}}, lease: 300 * time.Millisecond, holds: 3},
	{name: "hashes", faults: [][]fault{{comeBack}}, lease: 200 * time.Millisecond, hashes: 2},
	{name: "replies", faults: [][]fault{{lateReplies}}, lease: 500 * time.Millisecond},
	{name: "leases", faults: [][]fault{{lowerLease, loseLeader}, {cutOneWay, pauseNode, splitAtRandom}}},
	{name: "members", faults: [][]fault{{removeCutOff, replaceNode, demoteForAWhile}, {cutOneWay, slowLinks}}},
	{name: "crashes", faults: [][]fault{{crashAll, crashNode}, {crashVoters}}},
	{name: "pauses", faults: [][]fault{{interruptLeader}}, lease: 100 * time.Millisecond, beat: 100 * time.Millisecond, pauses: true},
	{name: "halfway", faults: [][]fault{{interruptLeader, comeBack}, {crashNode, replaceNode, demoteForAWhile}}, lease: 100 * time.Millisecond, beat: 100 * time.Millisecond, mishaps: 8},
	{name: "majorities", faults: [][]fault{{loseSender, loseSender, loseVoter}}, lease: 100 * time.Millisecond, beat: 100 * time.Millisecond, soundDisks: true},
}

// apart are chosen only by name. In profiles they would change what each known seed does.
var apart = []profile{
	{name: "disks", faults: [][]fault{{loseDisk}, {cutOneWay, slowLinks, pauseNode, transferLeadership}, {changeLease}}},
	{name: "stalls", faults: [][]fault{{stallDisk}, {cutOneWay, slowLinks, pauseNode, transferLeadership}, {crashNode, changeLease}}},
	{name: "refusals", faults: [][]fault{{refuseConnections}, {cutOneWay, slowLinks, pauseNode, lagBehind}, {crashNode, changeLease}}},
	{name: "restores", faults: [][]fault{{restoreBackup}, {cutOneWay, slowLinks, pauseNode, lagBehind}, {transferLeadership, travelInTime}}},
	{name: "everything", faults: [][]fault{networkFaults, nodeFaults, adminFaults}, pauses: true},
}

// profileNamed returns the profile with the name, or the seed's.
func profileNamed(name string, seed uint64) profile {
	for _, p := range slices.Concat(profiles, apart, guardProfiles, outageProfiles) {
		if p.name == name {
			return p
		}
	}
	return profiles[seed%uint64(len(profiles))]
}

// heartbeat differs between nodes.
func (p profile) heartbeat(i int, rng *rand.Rand) time.Duration {
	if p.beat != 0 {
		return p.beat
	}
	if !p.slowLeader {
		return []time.Duration{100, 100, 150, 400, 900}[rng.IntN(5)] * time.Millisecond
	}
	if i == 0 {
		return 2 * time.Second
	}
	return 100 * time.Millisecond
}
