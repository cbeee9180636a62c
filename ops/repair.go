package ops

import (
	"context"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/integrity"
	"jeton/model/clustersettings"
)

// repairsApart is how long a repaired node must stay intact. A disk that fails again sooner needs replacing.
const repairsApart = 24 * time.Hour

// AuthenticateRepair reports why a request for a repair is refused for good, and changes nothing. The first request
// must prove the damaged member's key. Once the repair is recorded, only the new key counts, so a node that was
// removed cannot return in this way.
func (s *Local) AuthenticateRepair(req peer.RepairRequest) error {
	state := s.state.Current()
	if repair, recorded := state.Repair(req.Node.ID); recorded {
		if m, ok := state.Member(req.Node.ID); ok && m.Key == req.Node.Key && repair.Replaces == req.Replaces {
			return checkMember(req.Node)
		}
		return idTaken()
	}
	if damaged, ok := state.Member(req.Replaces); !ok || !req.ProvenBy(damaged.Key) {
		return &NodeError{NodeDenied, "this node is not a member of the cluster, or was removed; start it with an empty path.data to join again"}
	}
	return checkMember(req.Node)
}

// RecordRepair replaces the damaged member of a request that AuthenticateRepair has accepted. The leader calls it,
// for its term. A *peer.NotYet says why the cluster does not repair this member.
func (s *Local) RecordRepair(ctx context.Context, term uint64, req peer.RepairRequest) error {
	state := s.state.Current()
	if !clustersettings.AutopilotOf(state).Repair {
		return &peer.NotYet{Reason: "autopilot.repair is false, so set it to true, or replace the node"}
	}
	if last, ok := state.Repair(req.Replaces); ok && s.followsTooSoon(req, last) {
		return &peer.NotYet{Reason: "it was already repaired less than a day earlier, so replace its disk and then the node"}
	}
	c := &fsm.RepairMember{Member: fsm.Member(req.Node), Replaces: req.Replaces, At: s.now().UnixMilli(), Cause: req.Cause}
	code, _, err := s.asNode.ProposeIn(ctx, term, c)
	if err != nil || code == fsm.OK {
		return err
	}
	if code == fsm.Exists && s.AuthenticateRepair(req) == nil && s.state.Current().Removed(req.Replaces) {
		return nil // an earlier attempt was applied
	}
	return &NodeError{NodeConflict, "the cluster cannot repair this node; start it with an empty path.data to join again"}
}

// followsTooSoon reports whether new damage shows that the last repair has not helped.
func (s *Service) followsTooSoon(req peer.RepairRequest, last *fsm.Repair) bool {
	intactFor := min(req.Found.UnixMilli(), s.now().UnixMilli()) - last.At
	return intactFor < repairsApart.Milliseconds() && !integrity.MayBeLateCopy(last.Cause, req.Cause)
}
