package cluster

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/client/dnscache"
	"jeton/cluster/peer"
	"jeton/internal/system/logthrottle"
)

// unreachableAfter is for how many heartbeats there must be no leader, or no answer of a
// member, before that is logged: elections and restarts are normal.
const unreachableAfter = 5

// leaderReport logs at every node which member leads, or why none does. The fields are
// what it has logged; only update uses them.
type leaderReport struct {
	c      *Cluster
	leader string        // the last one
	heard  time.Duration // when there was last a leader, on the boot clock
	none   time.Duration // when it was logged that there is none; 0 while there is one
}

// update logs what has changed.
func (r *leaderReport) update() {
	now, leader := r.c.cfg.Clock().Boot, r.c.leaderID()
	if leader != "" || r.heard == 0 {
		r.heard = now
	}
	switch {
	case leader != "" && (leader != r.leader || r.none != 0):
		if leader != r.c.cfg.Self.ID { // becomeReady logs that
			r.c.log.Info(r.c.name(leader)+" leads the cluster", "term", r.c.raft.CurrentTerm())
		}
		r.leader, r.none = leader, 0
	case leader != "" || now-r.heard <= unreachableAfter*r.c.timing.Heartbeat || r.none != 0 && now-r.none < logthrottle.Own:
	case r.c.log.Enabled(r.c.ctx, slog.LevelWarn): // to find out why takes questions
		unreachable := r.unreachableVoters()
		if r.c.leaderID() != "" || r.c.ctx.Err() != nil {
			return
		}
		r.none = now
		r.c.log.Warn("the cluster has no leader that this node can reach, so nothing can be changed here. More than half of the voters must reach each other: start those that do not answer, or repair the network",
			"unreachable", unreachable, "for", (now - r.heard).Round(time.Second).String())
	}
}

// unreachableVoters returns the names of the voters that do not answer this node, with
// the reasons.
func (r *leaderReport) unreachableVoters() string {
	voters := r.c.otherVoters()
	unreachable := make([]string, len(voters)) // "" for those that answer
	var asking sync.WaitGroup
	for i, id := range voters {
		asking.Go(func() {
			if _, err := r.c.statusOf(r.c.ctx, id); peer.Unanswered(err) {
				unreachable[i] = r.c.name(id) + " (" + r.why(id, err) + ")"
			}
		})
	}
	asking.Wait()
	unreachable = slices.DeleteFunc(unreachable, func(reason string) bool { return reason == "" })
	if len(unreachable) == 0 {
		return "none: the voters are about to elect a leader"
	}
	return strings.Join(unreachable, ", ")
}

// why describes the reason for which a member did not answer.
func (r *leaderReport) why(id string, err error) string {
	if errors.Is(err, context.DeadlineExceeded) && !dnscache.ResolverFailed(err) {
		return "no answer at " + strings.Join(r.c.addresses(id), ", ")
	}
	if peer.IsWithoutData(err) {
		return "its data is damaged or empty"
	}
	text := strings.TrimPrefix(strings.TrimPrefix(err.Error(), peer.ErrUnreached.Error()+": "), peer.ErrLost.Error()+": ")
	return r.c.book.WithNames(strings.ReplaceAll(text, "\n", ", "))
}

// unreachableReport is what the leader has logged about a member: whether another cluster answers
// in its place. Other causes alternate, so a change between them is not logged.
type unreachableReport struct{ otherCluster bool }

// reportUnreachable logs at the leader which members do not answer and why, and when they answer
// again.
func (p *pilot) reportUnreachable() {
	for _, server := range p.c.configuration() {
		id := string(server.ID)
		unanswered, _ := p.survey.unanswered(id)
		failure := p.survey.failure(id)
		_, otherCluster := errors.AsType[*peer.OtherClusterError](failure)
		before, reported := p.unreachable[id]
		switch {
		case id == p.c.cfg.Self.ID || p.c.cfg.Registry.Removed(id):
		case unanswered > unreachableAfter*p.c.timing.Heartbeat && (!reported || otherCluster && !before.otherCluster):
			p.unreachable[id] = unreachableReport{otherCluster}
			p.c.log.Warn(peer.ExplainUnreachable(p.c.name(id), strings.Join(p.c.addresses(id), ", "), failure).String())
		case unanswered <= peer.SilentAfter && reported:
			delete(p.unreachable, id)
			p.c.log.Info(p.c.name(id) + " answers again")
		}
	}
}
