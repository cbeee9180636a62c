package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/internal/codes"
	"jeton/internal/integrity"
	"jeton/internal/text/safetext"
)

// Repairs is what the replicated state knows of repairs. Its errors are those of Registry.AdmitSeeded.
type Repairs interface {
	// Authenticate reports why the request is not that of the member that it replaces, or of that member's
	// recorded successor. It changes nothing.
	Authenticate(req peer.RepairRequest) error
	// Record retires the damaged member and admits the new one, by one entry in the term. It returns a
	// *peer.NotYet if the cluster does not repair this member.
	Record(ctx context.Context, term uint64, req peer.RepairRequest) error
	// Successor returns the id of the member that has taken the place of a retired one, or "".
	Successor(id string) string
}

// maxCause bounds the description of damage, in characters.
const maxCause = 400

// repair runs on the leader, and replaces a damaged member by a new one. As with admit, each step can be
// repeated. A leader that commits shows that the healthy voters are a majority of all voters.
func (a *admission) repair(ctx context.Context, req peer.RepairRequest) (peer.Joined, error) {
	return a.answerDamaged(ctx, req, a.replace)
}

// noteDamage runs on the leader, and only remembers why a damaged member waits.
func (a *admission) noteDamage(ctx context.Context, req peer.RepairRequest) (peer.Joined, error) {
	return a.answerDamaged(ctx, req, func(context.Context, *leaderTerm, peer.RepairRequest) (peer.Joined, error) {
		return peer.Joined{}, &peer.NotYet{Reason: boundedLine(req.Waits)}
	})
}

func boundedLine(text string) string { return fmt.Sprintf("%.*s", maxCause, safetext.Line(text)) }

// answerDamaged calls answer for a request that comes from the damaged member itself, and not from a copy.
func (a *admission) answerDamaged(ctx context.Context, req peer.RepairRequest, answer func(context.Context, *leaderTerm, peer.RepairRequest) (peer.Joined, error)) (joined peer.Joined, err error) {
	r, ok := a.c.leading()
	if !ok {
		return joined, peer.ErrNotLeader
	}
	if req.Node.Key, err = peer.RequestedKey(req.CSR); err != nil {
		return joined, badCSR(err)
	}
	// A refusal is final, so it must not come from a leader that has been replaced.
	if _, err := a.c.confirmer.rounds.join(ctx); err != nil {
		return joined, err
	}
	if err := a.c.cfg.Repairs.Authenticate(req); err != nil {
		return joined, err
	}
	if !a.c.cfg.Registry.Removed(req.Replaces) && a.stillRuns(ctx, req.Replaces) {
		return joined, &peer.Refusal{Reason: integrity.CopyRefusal}
	}
	req.Cause = boundedLine(req.Cause)
	joined, err = answer(ctx, r, req)
	if notYet, waits := errors.AsType[*peer.NotYet](err); waits {
		a.damaged.Store(req.Replaces, damageReport{req.Cause, notYet.Reason, time.Now()})
	}
	return joined, err
}

// stillRuns reports whether a member has just proven that it runs. A timeout proves nothing, and neither does the
// answer of a damaged run that is still closing.
func (a *admission) stillRuns(ctx context.Context, id string) bool {
	if id == a.c.cfg.Self.ID {
		return !a.c.ownStatus().Closing
	}
	status, err := a.c.statusOf(ctx, id)
	return err == nil && !status.Closing
}

func (a *admission) replace(ctx context.Context, r *leaderTerm, req peer.RepairRequest) (peer.Joined, error) {
	join := peer.JoinRequest{Node: req.Node, CSR: req.CSR, Level: req.Level}
	// The call back proves that the node still waits, but it may resume right afterwards. The repair would then
	// record that the node decides nothing by an outage time, so any RPC from the node cancels this attempt.
	a.unheard.Store(req.Replaces, &req)
	defer a.unheard.CompareAndDelete(req.Replaces, &req)
	if err := a.callBack(ctx, req.Node); err != nil {
		return peer.Joined{}, err
	}
	unlock, err := a.c.membership.lock(ctx)
	if err != nil {
		return peer.Joined{}, err
	}
	defer unlock()
	return a.add(ctx, join, func() error {
		if a.c.cfg.Registry.Removed(req.Replaces) { // an earlier attempt was recorded, or an operator came first
			return a.c.cfg.Repairs.Authenticate(req)
		}
		if !a.isUnreachable(ctx, req.Replaces) || !a.unheard.CompareAndDelete(req.Replaces, &req) {
			return &peer.NotYet{Reason: "the leader cannot tell yet whether a node with its id still runs"}
		}
		err := a.c.cfg.Repairs.Record(ctx, r.term, req)
		if errors.Is(err, peer.ErrNoLeader) {
			return peer.ErrNotLeader // nothing happened; the next leader is asked
		}
		return err
	})
}

// addSuccessor adds a damaged member's replacement to Raft's configuration, in case the leader that recorded the
// repair did not. An operator therefore always finds one of the two among the members.
func (m *membership) addSuccessor(id string) error {
	if m.c.cfg.Repairs == nil {
		return nil
	}
	next := m.c.cfg.Repairs.Successor(id)
	if next == "" || m.c.inCluster(next) {
		return nil
	}
	return await(m.c.ctx, m.c.raft.AddNonvoter(raft.ServerID(next), raft.ServerAddress(next), 0, m.c.timing.Attempt))
}

// damageReport says why a member is damaged and has not been repaired, as of its latest request.
type damageReport struct {
	cause, waits string
	at           time.Time
}

// damageReportLife is longer than a damaged member waits between two requests.
const damageReportLife = 30 * time.Second

// damageOf returns the recent report of a member, if any, in both forms of peer.MemberHealth.
func (a *admission) damageOf(id string) (string, codes.Problem) {
	stored, _ := a.damaged.Load(id)
	report, exists := stored.(damageReport)
	if !exists || time.Since(report.at) >= damageReportLife {
		return "", codes.Problem{}
	}
	kind, name := codes.ProblemUnrepaired, a.c.name(id)
	if errors.Is(&integrity.Damage{Problem: report.cause}, integrity.ErrRollback) {
		kind = codes.ProblemRollback
	}
	return report.cause + "; " + report.waits, kind.At(name, name+" has not been repaired: "+report.cause, report.waits+"; see "+integrity.Runbook)
}
