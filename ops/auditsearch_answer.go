package ops

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"jeton/auth/audit"
)

// This file, with auditsearch_*.go, searches the audit logs of all nodes: each node answers for its own log, and the
// node that asked merges the answers.

// The limits of a search.
const (
	defaultAuditLimit = 100
	maxAuditLimit     = 5000
	maxAuditFilter    = 1024            // bytes
	auditSearchTime   = 3 * time.Second // at each node
)

// checkAuditQuery returns what is wrong with a query.
func checkAuditQuery(q audit.Query) error {
	switch {
	case q.Limit < 1 || q.Limit > maxAuditLimit:
		return fmt.Errorf("the limit must be from 1 to %d; to see more events, search again until the time of the oldest one", maxAuditLimit)
	case max(len(q.Account), len(q.Token), len(q.Action), len(q.Service), len(q.RequestID)) > maxAuditFilter:
		return fmt.Errorf("an account, a token, an action, a service or a request id has at most %d bytes", maxAuditFilter)
	case !slices.Contains([]audit.Class{"", audit.Changes, audit.Refusals, audit.UnknownOutcomes}, q.Only):
		return errors.New("[only] must be one of [changes, refusals, unknown]")
	case !q.Until.IsZero() && q.Until.Before(q.Since):
		return errors.New("[since] is later than [until], so no event can match")
	}
	return nil
}

// auditResponse is a node's response to a search.
type auditResponse struct {
	Off        bool              `json:"off,omitempty"`
	Lines      []json.RawMessage `json:"lines"`
	More       bool              `json:"more,omitempty"`
	Unsearched time.Time         `json:"unsearched,omitzero"`
	Error      string            `json:"error,omitempty"`
	Gaps       []audit.Gap       `json:"gaps,omitempty"`
	// Summaries is always true. Only nodes of 0.9.0 read it.
	Summaries bool `json:"summaries,omitempty"`

	parsed []audit.Record // instead of Lines; see ownRecords
}

// auditLogSearcher is a node's audit log.
type auditLogSearcher interface {
	Search(ctx context.Context, q audit.Query) (audit.Found, error)
}

// A auditPreparer is a auditLogSearcher that first completes its log. It returns what the log still lacks.
type auditPreparer interface {
	Prepare(ctx context.Context, q audit.Query) []audit.Gap
}

// answerAuditSearch searches this node's log. searcher is nil if it has none. Unless own is nil, it receives the
// events, and the response has no lines.
func answerAuditSearch(ctx context.Context, searcher auditLogSearcher, body []byte, own *[]audit.Record) ([]byte, error) {
	var q audit.Query
	if json.Unmarshal(body, &q) != nil || checkAuditQuery(q) != nil {
		return nil, errors.New("malformed search of the audit log")
	}
	if searcher == nil {
		return json.Marshal(auditResponse{Off: true})
	}
	ctx, cancel := context.WithTimeout(ctx, auditSearchTime)
	defer cancel()
	var gaps []audit.Gap
	if p, ok := searcher.(auditPreparer); ok {
		gaps = p.Prepare(ctx, q)
	}
	found, err := searcher.Search(ctx, q)
	answer := auditResponse{More: found.More, Unsearched: found.Unsearched, Gaps: append(found.Gaps, gaps...), Summaries: true}
	if err != nil {
		answer.Error = err.Error()
	}
	if own != nil {
		*own, found.Records = found.Records, nil
	}
	for _, r := range found.Records {
		answer.Lines = append(answer.Lines, r.Line)
	}
	return json.Marshal(answer)
}
