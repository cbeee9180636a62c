package admin

import (
	"cmp"
	"slices"
	"strings"

	"jeton/cluster/peer"
	"jeton/internal/problem"
	"jeton/internal/slowness"
)

// addSlowMembers adds the leader's findings about members that do not keep up. A node with a bad link sees faults in
// healthy members, so its finding takes the place of those diagnoses. self is the id of this node.
func (info *NodesInfo) addSlowMembers(o peer.Overview, self string) {
	ofLink := func(id string) problem.Problem {
		if p := o.Slow[id]; p.ImpairsLink() {
			return p
		}
		return problem.Problem{}
	}
	var ofLeader problem.Problem
	if i := slices.IndexFunc(info.Nodes, func(n Node) bool { return n.Leader }); i >= 0 {
		ofLeader = ofLink(info.Nodes[i].ID)
	}
	for i := range info.Nodes {
		n := &info.Nodes[i]
		own, health := o.Slow[n.ID], o.Members[n.ID]
		if own.Severity == problem.Critical { // the cluster is not green
			info.Problems, n.Problem = append(info.Problems, own), strings.TrimSuffix(own.String()+". "+n.Problem, ". ")
		} else {
			info.warn(own)
		}
		switch recent := health.Silence >= 0 && health.Silence < slowness.GoneAfter.Milliseconds(); {
		case !recent:
		case n.diagnosis.Is(problem.LeaderLink, problem.Unhealthy):
			n.diagnosis = cmp.Or(own, ofLeader, n.diagnosis)
			if n.State == StateCatchingUp && (n.diagnosis == ofLeader || own.Is(problem.DescriptorsLow)) {
				n.State = StateUnwell // its lag needs no finding of its own
			}
		case n.diagnosis.Is(problem.Unreachable):
			n.diagnosis = cmp.Or(ofLink(n.ID), ofLink(self), n.diagnosis)
		}
	}
}

// withoutSymptoms leaves out a member's problems that its finding explains better.
func withoutSymptoms(problems []problem.Problem, finding problem.Problem) []problem.Problem {
	return slices.DeleteFunc(problems, func(p problem.Problem) bool { return finding.Is(problem.DescriptorsLow) && p.Is(problem.Unverified) })
}
