package comparison

import (
	"context"
	"slices"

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

// attempts bounds the comparisons for one call of Compare. A member skips a comparison if a later one overtakes it.
const attempts = 4

// Compare compares the members' states now, and returns a verdict on each member. It confirms a difference by a
// second comparison. The verdicts have no digests.
func (c *Comparer) Compare(ctx context.Context) (verdicts []Verdict, err error) {
	var differed []Verdict
	for range attempts {
		if err := c.cfg.Propose(ctx, new(fsm.CompareStates)); err != nil && differed == nil {
			return nil, err
		} else if err != nil {
			break // a node that has diverged may have stopped
		}
		c.mu.Lock()
		index := c.latest
		c.mu.Unlock()
		members := c.gather(ctx, index)
		verdicts = verdictsOf(members)
		differs := slices.ContainsFunc(verdicts, func(v Verdict) bool { return v.Differences != nil })
		switch {
		case slices.ContainsFunc(members, func(m member) bool { return m.skipped }):
		case differs && differed == nil:
			differed = verdicts
		case !differs && differed != nil && slices.ContainsFunc(verdicts, func(v Verdict) bool { return v.Absence != "" }):
			return differed, nil // likewise
		default:
			return verdicts, nil
		}
	}
	if differed != nil {
		return differed, nil
	}
	return verdicts, nil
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
