package comparison

import (
	"slices"
	"strings"

	"jeton/internal/integrity"
)

// judge draws this node's conclusions from one comparison.
func (c *Comparer) judge(own result, members []member) {
	alone := !slices.ContainsFunc(members, func(m member) bool { return m.result != nil && m.ID != c.cfg.Self })
	overtaken := slices.ContainsFunc(members, func(m member) bool { return m.skipped })
	if alone && (overtaken || len(members) > 1 && c.Differences() != nil) {
		return // this comparison neither confirms nor clears a difference
	}
	others, kinds := outlier(members, &own)
	c.mu.Lock()
	c.differences, c.kinds = c.differences+1, kinds
	if others == nil {
		c.differences = 0
	}
	differences := c.differences
	c.mu.Unlock()
	switch {
	case differences < 2:
	case c.outvoted(own, others, members):
		c.cfg.Diverged(kinds)
	case differences == 2:
		c.cfg.Logger.Error("this node's state differs from that of other nodes, and it is not certain which is right; see "+integrity.Runbook, "kinds", strings.Join(kinds, ", "))
	}
	if err := c.history.record(own.Lineage, agreeing(members, &own), members); err != nil {
		c.cfg.Logger.Warn("cannot save the result of a comparison of the nodes' states", "error", err)
	}
}

// outvoted reports whether a majority of all voters is among the others, and has had this node's state earlier. A
// majority alone proves nothing, because a leader's snapshot copies its error to other nodes.
func (c *Comparer) outvoted(own result, others, members []member) bool {
	voters, witnesses := 0, 0
	for _, m := range members {
		if m.Voter {
			voters++
		}
	}
	for _, m := range others {
		if m.Voter && c.history.agreed(own.Lineage, m) {
			witnesses++
		}
	}
	return 2*witnesses > voters
}

func (c *Comparer) unconfirmed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.differences == 1
}

// Differences returns the kinds of records in which this node's state differs from the others', or nil. Of two
// groups that differ, the larger one returns nil.
func (c *Comparer) Differences() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.differences < 2 {
		return nil
	}
	return c.kinds
}
