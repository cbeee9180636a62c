package ops

import (
	"cmp"
	"slices"
	"strings"

	"jeton/cluster/peer"
	"jeton/cluster/slowness"
	"jeton/internal/codes"
)

// addSlowMembers adds the leader's findings about members that do not keep up. A node with a bad link sees faults in
// healthy members, so its finding takes the place of those diagnoses. self is the id of this node.
func (info *NodesInfo) addSlowMembers(o peer.Overview, self string) {
	ofLink := func(id string) codes.Problem {
		if p := o.Slow[id]; p.ImpairsLink() {
			return p
		}
		return codes.Problem{}
	}
	var ofLeader codes.Problem
	if i := slices.IndexFunc(info.Nodes, func(n Node) bool { return n.Leader }); i >= 0 {
		ofLeader = ofLink(info.Nodes[i].ID)
	}
	for i := range info.Nodes {
		n := &info.Nodes[i]
		own, health := o.Slow[n.ID], o.Members[n.ID]
		if own.Severity == codes.Critical { // the cluster is not green
			info.Problems, n.Problem = append(info.Problems, own), strings.TrimSuffix(own.String()+". "+n.Problem, ". ")
		} else {
			info.warn(own)
		}
		switch recent := health.Silence >= 0 && health.Silence < slowness.GoneAfter.Milliseconds(); {
		case !recent:
		case n.diagnosis.Is(codes.ProblemLeaderLink, codes.ProblemUnhealthy):
			n.diagnosis = cmp.Or(own, ofLeader, n.diagnosis)
			if n.State == StateCatchingUp && (n.diagnosis == ofLeader || own.Is(codes.ProblemDescriptorsLow)) {
				n.State = StateUnwell // its lag needs no finding of its own
			}
		case n.diagnosis.Is(codes.ProblemUnreachable):
			n.diagnosis = cmp.Or(ofLink(n.ID), ofLink(self), n.diagnosis)
		}
	}
}

// withoutSymptoms leaves out a member's problems that its finding explains better.
func withoutSymptoms(problems []codes.Problem, finding codes.Problem) []codes.Problem {
	return slices.DeleteFunc(problems, func(p codes.Problem) bool {
		return finding.Is(codes.ProblemDescriptorsLow) && p.Is(codes.ProblemUnverified)
	})
}
