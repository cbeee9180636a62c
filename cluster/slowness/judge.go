// Package slowness decides which members of a cluster respond, but do not keep up. Slow means far worse than both a
// floor and the member's peers. The package does no I/O and reads no clock; see docs/operate/slow-nodes.md.
package slowness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"jeton/internal/codes"
)

// ClearAfter is how long a finding outlasts its evidence, so that a fault that comes and goes is reported steadily.
const ClearAfter = 30 * time.Second

const (
	// A member is often late if at least minLate of its polls in the window are, and one in lateShare.
	minLate, lateShare = 4, 8
	// minLateAlone is for a follower's first finding. With fewer late polls, its peers may only have been lucky.
	minLateAlone = 6
	// lateFactor is how many times as often as its peers a slow member is late.
	lateFactor = 4
	// lastingLag is for how long a slow member has lagged.
	lastingLag = 5 * time.Second
)

// Member is a member of the cluster, as its leader sees it.
type Member struct {
	ID, Name               string
	Leader, Voter, Healthy bool
}

// Judge finds the slow members in one term of a leader. Its times count from the start of that term.
type Judge struct {
	histories map[string]*history
	verdicts  map[string]verdict
}

// verdict is the latest evidence against a member.
type verdict struct {
	disk  bool // otherwise, it is about the link
	cause string
	at    time.Duration
}

// NewJudge returns a Judge that upholds the previous leader's findings, because a bad link also causes elections.
func NewJudge(previous map[string]codes.Problem) *Judge {
	j := &Judge{histories: map[string]*history{}, verdicts: map[string]verdict{}}
	for id, p := range previous {
		if p.Is(codes.ProblemDiskSlow, codes.ProblemSlow, codes.ProblemLeaderSlow) {
			j.verdicts[id] = verdict{disk: p.Is(codes.ProblemDiskSlow), cause: p.Cause}
		}
	}
	return j
}

// Add records a poll of a member.
func (j *Judge) Add(id string, p Poll) { j.of(id).add(p) }

func (j *Judge) of(id string) *history {
	if j.histories[id] == nil {
		j.histories[id] = new(history)
	}
	return j.histories[id]
}

// Findings returns at most one problem for each member, by id.
func (j *Judge) Findings(now time.Duration, members []Member) map[string]codes.Problem {
	maps.DeleteFunc(j.verdicts, func(_ string, v verdict) bool { return now-v.at >= ClearAfter })
	maps.DeleteFunc(j.histories, func(id string, _ *history) bool {
		return !slices.ContainsFunc(members, func(m Member) bool { return m.ID == id })
	})
	present := where(members, func(m Member) bool { return now-j.of(m.ID).latest.At < GoneAfter })
	if i := slices.IndexFunc(present, func(m Member) bool { return m.Leader }); i >= 0 {
		j.judgeLinks(present[i], where(present, func(m Member) bool { return !m.Leader }))
	}
	found := map[string]codes.Problem{}
	for _, m := range present {
		j.judgeDisk(m, otherVoters(present, m))
		p := j.of(m.ID).latest.Fault
		if v, slow := j.verdicts[m.ID]; slow && p.Severity != codes.Critical {
			p = v.problem(m)
		}
		if p.Exists() {
			found[m.ID] = p
		}
	}
	for _, m := range present {
		// A slow leader needs only a transfer, which also shows whether its own link is at fault.
		if p := found[m.ID]; p.Exists() && !p.Is(codes.ProblemLeaderSlow) {
			p.Remedy += "; " + adviceOnStopping(m, members, found)
			found[m.ID] = p
		}
	}
	return found
}

func (j *Judge) judgeDisk(m Member, peers []Member) {
	own, faster, theirs := j.of(m.ID).latest, 0, time.Duration(0)
	for _, peer := range peers {
		if disk := j.of(peer.ID).latest.Disk; own.Disk.FarSlowerThan(disk) {
			faster, theirs = faster+1, max(theirs, disk.Best)
		}
	}
	if faster > 0 && 2*faster >= len(peers) {
		cause := fmt.Sprintf("the disk of %s takes %v for a write, and other voters' disks take %v", m.Name, rounded(own.Disk.Best), rounded(theirs))
		j.verdicts[m.ID] = verdict{disk: true, cause: cause, at: own.At}
	}
}

