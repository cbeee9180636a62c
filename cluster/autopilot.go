package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"
)

// Autopilot holds the replicated settings for looking after members.
type Autopilot struct {
	// CleanupDeadServers removes a member that has not answered a leader for
	// DeadServerThreshold, as long as MinQuorum members that are meant to vote remain.
	CleanupDeadServers  bool
	DeadServerThreshold time.Duration
	MinQuorum           uint
	// A member is healthy if it has heard from its leader within LastContactThreshold and
	// is at most MaxTrailingLogs entries behind it.
	LastContactThreshold time.Duration
	MaxTrailingLogs      uint64
	// ServerStabilization is how long a new node must have been healthy before it votes.
	ServerStabilization time.Duration
	// ReplaceSlowLeader lets a leader step down that has a slow disk, stalled commits or no file descriptors.
	ReplaceSlowLeader bool
}

// pilot runs hashicorp/raft-autopilot for one term in which this node leads. Each term
// has its own, because how long a member has been healthy is what this leader has seen.
type pilot struct {
	c           *Cluster
	survey      *survey
	auto        *autopilot.Autopilot
	unreachable map[string]unreachableReport // members that were reported as unreachable
	cleaning    atomic.Bool
	yielding    atomic.Bool
	cleanups    sync.WaitGroup
	ctx         context.Context // ends with the term
	cancel      context.CancelFunc
}

var _ autopilot.ApplicationIntegration = (*pilot)(nil)

func newPilot(c *Cluster, r *leaderTerm) *pilot {
	p := &pilot{c: c, survey: newSurvey(c, r), unreachable: map[string]unreachableReport{}}
	p.ctx, p.cancel = context.WithCancel(c.ctx)
	// Autopilot retries what fails, and the functions that it calls log what they do.
	p.auto = autopilot.New(autopilotRaft{c}, p,
		autopilot.WithLogger(c.peerLog()),
		autopilot.WithPromoter(promoter{c, p.survey}),
		autopilot.WithUpdateInterval(c.timing.Survey),
		autopilot.WithReconcileInterval(c.timing.Survey),
	)
	return p
}

// runAutopilot runs autopilot whenever this node leads.
func (c *Cluster) runAutopilot() {
	changed := c.leadership.wait()
	next := func() bool {
		select {
		case <-changed:
			changed = c.leadership.wait()
		case <-c.surveyed.wait():
		case <-time.After(c.timing.Heartbeat):
		case <-c.ctx.Done():
		}
		return c.ctx.Err() == nil
	}
	for next() {
		r, ok := c.leading()
		if !ok {
			continue
		}
		p := newPilot(c, r)
		p.auto.Start(p.ctx)
		for next() {
			if !c.leadsIn(r.term) {
				break
			}
		}
		p.stop()
	}
}

// stop waits for what autopilot has begun. Changes of the members that it still tries are
// refused.
func (p *pilot) stop() {
	p.cancel()
	<-p.auto.Stop()
	p.cleanups.Wait()
}

// AutopilotConfig implements autopilot.ApplicationIntegration.
func (p *pilot) AutopilotConfig() *autopilot.Config {
	s := p.c.autopilot()
	return &autopilot.Config{
		CleanupDeadServers:      s.CleanupDeadServers,
		LastContactThreshold:    s.LastContactThreshold,
		MaxTrailingLogs:         s.MaxTrailingLogs,
		MinQuorum:               s.MinQuorum,
		ServerStabilizationTime: s.ServerStabilization,
	}
}

// autopilot returns the settings, with the times that Timing replaces.
func (c *Cluster) autopilot() Autopilot {
	s := c.cfg.Registry.Autopilot()
	if c.timing.Stabilization != 0 {
		s.ServerStabilization = c.timing.Stabilization
	}
	if c.timing.DeadAfter != 0 {
		s.DeadServerThreshold = c.timing.DeadAfter
	}
	return s
}

// NotifyState implements autopilot.ApplicationIntegration.
func (p *pilot) NotifyState(s *autopilot.State) {
	p.c.takeOverview(p.survey.overview(s))
	p.reportUnreachable()
	p.yield()
}

// FetchServerStats implements autopilot.ApplicationIntegration.
func (p *pilot) FetchServerStats(ctx context.Context, servers map[raft.ServerID]*autopilot.Server) map[raft.ServerID]*autopilot.ServerStats {
	ids := make([]string, 0, len(servers))
	for id := range servers {
		ids = append(ids, string(id))
	}
	p.survey.ask(ctx, ids)
	stats := map[raft.ServerID]*autopilot.ServerStats{}
	for id := range servers {
		stats[id] = p.survey.stats(string(id))
	}
	return stats
}

// KnownServers implements autopilot.ApplicationIntegration. It returns all servers of
// Raft's configuration: autopilot would remove one that is missing here without waiting
// for its lease.
func (p *pilot) KnownServers() map[raft.ServerID]*autopilot.Server {
	known := map[raft.ServerID]*autopilot.Server{}
	dead := p.c.autopilot().DeadServerThreshold
	for _, s := range p.c.configuration() {
		status := autopilot.NodeAlive
		if p.survey.dead(string(s.ID), dead) {
			status = autopilot.NodeFailed
		}
		known[s.ID] = &autopilot.Server{
			ID: s.ID, Name: string(s.ID), Address: s.Address, NodeStatus: status, RaftVersion: raft.ProtocolVersionMax,
			IsLeader: string(s.ID) == p.c.cfg.Self.ID, NodeType: p.c.nodeType(string(s.ID)),
		}
	}
	return known
}

