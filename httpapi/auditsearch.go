package httpapi

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	"jeton/auth/audit"
	"jeton/internal/text/timevalue"
)

var auditParams = params{
	"account": anything, "token_name": anything, "action": anything, "service": anything, "request_id": anything,
	"only":  oneOf(string(audit.Changes), string(audit.Refusals), string(audit.UnknownOutcomes)),
	"since": moment, "until": moment, "limit": positive,
}

func moment(name, value string) error {
	_, err := parseMoment(name, value)
	return err
}

// parseMoment reads a time of RFC 3339, or how long ago it was.
func parseMoment(name, value string) (time.Time, error) {
	switch ago, err := parseTime(name, value); {
	case timevalue.HasCapitalM(value):
		return time.Time{}, err
	case err == nil && ago >= 0:
		return time.Now().Add(-ago), nil
	}
	t, err := time.Parse(time.RFC3339, value)
	if err != nil {
		return t, illegalArgument("[%s] must be a time such as 2026-05-04T13:00:00Z, or an age such as 2h, but is [%s]", name, value)
	}
	return t, nil
}

func positive(name, value string) error {
	if n, err := strconv.Atoi(value); err != nil || n < 1 {
		return illegalArgument("[%s] must be a whole number above 0, but is [%s]", name, value)
	}
	return nil
}

type auditEvent struct {
	Time     int64           `json:"time"` // Unix milliseconds
	Node     string          `json:"node"`
	Action   string          `json:"action"`
	Outcome  audit.Outcome   `json:"outcome"`
	User     string          `json:"user,omitempty"`
	Address  string          `json:"address,omitempty"`
	Claimed  string          `json:"claimed_address,omitempty"`
	Sentence string          `json:"sentence"`
	Event    json.RawMessage `json:"event"`

	RequestID   string `json:"request_id,omitempty"`
	Service     string `json:"service,omitempty"`
	Rule        string `json:"rule,omitempty"`
	Reason      string `json:"reason,omitempty"`
	TokenName   string `json:"token_name,omitempty"`
	Fingerprint string `json:"fingerprint,omitempty"`
	NameClaimed bool   `json:"name_claimed,omitempty"`
	Count       int64  `json:"count,omitempty"`

	GuardAddresses *audit.GuardAddresses `json:"guard_addresses,omitempty"`
}

// searchAudit returns the events of all nodes, the newest first.
func (s *server) searchAudit(ctx context.Context, r *request) (answer, error) {
	q := audit.Query{Account: r.params["account"], Token: r.params["token_name"], Action: r.params["action"], Only: audit.Class(r.choice("only"))}
	q.Service, q.RequestID = r.params["service"], r.params["request_id"]
	// checkParams has accepted the values, so an error means that a parameter is absent.
	q.Limit, _ = strconv.Atoi(r.params["limit"])
	q.Since, _ = parseMoment("since", r.params["since"])
	q.Until, _ = parseMoment("until", r.params["until"])
	result, err := s.ops.SearchAudit(ctx, r.who, q)
	events := make([]auditEvent, len(result.Records))
	for i, e := range result.Records {
		d := e.Decision()
		events[i] = auditEvent{
			e.Time.UnixMilli(), e.Node, e.Action, e.Outcome, e.User, e.Address, e.ClaimedAddress(), e.Sentence(), e.Line,
			d.RequestID, d.Service, d.Rule, d.Reason, d.TokenName, d.Fingerprint, d.Claimed, e.Count(), e.GuardAddresses(),
		}
	}
	body := object{{"nodes", result.Nodes}, {"complete", result.Complete()}, {"more", result.More}, {"events", events}}
	if result.Notes != nil {
		body = append(body, member{"notes", result.Notes})
	}
	return ok(body), err
}
