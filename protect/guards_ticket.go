package protect

import (
	"crypto/hmac"
	"strconv"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/protect/lending"
)

// A guard's access log needs the cause of each refusal, which callers must not learn. But a guard's checks
// carry the caller's credential, not its own. So a guard that has logged in gets a ticket, which every node
// can verify, and which is valid for its service until the end of the next hour.

func ticketFor(state *fsm.State, service string, at time.Time) string {
	return auth.KeyedHash(state, "guard ticket", service+" "+strconv.FormatInt(at.Truncate(time.Hour).Unix(), 10))
}

// decisionFor returns nil unless the request has a valid ticket.
func (s *Service) decisionFor(r ServiceRequest, v *serviceVerdict) *lending.Decision {
	if r.GuardTicket == "" {
		return nil
	}
	isOf := func(at time.Time) bool {
		return hmac.Equal([]byte(r.GuardTicket), []byte(ticketFor(v.state, r.Service, at)))
	}
	if now := s.core.Now(); !isOf(now) && !isOf(now.Add(-time.Hour)) && !isOf(now.Add(time.Minute)) { // clocks differ
		return nil
	}
	c := auth.CauseFor("", v.caller)
	if v.refusal != nil {
		c = auth.CauseOf(v.refusal)
	}
	d := &lending.Decision{Rule: v.rule, Reason: c.Reason, Fingerprint: c.Fingerprint, Claimed: c.Claimed}
	d.Account, d.TokenName = c.CallerAt(r.Service)
	return d
}
