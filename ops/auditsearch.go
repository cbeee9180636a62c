package ops

import (
	"context"
	"encoding/json"
	"slices"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/cluster/peer"
	"jeton/model/account"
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
	Nodes   []AuditNode    // all members, and the removed nodes that may have had events, by name
	// Notes are sentences about where the history begins, and what only the access logs of guards have.
	Notes []string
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
	AuditUnreachable AuditStatus = "unreachable"
	AuditRemoved     AuditStatus = "removed"
)

const topicAudit = "audit"

// SearchAudit searches the audit logs of all nodes. A Limit of 0 means 100. It needs no leader.
func (s *Service) SearchAudit(ctx context.Context, who auth.Identity, q audit.Query) (AuditResult, error) {
	if err := s.core.Authorize(ctx, who, account.ActionGetAuditEvents); err != nil {
		return AuditResult{}, err
	}
	if q.Limit == 0 {
		q.Limit = defaultAuditLimit
	}
	if err := checkAuditQuery(q); err != nil {
		return AuditResult{}, &auth.ArgumentError{Reason: err.Error()}
	}
	body, err := json.Marshal(q)
	if err != nil {
		return AuditResult{}, err
	}
	var own []audit.Record
	responses := peer.AskAll[auditResponse](context.WithValue(ctx, ownRecords{s}, &own), s.peers.Ask, auditSearchTime+auth.AskTimeout, topicAudit, body)
	for i, r := range responses {
		if r.ID == s.core.Peers.Self().ID {
			responses[i].Value.parsed = own
		}
	}
	merged, nodes := mergeAuditResponses(s.state.Current(), q, responses)
	result := AuditResult{Records: merged.Records, More: merged.More, Nodes: nodes}
	if slices.ContainsFunc(result.Records, func(r audit.Record) bool { return r.Count() > 0 }) {
		result.Notes = append(result.Notes, "requests that guards admit by themselves are shown in summary; each single one is only in the guard's access log")
	}
	if q.RequestID != "" && len(result.Records) == 0 {
		result.Notes = append(result.Notes, "a request that got a 503, or that a guard decided or aborted by itself, is only in the access log of its guard or gateway")
	}
	if history := auditHistory(s.state.Current(), merged.Gaps); history != "" {
		result.Notes = append(result.Notes, history)
	}
	return result, nil
}

// Complete reports whether no node may lack events that the query selects.
func (r AuditResult) Complete() bool {
	return len(r.Nodes) > 0 && !slices.ContainsFunc(r.Nodes, func(n AuditNode) bool { return n.Status != AuditSearched })
}

// ownRecords is the context key of a *[]audit.Record that receives the events of the node that has begun a search.
// Encoding them as a response and parsing them again would take longer than the search. Peers.Ask calls the local
// handler with the caller's context, and returns only after that handler, so the pointer needs no lock.
type ownRecords struct{ s *Service }

// searchLocalAudit answers topicAudit.
func (s *Service) searchLocalAudit(ctx context.Context, body []byte) ([]byte, error) {
	own, _ := ctx.Value(ownRecords{s}).(*[]audit.Record)
	if s.auditLog == nil {
		return answerAuditSearch(ctx, nil, body, own)
	}
	return answerAuditSearch(ctx, guardedAudit{s.auditLog, s.guards}, body, own)
}

// guardedAudit searches a node's audit log after adding what its guards have admitted so far.
type guardedAudit struct {
	AuditSearcher
	guards Guards
}

// Prepare implements auditPreparer.
func (a guardedAudit) Prepare(ctx context.Context, q audit.Query) []audit.Gap {
	return a.guards.PrepareSearch(ctx, q)
}
