package security

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"jeton/cluster/peer"
	"jeton/security/account"
	"jeton/security/audit"
)

// AuditSearcher is an Auditor whose events can be searched.
type AuditSearcher interface {
	// Search returns what it has found when ctx ends.
	Search(ctx context.Context, q audit.Query) (audit.Found, error)
}

// AuditResult has the events of all nodes that a query selects.
type AuditResult struct {
	Records []audit.Record // the newest first
	More    bool           // older events match too
	Nodes   []AuditNode    // all members, by name
}

// AuditNode says what a node has contributed to an AuditResult.
type AuditNode struct {
	Name   string      `json:"name"`
	Status AuditStatus `json:"status"`
	// Problem is a sentence about the events that are missing; "" if none are.
	Problem string `json:"problem,omitempty"`
	// CompleteSince is from when the node has all the events that it records and the query asks
	// for, in Unix milliseconds; 0 if that is unknown.
	CompleteSince int64 `json:"complete_since,omitempty"`
}

// AuditStatus is the outcome of a search at one node.
type AuditStatus string

// The outcomes. Only with the first two does the result have events of the node.
const (
	AuditSearched    AuditStatus = "searched"
	AuditPartial     AuditStatus = "partial"
	AuditOff         AuditStatus = "off"
	AuditOlder       AuditStatus = "older_release"
	AuditUnreachable AuditStatus = "unreachable"
)

const topicAudit = "audit"

// The limits of a search.
const (
	defaultAuditLimit = 100
	maxAuditLimit     = 5000
	maxAuditFilter    = 1024            // bytes
	auditSearchTime   = 3 * time.Second // at each node
)

// auditAnswer is a node's response to topicAudit.
type auditAnswer struct {
	Off        bool              `json:"off,omitempty"`
	Lines      []json.RawMessage `json:"lines"`
	More       bool              `json:"more,omitempty"`
	Unsearched time.Time         `json:"unsearched,omitzero"`
	Error      string            `json:"error,omitempty"`
	Gaps       []audit.Gap       `json:"gaps,omitempty"` // an older release sends none
}

