package ops

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"jeton/auth/audit"
	"jeton/cluster/peer"
	"jeton/fsm"
)

// mergeAuditResponses returns the events in the answers to a query, and the nodes in the order of their names.
func mergeAuditResponses(state *fsm.State, q audit.Query, answers peer.Responses[auditResponse]) (merged audit.Found, nodes []AuditNode) {
	var all []audit.Found
	for _, a := range answers {
		found, node := readAuditAnswer(a, q, state.HasRecords(fsm.ServiceKind))
		all, nodes = append(all, found), append(nodes, node)
	}
	merged = audit.Merge(q.Limit, all...)
	if n := len(merged.Records); merged.More && n > 0 {
		q.Since = merged.Records[n-1].Time // the result claims nothing about earlier events
	}
	// Before a node existed, it can have missed only what a node that is gone has received.
	replaced := hadUndatedNodes(state) || len(state.Lineage()) > 0
	for i, found := range all {
		nodes[i].noteGaps(found.Gaps, q.Since, replaced)
		if nodes[i].Status == AuditPartial && nodes[i].Problem == "" {
			nodes[i].Problem = auditHistory(state, merged.Gaps)
		}
	}
	nodes = append(nodes, removedNodes(state, q)...)
	slices.SortStableFunc(nodes, func(a, b AuditNode) int { return strings.Compare(a.Name, b.Name) })
	return merged, nodes
}

// tenureMargin allows for different clocks, and for the requests that a node answers until it learns of its removal.
const tenureMargin = time.Minute

// removedNodes returns the removed nodes that were members in the query's period.
func removedNodes(state *fsm.State, q audit.Query) (nodes []AuditNode) {
	for t := range state.EndedTenures() {
		gap := audit.Gap{Before: time.UnixMilli(t.Until).Add(tenureMargin)}
		if t.From != 0 {
			gap.After = time.UnixMilli(t.From).Add(-tenureMargin)
		}
		if gap.Before.After(q.Since) && (q.Until.IsZero() || !q.Until.Before(gap.After)) {
			problem := t.Name + " was removed, so its events" + periodOf(gap) + " are only in its own files"
			nodes = append(nodes, AuditNode{Name: t.Name, Status: AuditRemoved, Problem: problem, CompleteSince: gap.Before.UnixMilli()})
		}
	}
	return nodes
}

// hadUndatedNodes reports whether members are gone that removedNodes does not know.
func hadUndatedNodes(state *fsm.State) bool {
	return len(state.RemovedMembers()) > len(slices.Collect(state.EndedTenures()))
}

// auditHistory returns a sentence on where the searched history begins, or "" if nothing is known.
func auditHistory(state *fsm.State, gaps []audit.Gap) string {
	var started, deleted time.Time // the first start of a log, and the end of the last deleted file
	for _, g := range gaps {
		switch {
		case g.Cause == audit.RolledAway && g.Before.After(deleted):
			deleted = g.Before
		case (g.Cause == audit.NewNode || g.Cause == audit.NotOn) && (started.IsZero() || g.Before.Before(started)):
			started = g.Before
		}
	}
	var facts []string
	if begins := cmp.Or(deleted, started); !begins.IsZero() {
		facts = append(facts, "begins at "+begins.Add(time.Second).UTC().Format(time.RFC3339)) // rounded up, as in periodOf
	}
	if len(state.Lineage()) > 0 {
		facts = append(facts, "lacks what other nodes recorded before this cluster was restored or recovered")
	}
	if hadUndatedNodes(state) {
		facts = append(facts, "lacks what removed or replaced nodes recorded in their own files")
	}
	if facts == nil {
		return ""
	}
	return "the continuous history in the searched logs " + strings.Join(facts, ", and ")
}

// noteGaps makes the node's result partial if it may lack events after since.
func (n *AuditNode) noteGaps(gaps []audit.Gap, since time.Time, replaced bool) {
	var reasons []string
	events := map[string][]string{} // by reason
	for _, g := range gaps {
		reason := ", because " + string(g.Cause)
		if g.Cause != audit.Excluded {
			n.CompleteSince = max(n.CompleteSince, g.Before.UnixMilli())
			if !g.Before.After(since) || g.Cause == audit.NewNode && !replaced {
				continue
			}
			if g.Cause == audit.NewNode { // History explains this once for all nodes
				n.Status = AuditPartial
				continue
			}
			reason = periodOf(g) + reason
		}
		if events[reason] == nil {
			reasons = append(reasons, reason)
		}
		events[reason] = append(events[reason], g.Events)
	}
	var problems []string
	if n.Problem != "" {
		problems = append(problems, n.Problem)
	}
	for _, reason := range reasons {
		n.Status = AuditPartial
		problems = append(problems, n.Name+" may lack "+strings.Join(events[reason], ", ")+reason)
	}
	n.Problem = strings.Join(problems, "; ")
}

// periodOf returns the times of a gap, as a part of a sentence.
func periodOf(g audit.Gap) string {
	end := g.Before.Add(time.Second).UTC().Format(time.RFC3339) // rounded up, so that a search from that time on is complete
	if g.After.IsZero() {
		return " before " + end
	}
	return " between " + g.After.UTC().Format(time.RFC3339) + " and " + end
}

// readAuditAnswer ignores what a node says about guards unless the cluster has services.
func readAuditAnswer(a peer.Response[auditResponse], q audit.Query, hasServices bool) (audit.Found, AuditNode) {
	is := func(status AuditStatus, problem string) AuditNode {
		return AuditNode{Name: a.Name, Status: status, Problem: a.Name + " " + problem}
	}
	answer, err := a.Value, a.Err
	switch {
	case err != nil:
		cause := strings.TrimPrefix(err.Error(), peer.ErrUnreached.Error()+": ")
		return audit.Found{}, is(AuditUnreachable, "did not answer, so its events are missing: "+cause)
	case answer.Off:
		return audit.Found{}, is(AuditOff, "has no audit log: start it with xpack.security.audit.enabled=true")
	}
	found := audit.Found{Records: slices.Grow(answer.parsed, len(answer.Lines)), More: answer.More, Gaps: answer.Gaps}
	if !hasServices {
		found.Gaps = slices.DeleteFunc(slices.Clone(found.Gaps), func(g audit.Gap) bool { return g.Cause == audit.NoSummaries })
	}
	for _, line := range answer.Lines {
		if r, ok := audit.ParseRecord(line); ok {
			found.Records = append(found.Records, r)
		}
	}
	for i, r := range found.Records {
		r.Node = a.Name // a node cannot speak for another
		found.Records[i] = r.For(q)
	}
	switch {
	case answer.Error != "":
		return found, is(AuditPartial, "could not search everything: "+answer.Error)
	case !answer.Unsearched.IsZero():
		return found, is(AuditPartial, "ran out of time: to see its older events, search until "+answer.Unsearched.UTC().Format(time.RFC3339Nano))
	}
	return found, AuditNode{Name: a.Name, Status: AuditSearched}
}
