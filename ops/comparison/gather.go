package comparison

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"jeton/client/sleep"
	"jeton/cluster/peer"
)

const (
	// How long a comparison waits for one response, for a member that lags, and for one that takes its digests.
	askLimit, behindLimit, workLimit = 2 * time.Second, 10 * time.Second, 10 * time.Minute
	askAgainAfter                    = 100 * time.Millisecond
)

// member is a member's part in one comparison.
type member struct {
	peer.Member
	result  *result // nil unless it can be compared with this node's
	absence string  // why it has none
	skipped bool    // it has gone on to a later comparison
}

// gather returns all members with their results of the comparison at an index.
func (c *Comparer) gather(ctx context.Context, index uint64) (members []member) {
	results := map[string]*result{} // a member may stop once it has answered
	for began := time.Now(); ; {
		answers := peer.AskAll[answer](ctx, c.cfg.Ask, askLimit, Topic, strconv.AppendUint(nil, index, 10))
		waits := false
		members = make([]member, len(answers))
		for i, response := range answers {
			a := response.Value
			if a.Result != nil {
				results[response.ID] = a.Result
			}
			members[i] = c.memberOf(response, results[response.ID])
			waits = waits || a.Working && time.Since(began) < workLimit || a.Behind && time.Since(began) < behindLimit
		}
		if !waits || !sleep.For(ctx, askAgainAfter) {
			return members
		}
	}
}

func (c *Comparer) memberOf(response peer.Response[answer], r *result) member {
	m := member{Member: response.Member}
	switch {
	case r != nil && r.Level == c.cfg.State.Level():
		m.result = r
	case r != nil:
		m.absence = "it runs a release that encodes the state differently; finish the upgrade"
	case response.Err != nil:
		m.absence = "it does not answer"
	case response.Value.Behind:
		m.absence = "it has not caught up with the leader"
	case response.Value.Working:
		m.absence = "it has not finished in time"
	default:
		m.absence, m.skipped = "it has skipped this comparison", true
	}
	return m
}

// agreeing returns the members whose state is that of a result.
func agreeing(members []member, r *result) []member {
	return slices.DeleteFunc(slices.Clone(members), func(m member) bool { return m.result == nil || !maps.Equal(m.result.Digests, r.Digests) })
}

// outlier returns the largest group of members that agree with each other and not with a result, and the kinds of
// records in which they differ from it. It returns nil if there is no such group, or if more members agree with the
// result.
func outlier(members []member, r *result) (others []member, kinds []string) {
	for _, m := range members {
		if m.result != nil && !maps.Equal(m.result.Digests, r.Digests) {
			if group := agreeing(members, m.result); len(group) > len(others) {
				others = group
			}
		}
	}
	if len(others) == 0 || len(others) < len(agreeing(members, r)) {
		return nil, nil
	}
	theirs := others[0].result.Digests
	kinds = slices.AppendSeq(slices.Collect(maps.Keys(theirs)), maps.Keys(r.Digests))
	slices.Sort(kinds)
	return others, slices.DeleteFunc(slices.Compact(kinds), func(kind string) bool { return theirs[kind] == r.Digests[kind] })
}
