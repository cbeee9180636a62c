// Package auditsearch searches the audit logs of all nodes: each node answers for its own log, and the
// node that asked merges the answers.
package auditsearch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"jeton/auth/audit"
)

// The limits of a search.
const (
	DefaultLimit   = 100
	maxAuditLimit  = 5000
	maxAuditFilter = 1024            // bytes
	SearchTime     = 3 * time.Second // at each node
)

// CheckQuery returns what is wrong with a query.
func CheckQuery(q audit.Query) error {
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

// Response is a node's response to a search.
type Response struct {
	Off        bool              `json:"off,omitempty"`
	Lines      []json.RawMessage `json:"lines"`
	More       bool              `json:"more,omitempty"`
	Unsearched time.Time         `json:"unsearched,omitzero"`
	Error      string            `json:"error,omitempty"`
	Gaps       []audit.Gap       `json:"gaps,omitempty"`
	// Summaries is always true. Only nodes of 0.9.0 read it.
	Summaries bool `json:"summaries,omitempty"`
}

// Searcher is a node's audit log.
type Searcher interface {
	Search(ctx context.Context, q audit.Query) (audit.Found, error)
}

// A Preparer is a Searcher that first completes its log. It returns what the log still lacks.
type Preparer interface {
	Prepare(ctx context.Context, q audit.Query) []audit.Gap
}

// Answer searches this node's log. searcher is nil if it has none.
func Answer(ctx context.Context, searcher Searcher, body []byte) ([]byte, error) {
	var q audit.Query
	if json.Unmarshal(body, &q) != nil || CheckQuery(q) != nil {
		return nil, errors.New("malformed search of the audit log")
	}
	if searcher == nil {
		return json.Marshal(Response{Off: true})
	}
	ctx, cancel := context.WithTimeout(ctx, SearchTime)
	defer cancel()
	var gaps []audit.Gap
	if p, ok := searcher.(Preparer); ok {
		gaps = p.Prepare(ctx, q)
	}
	found, err := searcher.Search(ctx, q)
	answer := Response{More: found.More, Unsearched: found.Unsearched, Gaps: append(found.Gaps, gaps...), Summaries: true}
	if err != nil {
		answer.Error = err.Error()
	}
	for _, r := range found.Records {
		answer.Lines = append(answer.Lines, r.Line)
	}
	return json.Marshal(answer)
}
