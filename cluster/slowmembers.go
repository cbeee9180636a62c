package cluster

import (
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/cluster/slowness"
	"jeton/internal/codes"
)

// slowMembers returns the latest findings of any leader, by id. They outlive their overview, because a bad link
// delays overviews and causes elections.
func (c *Cluster) slowMembers() map[string]codes.Problem {
	if held := c.overview.Load(); held != nil && c.cfg.Clock().Boot-held.at < slowness.ClearAfter {
		return held.Slow
	}
	return nil
}

func (c *Cluster) lateness() time.Duration {
	if c.cfg.Lateness == nil {
		return 0
	}
	return c.cfg.Lateness()
}

// notePoll passes a poll to the judge. The caller holds s.mu.
func (s *survey) notePoll(id string, began time.Duration, status Status, err error) {
	now, lags := s.watchLocked(), false
	for _, p := range s.recent {
		lags = lags || began-p.at >= slowness.LagAfter && status.Index < p.index
	}
	// A new leader cannot tell yet whether a member that is behind has only just joined.
	lags = lags || began < slowness.LagAfter+s.c.timing.Survey
	s.judge.Add(id, slowness.Poll{
		At: now, Took: now - began, Busy: s.c.lateness() + status.Lateness, Failed: err != nil, Lags: lags, Disk: status.Disk, Fault: status.Fault,
		DiskStalled: status.DiskStalled > 0,
	})
}

// findSlow returns the findings about slow members, and logs those that begin or end.
func (s *survey) findSlow(health map[string]peer.MemberHealth) map[string]codes.Problem {
	var members []slowness.Member
	for _, server := range s.c.configuration() {
		id := string(server.ID)
		members = append(members, slowness.Member{
			ID: id, Name: s.c.name(id), Leader: id == s.c.cfg.Self.ID, Voter: server.Suffrage == raft.Voter, Healthy: health[id].Healthy,
		})
	}
	s.mu.Lock()
	found := s.judge.Findings(s.watchLocked(), members)
	s.mu.Unlock()
	before := s.c.slowMembers()
	for _, m := range members {
		switch p := found[m.ID]; {
		case p.Code == before[m.ID].Code:
		case p.Exists():
			s.c.log.Warn(p.String(), "code", p.Code)
		case m.Healthy:
			s.c.log.Info(m.Name + " keeps up again")
		}
	}
	return found
}
