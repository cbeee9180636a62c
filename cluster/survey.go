package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"sync"
	"time"

	autopilot "github.com/hashicorp/raft-autopilot"

	"jeton/cluster/peer"
	"jeton/cluster/slowness"
	"jeton/internal/codes"
)

// survey is how the members have answered a leader in its term.
type survey struct {
	c          *Cluster
	leaderTerm *leaderTerm

	// before is for how long a member had not answered earlier leaders, as far as they
	// reported it: a dead member is no less dead under a new leader.
	before map[string]time.Duration

	mu      sync.Mutex
	asking  map[string]bool
	answers map[string]reported
	failed  map[string]error // of each member's latest request
	watched time.Duration    // see watch; until the latest round
	round   time.Duration    // the latest, on the boot clock
	recent  []progress       // this leader's index at each poll within the last peer.BehindAfter
	settled uint64           // the index that this leader had reached before those polls
	judge   *slowness.Judge
}

// progress is the index that a leader had reached at a time, by watch.
type progress struct {
	index uint64
	at    time.Duration
}

// longestGap limits how much of the time between two rounds counts. A leader that asked
// nobody for longer, because its machine was suspended, has not heard from anybody
// either.
const longestGap = 2 * time.Second

// reported is a member's latest answer, and when it came, by watch.
type reported struct {
	Status
	at     time.Duration
	behind bool   // the member lacked what was committed peer.BehindAfter earlier
	due    uint64 // this leader's index when the member first answered it
}

func newSurvey(c *Cluster, r *leaderTerm) *survey {
	now := c.cfg.Clock().Boot
	s := &survey{c: c, leaderTerm: r, before: map[string]time.Duration{}, asking: map[string]bool{}, answers: map[string]reported{}, failed: map[string]error{}, round: now}
	s.judge = slowness.NewJudge(c.slowMembers())
	if held := c.overview.Load(); held != nil {
		for id, m := range held.Members {
			if m.Silence >= 0 {
				s.before[id] = min(now-held.at, longestGap) + time.Duration(m.Silence)*time.Millisecond
			}
		}
	}
	return s
}

// watch returns for how long this leader has been asking the members in its term. Time in
// which it asked nobody does not count. How long a member has been unreachable is
// measured on it.
func (s *survey) watch() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watchLocked()
}

func (s *survey) watchLocked() time.Duration {
	return s.watched + min(s.c.cfg.Clock().Boot-s.round, longestGap)
}

func (s *survey) beginRound() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watched, s.round = s.watchLocked(), s.c.cfg.Clock().Boot
	s.recent = append(s.recent, progress{s.c.index(), s.watched})
	for s.watched-s.recent[0].at >= peer.BehindAfter {
		s.settled, s.recent = s.recent[0].index, s.recent[1:]
	}
}

// ask asks all members that have no open question, and waits for them until ctx ends. A
// later answer still counts, from when it arrives.
func (s *survey) ask(ctx context.Context, ids []string) {
	s.beginRound()
	body, err := json.Marshal(s.c.ownOverview(s.leaderTerm))
	if err != nil {
		return
	}
	answered, asked := make(chan struct{}, len(ids)), 0
	for _, id := range ids {
		if !s.begin(id) {
			continue
		}
		asked++
		s.c.background.Go(func() {
			s.askOne(id, body)
			answered <- struct{}{}
		})
	}
	for range asked {
		select {
		case <-answered:
		case <-ctx.Done():
			return
		}
	}
}

func (s *survey) begin(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.asking[id] {
		return false
	}
	s.asking[id] = true
	return true
}