// RemoveFailedServer implements autopilot.ApplicationIntegration. It must not block, and
// a removal waits for leases.
func (p *pilot) RemoveFailedServer(s *autopilot.Server) {
	if p.cleaning.CompareAndSwap(false, true) {
		p.cleanups.Go(func() {
			defer p.cleaning.Store(false)
			p.cleanUp(string(s.ID))
		})
	}
}

// cleanUp removes a dead server, unless it answers after all or too few voters would
// remain.
func (p *pilot) cleanUp(id string) {
	c := p.c
	ctx, cancel := context.WithTimeout(p.ctx, c.attempt(rpcRevoke))
	defer cancel()
	unlock, err := c.membership.lock(ctx)
	if err != nil {
		return
	}
	defer unlock()
	if !p.mayCleanUp(id) || !c.admission.isUnreachable(ctx, id) {
		return
	}
	unanswered, _ := p.survey.unanswered(id)
	c.log.Warn(c.name(id)+" is removed from the cluster, because it has not answered for longer than autopilot.dead_server_last_contact_threshold", "id", id, "unreachable", unanswered.Round(time.Second).String())
	if err := c.membership.removeLocked(ctx, p.survey.leaderTerm, id); err != nil {
		c.log.Warn(c.name(id)+" could not be removed yet; trying again", "error", err)
		return
	}
	c.counters.cleanups.Add(1)
}

// mayCleanUp checks again what may have changed while cleanUp waited for the lock. After
// the end of its term a survey hears from nobody, and would find every member dead.
func (p *pilot) mayCleanUp(id string) bool {
	settings := p.c.autopilot()
	return p.c.leadsIn(p.survey.leaderTerm.term) && settings.CleanupDeadServers &&
		p.survey.dead(id, settings.DeadServerThreshold) && p.c.leavesQuorum(id, settings.MinQuorum)
}

// leavesQuorum reports whether enough members that are meant to vote remain without the
// id.
func (c *Cluster) leavesQuorum(id string, least uint) bool {
	n := uint(0)
	for _, s := range c.configuration() {
		if string(s.ID) != id && c.meantToVote(string(s.ID)) {
			n++
		}
	}
	return !c.meantToVote(id) || n >= least
}

// promotionLag is how many entries a member may be behind and still count as caught up:
// under load no member is ever up to date.
const promotionLag = 256

// nodeReplica is the type of a member that never votes.
const nodeReplica autopilot.NodeType = "replica"

// promoter tells autopilot which members must vote: all that have been healthy for long
// enough, have applied what their log holds, and are no read replicas.
type promoter struct {
	c      *Cluster
	survey *survey
}

var _ autopilot.Promoter = promoter{}

// meantToVote reports whether a member is a voter or will become one.
func (c *Cluster) meantToVote(id string) bool {
	return !c.cfg.Registry.Replica(id) && !c.cfg.Registry.Removed(id)
}

func (c *Cluster) nodeType(id string) autopilot.NodeType {
	if c.meantToVote(id) {
		return autopilot.NodeVoter
	}
	return nodeReplica
}

// CalculatePromotionsAndDemotions implements autopilot.Promoter.
func (p promoter) CalculatePromotionsAndDemotions(conf *autopilot.Config, s *autopilot.State) autopilot.RaftChanges {
	var changes autopilot.RaftChanges
	stable := s.ServerStabilizationTime(conf)
	for id, server := range s.Servers {
		replica := p.c.cfg.Registry.Replica(string(id))
		switch {
		case p.c.cfg.Registry.Removed(string(id)): // on its way out
		case replica && server.HasVotingRights():
			changes.Demotions = append(changes.Demotions, id)
		case replica || server.HasVotingRights():
		case server.Health.IsStable(time.Now(), stable) && p.survey.caughtUp(string(id)):
			changes.Promotions = append(changes.Promotions, id)
		}
	}
	slices.Sort(changes.Promotions)
	slices.Sort(changes.Demotions)
	return changes
}

// FilterFailedServerRemovals implements autopilot.Promoter. Servers that are already
// being removed are left out.
func (p promoter) FilterFailedServerRemovals(_ *autopilot.Config, _ *autopilot.State, failed *autopilot.FailedServers) *autopilot.FailedServers {
	goes := func(s *autopilot.Server) bool { return p.c.cfg.Registry.Removed(string(s.ID)) }
	return &autopilot.FailedServers{
		FailedVoters:    slices.DeleteFunc(failed.FailedVoters, goes),
		FailedNonVoters: slices.DeleteFunc(failed.FailedNonVoters, goes),
	}
}

// GetNodeTypes implements autopilot.Promoter.
func (p promoter) GetNodeTypes(_ *autopilot.Config, s *autopilot.State) map[raft.ServerID]autopilot.NodeType {
	types := map[raft.ServerID]autopilot.NodeType{}
	for id := range s.Servers {
		types[id] = p.c.nodeType(string(id))
	}
	return types
}

// IsPotentialVoter implements autopilot.Promoter.
func (promoter) IsPotentialVoter(t autopilot.NodeType) bool { return t == autopilot.NodeVoter }

// GetServerExt implements autopilot.Promoter; there is nothing to add.
func (promoter) GetServerExt(*autopilot.Config, *autopilot.ServerState) any { return nil }

// GetStateExt implements autopilot.Promoter; there is nothing to add.
func (promoter) GetStateExt(*autopilot.Config, *autopilot.State) any { return nil }
