package slowness

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/codes"
)

const (
	ms        = time.Millisecond
	pollEvery = 500 * ms
	onset     = 20 * time.Second
)

// behaviour changes the poll of a healthy member, n polls after the onset of a fault.
type behaviour func(p *Poll, n int)

// play polls the leader a, the voters b and c, and the read replicas x, y and z. It returns the findings after each
// round since the onset, as in "b:node_slow".
func play(faults map[string]behaviour, length time.Duration) (rounds []string) {
	var members []Member
	for _, id := range strings.Fields("a b c x y z") {
		members = append(members, Member{ID: id, Name: id, Leader: id == "a", Voter: id < "x", Healthy: true})
	}
	j := NewJudge(nil)
	for now := pollEvery; now <= onset+length; now += pollEvery {
		for _, m := range members {
			p := Poll{At: now, Took: ms, Disk: Disk{2 * ms, 3 * ms}}
			for ids, fault := range faults {
				if now > onset && strings.Contains(ids, m.ID) {
					fault(&p, len(rounds))
				}
			}
			j.Add(m.ID, p)
		}
		var codes []string
		found := j.Findings(now, members)
		for _, id := range slices.Sorted(maps.Keys(found)) {
			codes = append(codes, id+":"+found[id].Code)
		}
		if now > onset {
			rounds = append(rounds, strings.Join(codes, " "))
		}
	}
	return rounds
}

func lossy(p *Poll, n int) {
	if n%3 == 0 {
		p.Took += 200 * ms
	}
}

func timesOut(p *Poll, _ int) { *p = Poll{At: p.At, Took: time.Second, Failed: true} }

func lags(p *Poll, _ int) { p.Lags = true }

func writesIn(d time.Duration) behaviour { return func(p *Poll, _ int) { p.Disk = Disk{d, d} } }

// during limits a fault to the first polls of each period.
func during(first, period int, fault behaviour) behaviour {
	return func(p *Poll, n int) {
		if n%period < first {
			fault(p, n)
		}
	}
}

func TestTheRightMemberIsNamedSoonAndSteadily(t *testing.T) {
	type faults = map[string]behaviour
	for name, c := range map[string]struct {
		faults faults
		want   string
	}{
		"a slow disk":                  {faults{"b": writesIn(time.Second)}, "b:disk_slow"},
		"two slow disks":               {faults{"ab": writesIn(time.Second)}, "a:disk_slow b:disk_slow"},
		"a disk below the floor":       {faults{"b": writesIn(200 * ms)}, ""},
		"equally slow disks":           {faults{"abcxyz": writesIn(time.Second)}, ""},
		"peers of an earlier release":  {faults{"a": writesIn(time.Second), "bc": writesIn(0)}, ""},
		"a lossy follower":             {faults{"b": lossy}, "b:node_slow"},
		"a lossy leader":               {faults{"bcxyz": lossy}, "a:leader_slow"},
		"replicas behind one bad link": {faults{"xyz": lossy}, "x:node_slow y:node_slow z:node_slow"},
		"a flapping link":              {faults{"b": during(4, 12, timesOut)}, "b:node_slow"},
		"one long pause":               {faults{"b": during(16, 1000, timesOut)}, ""},
		"a route that becomes longer, and shorter again": {faults{"x": during(60, 1000, func(p *Poll, _ int) { p.Took += 300 * ms })}, ""},
		"a dead member":                 {faults{"b": timesOut}, ""},
		"a lossy and a dead follower":   {faults{"b": lossy, "c": timesOut}, "b:node_slow"},
		"an overloaded member":          {faults{"b": func(p *Poll, n int) { lossy(p, n); p.Lags, p.Busy = true, 60*ms }}, ""},
		"a lagging member":              {faults{"b": lags}, "b:node_slow"},
		"all members lag":               {faults{"bcxyz": lags}, ""},
		"catching up after an outage":   {faults{"b": func(p *Poll, n int) { lags(p, n); during(4, 1000, timesOut)(p, n) }}, ""},
		"a full disk, and catching up":  {faults{"x": func(p *Poll, n int) { p.Lags, p.DiskStalled = true, n < 60 }}, ""},
		"a late response now and again": {faults{"b": during(1, 21, lossy)}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			for n, got := range play(c.faults, 2*time.Minute) {
				if after := time.Duration(n+1) * pollEvery; got != c.want && (got != "" || after >= 15*time.Second) {
					t.Fatalf("after %v the findings are %q, want %q", after, got, c.want)
				}
			}
		})
	}
}

func TestAFindingClearsAfterThirtyCleanSeconds(t *testing.T) {
	for _, fault := range []behaviour{lossy, lags, writesIn(time.Second)} {
		const last = 30 // the last bad poll
		rounds := play(map[string]behaviour{"b": during(last+1, 1000, fault)}, time.Minute)
		if clean := last + int(ClearAfter/pollEvery); rounds[clean-1] == "" || rounds[clean] != "" {
			t.Errorf("the finding does not end in round %d: %q", clean, rounds)
		}
	}
}

func TestRandomLossAtTheLeaderLeavesNoFollowerBlamed(t *testing.T) {
	for seed := range uint64(100) {
		chance := rand.New(rand.NewPCG(seed, 0))
		rounds := play(map[string]behaviour{"bcxyz": func(p *Poll, _ int) { lossy(p, chance.IntN(2)) }}, time.Minute)
		if got := slices.Compact(rounds); fmt.Sprint(got) != "[ a:leader_slow]" {
			t.Errorf("seed %d: %q", seed, got)
		}
	}
}

func TestANewLeaderUpholdsTheFindingAboutItsPredecessor(t *testing.T) {
	j := NewJudge(map[string]codes.Problem{"a": codes.ProblemLeaderSlow.At("a", "the evidence", "")})
	found := j.Findings(pollEvery, []Member{{ID: "a", Voter: true}, {ID: "b", Leader: true, Voter: true}})
	if p := found["a"]; !p.Is(codes.ProblemSlow) || p.Cause != "the evidence" {
		t.Error(found)
	}
}

func TestAShortBurstOfSlowWritesIsNoSlowDisk(t *testing.T) {
	var w Writes
	now := time.Unix(0, 0)
	write := func(took, length time.Duration) {
		for range length / took {
			now = now.Add(took)
			w.Add(now, took, 1500*ms)
		}
	}
	write(2*ms, 10*time.Second)
	if write(300*ms, 4*time.Second); w.Disk().Slow() {
		t.Errorf("after 4 s: %+v", w.Disk())
	}
	if write(300*ms, 3*time.Second); !w.Disk().Slow() {
		t.Errorf("after 7 s: %+v", w.Disk())
	}
}

func TestStoppingANodeIsNotSafeIfTheMajorityThenNeedsASlowVoter(t *testing.T) {
	j, members := NewJudge(nil), []Member(nil)
	for id, write := range map[string]time.Duration{"a": ms, "b": time.Second, "c": time.Second} {
		j.Add(id, Poll{At: pollEvery, Disk: Disk{write, write}})
		members = append(members, Member{ID: id, Name: id, Leader: id == "a", Voter: true, Healthy: true})
	}
	if advice := j.Findings(pollEvery, members)["b"].Remedy; !strings.Contains(advice, "do not stop b") {
		t.Error(advice)
	}
}