func (s *survey) askOne(id string, body []byte) {
	status, err := s.c.ownStatus(), error(nil)
	began := s.watch()
	if id != s.c.cfg.Self.ID {
		ctx, cancel := context.WithTimeout(s.c.ctx, askLimit)
		status = Status{}
		err = s.c.wire.call(ctx, id, rpcStatus, body, &status)
		cancel()
	}
	if err == nil {
		s.c.admission.unreachable.heard(id)
		if !status.Closing { // a member that had reported damage has resumed
			s.c.admission.damaged.Delete(id)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.asking, id)
	s.failed[id] = err
	s.notePoll(id, began, status, err)
	if err == nil {
		s.answers[id] = reported{status, s.watchLocked(), status.Index < s.settled, cmp.Or(s.answers[id].due, s.c.index())}
	}
}

func (s *survey) latest(id string) (reported, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, ok := s.answers[id]
	return r, ok
}

// failure returns the error of the latest request to the member that has finished.
func (s *survey) failure(id string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failed[id]
}

// unanswered returns for how long the member has not answered this leader or earlier ones.
// If no answer is known, it returns how long the member has had time to answer, and
// false.
func (s *survey) unanswered(id string) (d time.Duration, known bool) {
	if r, ok := s.latest(id); ok {
		return s.watch() - r.at, true
	}
	before, known := s.before[id]
	return s.watch() + before, known
}

// ownLook is how long a new leader asks a member itself before it believes earlier
// leaders that the member is dead.
const ownLook = 30 * time.Second

// dead reports whether the member has been unreachable for that long.
func (s *survey) dead(id string, threshold time.Duration) bool {
	unanswered, _ := s.unanswered(id)
	return unanswered >= threshold && s.watch() >= min(threshold, ownLook)
}

// stats returns what autopilot evaluates. A member has no contact if it is unreachable,
// whatever its last answer was, if it cannot call this leader, if its disk is stalled, or if it is behind.
func (s *survey) stats(id string) *autopilot.ServerStats {
	r, ok := s.latest(id)
	if unanswered, _ := s.unanswered(id); !ok || unanswered > peer.SilentAfter || !s.canCall(r) || r.DiskStalled > 0 || r.behind {
		return &autopilot.ServerStats{LastContact: -1, LastTerm: r.LastTerm, LastIndex: r.LastIndex}
	}
	return &autopilot.ServerStats{
		LastContact: time.Duration(r.LastContact) * time.Millisecond,
		LastTerm:    r.LastTerm,
		LastIndex:   r.LastIndex,
	}
}

// whyUnhealthy explains why stats have made autopilot judge a member unhealthy.
func (s *survey) whyUnhealthy(id string) codes.Problem {
	name, leader := s.c.name(id), s.c.name(s.c.cfg.Self.ID)
	unwell, checkLink := name+" is unwell: ", "check the network and the firewalls between "+name+" and "+leader
	r, answered := s.latest(id)
	switch unanswered, _ := s.unanswered(id); {
	case s.watch() < peer.SilentAfter && r.DiskStalled == 0 && s.canCall(r):
		return codes.ProblemHealthUnknown.New("the new leader has not finished its first poll of the members", "")
	case !answered || unanswered > peer.SilentAfter:
		return codes.ProblemLeaderLink.At(name, unwell+"it does not respond to the leader", checkLink)
	case r.DiskStalled > 0:
		stalled := (time.Duration(r.DiskStalled) * time.Millisecond).Round(time.Second)
		return codes.ProblemDiskStalled.At(name, unwell+"it has not been able to write to its disk for "+stalled.String(), "check whether the disk of path.data hangs or is full")
	case !s.canCall(r):
		return codes.ProblemLeaderLink.At(name, unwell+"it cannot connect to the leader", checkLink)
	case r.LastContact < 0 || r.LastContact > s.c.autopilot().LastContactThreshold.Milliseconds():
		return codes.ProblemLeaderLink.At(name, unwell+"the leader's heartbeats do not reach it in time", checkLink)
	}
	return codes.ProblemUnhealthy.At(name, unwell+"its log is behind the leader's", "if this lasts, check its disk and its link to "+leader)
}

// caughtUp reports whether the member's machine holds nearly everything that this node's
// does. Its log must also have all entries from before its first answer, because a few
// large entries take minutes on a slow link.
func (s *survey) caughtUp(id string) bool {
	r, ok := s.latest(id)
	return ok && r.LastIndex >= r.due && r.Index+promotionLag >= s.c.index()
}

// overview is what autopilot has found, to be sent to all members.
func (s *survey) overview(state *autopilot.State) peer.Overview {
	o := peer.Overview{Term: s.leaderTerm.term, FailureTolerance: state.FailureTolerance, Members: map[string]peer.MemberHealth{}}
	var voters []string
	for raftID, server := range state.Servers {
		id := string(raftID)
		if server.HasVotingRights() && s.c.meantToVote(id) {
			voters = append(voters, id)
		}
		health := peer.MemberHealth{Healthy: server.Health.Healthy, Silence: -1, Uncallable: s.isUncallable(id)}
		if health.Damage, health.Problem = s.c.admission.damageOf(id); !health.Damaged() && !health.Healthy {
			health.Problem = s.whyUnhealthy(id)
		}
		if unanswered, known := s.unanswered(id); known {
			// Rounded up, so that a member that counts as unreachable here does so everywhere.
			health.Silence = (unanswered + time.Millisecond - 1).Milliseconds()
		}
		if r, ok := s.latest(id); ok {
			health.Behind = r.behind && r.DiskStalled == 0 // a member with a stalled disk does not catch up
			health.MemoryLimit = r.MemoryLimit
		} else if held := s.c.overview.Load(); held != nil {
			health.MemoryLimit = held.Members[id].MemoryLimit
		}
		o.Members[id] = health
	}
	o.Slow = s.findSlow(o.Members)
	s.c.expect(&o, voters)
	return o
}