// judgeLinks blames a follower that is late while most other voters are not, and the leader if most voters are late.
// Read replicas are no evidence against the leader, because they often share one long link.
func (j *Judge) judgeLinks(leader Member, followers []Member) {
	for _, m := range followers {
		h, peers := j.of(m.ID), otherVoters(followers, m)
		late := h.late()
		alike := where(peers, func(peer Member) bool { return lateFactor*j.of(peer.ID).perhapsLate() >= len(late) })
		repeatedly := where(alike, func(peer Member) bool { return len(j.of(peer.ID).late()) > maxMissed })
		switch {
		case len(late) < max(minLate, len(h.polls)/lateShare):
		case m.Voter && len(peers) > 0 && 2*len(repeatedly) >= len(peers):
			maps.DeleteFunc(j.verdicts, func(id string, v verdict) bool { return id != leader.ID && !v.disk })
			j.blameLink(leader, late[len(late)-1].At, fmt.Sprintf("most voters responded slowly or not at all to %s, one of them to %d of %d polls", leader.Name, len(late), len(h.polls)))
		case j.hasBadLink(leader), len(late) < minLateAlone && !j.hasBadLink(m):
		case 2*len(alike) < max(1, len(peers)) || j.hasBadLink(m):
			cause := fmt.Sprintf("%s responded slowly or not at all to %d of the last %d polls of %s", m.Name, len(late), len(h.polls), leader.Name)
			if len(peers) == 0 {
				cause += " (no third voter responds, so the fault may be at either of the two)"
			}
			j.blameLink(m, late[len(late)-1].At, cause)
		}
		lagging := where(peers, func(peer Member) bool { return j.of(peer.ID).latest.Lags })
		if h.lagged() >= lastingLag && 2*len(lagging) < len(peers) && !j.hasBadLink(leader) {
			j.blameLink(m, h.latest.At, fmt.Sprintf("%s has applied changes more than %v after the leader, for %v", m.Name, LagAfter, h.lagged().Round(time.Second)))
		}
	}
}

// blameLink keeps a verdict about the disk, which is the more certain cause.
func (j *Judge) blameLink(m Member, at time.Duration, cause string) {
	if before := j.verdicts[m.ID]; !before.disk && at > before.at {
		j.verdicts[m.ID] = verdict{cause: cause, at: at}
	}
}

func (j *Judge) hasBadLink(m Member) bool {
	v, slow := j.verdicts[m.ID]
	return slow && !v.disk
}

func (v verdict) problem(m Member) codes.Problem {
	kind, check := codes.ProblemSlow, "check its network for packet loss, a flapping or saturated link, and a wrong MTU"
	if v.disk {
		kind, check = codes.ProblemDiskSlow, "check the disk of path.data"
	} else if m.Leader {
		kind = codes.ProblemLeaderSlow
	}
	if m.Leader {
		return kind.At(m.Name, v.cause, "all changes wait for this leader, so move the leadership with `jeton node transfer-leadership`, and "+check)
	}
	return kind.At(m.Name, v.cause, "revocations wait for "+m.Name+", so "+check)
}

func adviceOnStopping(m Member, members []Member, found map[string]codes.Problem) string {
	others := otherVoters(members, m)
	if healthy := where(others, func(other Member) bool { return other.Healthy && !found[other.ID].Exists() }); m.Voter && !Majority(len(healthy), len(others)) {
		return "do not stop " + m.Name + " for long, because the healthy voters have no majority without it"
	}
	return "it is safe to stop " + m.Name + " while the other nodes keep running"
}

// Majority reports whether some of a voter's peers form a majority without that voter.
func Majority(some, peers int) bool { return 2*some > peers+1 }

func otherVoters(members []Member, m Member) []Member {
	return where(members, func(other Member) bool { return other.Voter && other.ID != m.ID })
}

func where(members []Member, holds func(Member) bool) []Member {
	return slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return !holds(m) })
}

func rounded(d time.Duration) time.Duration {
	return cmp.Or(d.Round(time.Millisecond), time.Millisecond)
}
