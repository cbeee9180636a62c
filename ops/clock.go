package ops

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/cluster/peer"
	"jeton/model/account"
)

const topicConfirmTime = "confirm-time"

// confirmTimeout bounds the wait for a member that hangs.
const confirmTimeout = 3 * time.Second

// TimeConfirmation is the result of ConfirmTime.
type TimeConfirmation struct {
	Accepted []string          // the sorted names of the members that have no hold now
	Failed   map[string]string // the reason of each other member, by name
}

// ConfirmTime ends the members' hold after a clock jump or downtime, if their time matches now.
func (s *Service) ConfirmTime(ctx context.Context, who auth.Identity, now time.Time) (TimeConfirmation, error) {
	if err := s.core.Authorize(ctx, who, account.ActionConfirmTime); err != nil {
		return TimeConfirmation{}, err
	}
	request, err := json.Marshal(now)
	if err != nil || now.IsZero() {
		return TimeConfirmation{}, &NodeError{NodeInvalid, "[now] must be the current time, in the form [2027-06-01T13:00:00Z]"}
	}
	c := TimeConfirmation{Accepted: []string{}, Failed: map[string]string{}}
	responses := peer.AskAll[string](ctx, s.peers.Ask, confirmTimeout, topicConfirmTime, request)
	for _, r := range responses {
		switch {
		case r.Err != nil:
			c.Failed[r.Name] = "it did not respond; it ends its hold once it reaches a voter that has accepted"
		case r.Value != "":
			c.Failed[r.Name] = r.Value
		default:
			c.Accepted = append(c.Accepted, r.Name)
		}
	}
	slices.Sort(c.Accepted)
	change := audit.Change{Name: "confirm_time", Path: []string{"change", "clock"}, Outcome: audit.Success, Fields: []audit.Field{{Name: "time", Value: now.UTC().Format(time.RFC3339)}}}
	if len(c.Accepted) == 0 {
		if responses.Missing() == nil {
			return c, nil
		}
		change.Outcome = audit.Unknown // a member may have accepted without responding
	}
	s.core.AuditChange(ctx, change, who)
	return c, nil
}
