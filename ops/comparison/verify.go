package comparison

import (
	"context"
	"slices"

	"jeton/client/sleep"
	"jeton/cluster/peer"
	"jeton/fsm"
)

// Verdict is what a comparison has shown about one member.
type Verdict struct {
	peer.Member
	// Absence says why the member did not take part; "" if it did.
	Absence string
	// Differences are the kinds of records in which its state differs from that of at least as many other members.
	Differences []string
}

// attempts bounds the comparisons that one call of Compare begins. A member skips a comparison if a later one overtakes it.
const attempts = 4

// Compare compares the members' states now, and returns a verdict on each member. It confirms a difference by a
// second comparison. The verdicts have no digests.
func (c *Comparer) Compare(ctx context.Context) (verdicts []Verdict, err error) {
	var differed []Verdict
	for begun, index := 0, uint64(0); ; {
		// Use a later comparison if there is one. Otherwise concurrent calls would keep overtaking each other.
		if begun == 0 || c.latestIndex() == index {
			if begun++; begun > attempts {
				break
			}
			if err := c.cfg.Propose(ctx, new(fsm.CompareStates)); err != nil && differed == nil {
				return nil, err
			} else if err != nil {
				break // a node that has diverged may have stopped
			}
		}
		index = c.latestIndex()
		members := c.gather(ctx, index)
		verdicts = verdictsOf(members)
		differs := slices.ContainsFunc(verdicts, func(v Verdict) bool { return v.Differences != nil })
		switch {
		case slices.ContainsFunc(members, func(m member) bool { return m.skipped }):
			sleep.For(ctx, askAgainAfter) // this node may not have applied the later comparison yet
		case differs && differed == nil:
			differed = verdicts
		case !differs && hasLeft(differed, members):
			return differed, nil // a node that has diverged stops
		default:
			return verdicts, nil
		}
	}
	if differed != nil {
		return differed, nil
	}
	return verdicts, nil
}

// hasLeft reports whether a member whose state differed in an earlier comparison is missing from a later one.
func hasLeft(earlier []Verdict, later []member) bool {
	return slices.ContainsFunc(earlier, func(v Verdict) bool {
		return v.Differences != nil && !slices.ContainsFunc(later, func(m member) bool { return m.ID == v.ID && m.result != nil })
	})
}

func (c *Comparer) latestIndex() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest
}

func verdictsOf(members []member) []Verdict {
	verdicts := make([]Verdict, len(members))
	for i, m := range members {
		if verdicts[i] = (Verdict{Member: m.Member, Absence: m.absence}); m.result != nil {
			_, verdicts[i].Differences = outlier(members, m.result)
		}
	}
	return verdicts
}
