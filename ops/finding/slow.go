package finding

import (
	"slices"

	"jeton/internal/codes"
	"jeton/model/service"
)

// A slow node causes symptoms at healthy nodes and guards. Those symptoms become effects of the node's finding.

// findingOf returns the finding of the first problem that matches, or nil.
func (a *assessment) findingOf(matches func(codes.Problem) bool) *Finding {
	i := slices.IndexFunc(a.found, func(f Finding) bool { return matches(codes.Problem{Code: f.Code, Node: f.Node}) })
	if i < 0 {
		return nil
	}
	return &a.found[i]
}

func (a *assessment) slowNode(name string) *Finding {
	return a.findingOf(func(p codes.Problem) bool {
		return p.Node == name && (p.ImpairsLink() || p.Is(codes.ProblemDiskSlow, codes.ProblemMessagesLost))
	})
}

// whyMissing returns the finding that explains why a working node has not reported, or nil. The bad link may be that of
// the node that has asked.
func (a *assessment) whyMissing(node string) *Finding {
	if own := a.slowNode(node); own != nil {
		return own
	}
	return a.findingOf(codes.Problem.ImpairsLink)
}

// excusesGuard reports whether a guard lacks its lease at a slow node, and adds that to the node's finding.
func (a *assessment) excusesGuard(g service.Guard) bool {
	f := a.slowNode(g.Node)
	if f == nil && g.SuspendedUntil == 0 { // a node lends only from the lease that it gets from the leader
		f = a.findingOf(func(p codes.Problem) bool { return p.Is(codes.ProblemLeaderSlow) })
	}
	if f == nil || g.HasLease {
		return false
	}
	if effect := (Effect{"no_lease", "some guards at " + g.Node + " have no lease, and ask a node about every request"}); !slices.Contains(f.Effects, effect) {
		f.Effects = append(f.Effects, effect)
	}
	if i, listed := slices.BinarySearch(f.Services, g.Service); !listed {
		f.Services, f.state = slices.Insert(f.Services, i, g.Service), Degraded
	}
	return true
}