// SearchAudit searches the audit logs of all nodes. A Limit of 0 means 100. It needs no leader.
func (s *Service) SearchAudit(ctx context.Context, who Identity, q audit.Query) (AuditResult, error) {
	if err := s.Authorize(ctx, who, account.ActionGetAuditEvents); err != nil {
		return AuditResult{}, err
	}
	if q.Limit == 0 {
		q.Limit = defaultAuditLimit
	}
	if err := checkAuditQuery(q); err != nil {
		return AuditResult{}, err
	}
	body, err := json.Marshal(q)
	if err != nil {
		return AuditResult{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, auditSearchTime+AskTimeout)
	defer cancel()
	var result AuditResult
	var all []audit.Found
	for _, a := range s.peers.Ask(ctx, topicAudit, body) {
		found, node := readAuditAnswer(a)
		all, result.Nodes = append(all, found), append(result.Nodes, node)
	}
	merged := audit.Merge(q.Limit, all...)
	result.Records, result.More = merged.Records, merged.More
	if n := len(merged.Records); merged.More && n > 0 {
		q.Since = merged.Records[n-1].Time // the result claims nothing about earlier events
	}
	// Before a node existed, it can have missed only what a node that is gone has received.
	state := s.state.Current()
	replaced := len(state.RemovedMembers()) > 0 || state.Cluster() != nil && len(state.Cluster().Lineage) > 0
	for i, found := range all {
		result.Nodes[i].noteGaps(found.Gaps, q.Since, replaced)
	}
	slices.SortFunc(result.Nodes, func(a, b AuditNode) int { return strings.Compare(a.Name, b.Name) })
	return result, nil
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
			// Rounded up, so that a search from that time on is complete.
			reason = " before " + g.Before.Add(time.Second).UTC().Format(time.RFC3339) + reason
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

// Complete reports whether no node may lack events that the query selects.
func (r AuditResult) Complete() bool {
	return len(r.Nodes) > 0 && !slices.ContainsFunc(r.Nodes, func(n AuditNode) bool { return n.Status != AuditSearched })
}

func checkAuditQuery(q audit.Query) error {
	switch {
	case q.Limit < 1 || q.Limit > maxAuditLimit:
		return &ArgumentError{fmt.Sprintf("the limit must be from 1 to %d; to see more events, search again until the time of the oldest one", maxAuditLimit)}
	case max(len(q.Account), len(q.Token), len(q.Action)) > maxAuditFilter:
		return &ArgumentError{fmt.Sprintf("an account, a token or an action has at most %d bytes", maxAuditFilter)}
	case !slices.Contains([]audit.Class{"", audit.Changes, audit.Refusals, audit.UnknownOutcomes}, q.Only):
		return &ArgumentError{"[only] must be one of [changes, refusals, unknown]"}
	case !q.Until.IsZero() && q.Until.Before(q.Since):
		return &ArgumentError{"[since] is later than [until], so no event can match"}
	}
	return nil
}

func readAuditAnswer(a peer.Answer) (audit.Found, AuditNode) {
	is := func(status AuditStatus, problem string) AuditNode {
		return AuditNode{Name: a.Name, Status: status, Problem: a.Name + " " + problem}
	}
	var answer auditAnswer
	err := a.Err
	if err == nil {
		err = json.Unmarshal(a.Body, &answer)
	}
	switch refusal, refused := errors.AsType[*peer.Refusal](err); {
	case refused && strings.HasPrefix(refusal.Reason, "unknown topic"):
		return audit.Found{}, is(AuditOlder, "runs an older release, whose audit log cannot be searched from here: upgrade it, or read its files")
	case err != nil:
		cause := strings.TrimPrefix(err.Error(), peer.ErrUnreached.Error()+": ")
		return audit.Found{}, is(AuditUnreachable, "did not answer, so its events are missing: "+cause)
	case answer.Off:
		return audit.Found{}, is(AuditOff, "has no audit log: start it with xpack.security.audit.enabled=true")
	}
	found := audit.Found{More: answer.More, Gaps: answer.Gaps}
	for _, line := range answer.Lines {
		if r, ok := audit.ParseRecord(line); ok {
			r.Node = a.Name // a node cannot speak for another
			found.Records = append(found.Records, r)
		}
	}
	switch {
	case answer.Error != "":
		return found, is(AuditPartial, "could not search everything: "+answer.Error)
	case !answer.Unsearched.IsZero():
		return found, is(AuditPartial, "ran out of time: to see its older events, search until "+answer.Unsearched.UTC().Format(time.RFC3339Nano))
	case len(answer.Gaps) == 0:
		return found, is(AuditPartial, "runs an older release, which does not say from when its audit log is complete")
	}
	return found, AuditNode{Name: a.Name, Status: AuditSearched}
}

// searchLocalAudit answers topicAudit.
func (s *Service) searchLocalAudit(ctx context.Context, body []byte) ([]byte, error) {
	var q audit.Query
	if json.Unmarshal(body, &q) != nil || checkAuditQuery(q) != nil {
		return nil, errors.New("malformed search of the audit log")
	}
	searcher, ok := s.audit.auditor.(AuditSearcher)
	if !ok {
		return json.Marshal(auditAnswer{Off: true})
	}
	ctx, cancel := context.WithTimeout(ctx, auditSearchTime)
	defer cancel()
	found, err := searcher.Search(ctx, q)
	answer := auditAnswer{More: found.More, Unsearched: found.Unsearched, Gaps: found.Gaps}
	if err != nil {
		answer.Error = err.Error()
	}
	for _, r := range found.Records {
		answer.Lines = append(answer.Lines, r.Line)
	}
	return json.Marshal(answer)
}
