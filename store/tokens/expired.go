package tokens

import (
	"context"
	"sync"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/lifetime"
	"jeton/model/remedy"
)

// stillSent returns a test for the tokens that have expired in use, or that callers send to any node that answers.
// It asks the nodes when it sees the first expired token.
func (s *Service) stillSent(ctx context.Context, state *fsm.State, now time.Time) func(*fsm.ServiceToken) bool {
	gather := sync.OnceValue(func() map[fsm.TokenKey]bool {
		sent := map[fsm.TokenKey]bool{}
		// A list is read while its response is written, which may be after ctx has ended.
		for _, r := range auth.Ask[[]fsm.TokenKey](context.WithoutCancel(ctx), s.core.Peers, auth.TopicExpiredTokens, nil) {
			for _, key := range r.Value {
				sent[key] = true
			}
		}
		return sent
	})
	return func(t *fsm.ServiceToken) bool {
		return ExpiredUnrenewed(state, t, now) || lifetime.HasExpired(t, now) && gather()[fsm.TokenKey{Account: t.Account, Name: t.Name}]
	}
}

// ExpiredUnrenewed reports whether a renewable token has expired although it was due, and in use on its last day.
// That shows in the state, so it outlasts both a holder that has given up and a restart of the nodes.
func ExpiredUnrenewed(state *fsm.State, t *fsm.ServiceToken, now time.Time) bool {
	if t.Renewal == nil || t.Enrollment().Awaited || !lifetime.HasExpired(t, now) {
		return false
	}
	a, exists := state.ServiceAccount(t.Account)
	works := exists && !a.Disabled || account.BuiltInNamed(t.Account) != nil
	return works && t.LastUsed >= max(lifetime.Due(t.Expires, state.NextLifetime(t)), t.Expires-auth.StillSentFor.Milliseconds())
}

// RenewedBy returns the command that repairs an expired token.
func RenewedBy(t *fsm.ServiceToken) string {
	if t.Enrollment() != (fsm.Enrollment{}) {
		return remedy.Reenroll(t.Account, t.Name).String()
	}
	return remedy.Repair(t.Account, t.Name, t.Renewal != nil).String()
}

// LastToExpire returns nil unless the account has no credentials but tokens that have all expired.
func LastToExpire(state *fsm.State, principal string, now time.Time) (last *fsm.ServiceToken) {
	for range state.Trusts(principal) {
		return nil
	}
	for t := range state.ServiceTokens(principal) {
		if !lifetime.HasExpired(&t, now) {
			return nil
		}
		if last == nil || t.Expires > last.Expires {
			last = &t
		}
	}
	return last
}
