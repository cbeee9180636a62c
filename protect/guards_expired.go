package protect

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"jeton/auth"
	"jeton/auth/budget"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/clustersettings"
)

// A request can stay open after its access token has expired, and revoking that token must still close
// it. A revocation needs the token's record, so the leader does not purge those that a guard relies on.
// The guard decides how long that lasts, so such a token counts against its service, and not against its owner.

const (
	// aboutToExpire allows for a leader whose clock is ahead.
	aboutToExpire = time.Minute
	// byService is the body of a topicOpenTokens. Only nodes of 0.9.0 read it.
	byService = "by_service"
	// maxListed keeps a node's answer, in bytes, below what a peer accepts. The leader would otherwise ignore it.
	maxListed = 20 << 20
	// smallestToken is less than the bytes of any OAuth token.
	smallestToken = 500
)

// openTokens knows the expired access tokens that have open requests.
type openTokens struct {
	rechecks sync.Map // *rechecks, by the name of the services' budget

	polling sync.Mutex // guards the following fields
	newest  tokenPoll
	// Of the tokens that had ended by a time in Unix milliseconds, the two latest polls have found those in kept.
	judged int64
	kept   map[string]bool
}

// rechecks says when this node last confirmed open requests of one budget's services. They may have no loan.
type rechecks struct {
	mu sync.Mutex
	at map[hold]time.Time
}

// tokenPoll is what all nodes have reported to the leader.
type tokenPoll struct {
	began, ended time.Time
	holds        []hold
}

// guardGrace is how long a guard keeps a request open that no node confirms. The minimum leaves time to
// replace a node that hangs.
func guardGrace(state *fsm.State) time.Duration {
	return max(clustersettings.AuthOf(state).Lease, 2*time.Second)
}

// holdBound returns the bound that the leader applies.
func (s *Service) holdBound(state *fsm.State) holdLimit {
	budgets := s.core.Directory.Budgets(state)
	return holdLimit{State: state, BudgetOf: func(owner string) string { return budgets.Of(owner).Name }, Bytes: budget.HeldLimit(state)}
}

// localHoldBound is wider than holdBound, because a node also lists the tokens that are about to expire.
func (s *Service) localHoldBound(state *fsm.State) holdLimit {
	bound := s.holdBound(state)
	bound.Bytes *= 2
	return bound
}

// noteRecheck records that a service has an open request with the access token of that id, if there is one.
func (s *Service) noteRecheck(state *fsm.State, service, id string) {
	t, exists := state.OAuthToken(id)
	if !exists || t.Until > s.core.Now().Add(aboutToExpire).UnixMilli() {
		return
	}
	bound := s.localHoldBound(state)
	known, _ := s.openTokens.rechecks.LoadOrStore(bound.BudgetOf(service), new(rechecks))
	r := known.(*rechecks)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.at == nil {
		r.at = map[hold]time.Time{}
	}
	r.at[hold{Service: service, Token: t.ID}] = s.core.Now()
	if int64(len(r.at)) > 2*bound.Bytes/smallestToken { // many services can each hold the same tokens
		kept, _ := bound.Apply(r.recent(state, s.core.Now()))
		at := make(map[hold]time.Time, len(kept))
		for _, h := range kept {
			at[h] = r.at[h]
		}
		r.at = at
	}
}

// recent forgets the requests that must have ended, and returns the others. The caller holds r.mu.
func (r *rechecks) recent(state *fsm.State, now time.Time) []hold {
	oldest := now.Add(-2 * guardGrace(state))
	if maps.DeleteFunc(r.at, func(_ hold, at time.Time) bool { return at.Before(oldest) }); len(r.at) == 0 {
		r.at = nil // a map never shrinks
	}
	return slices.Collect(maps.Keys(r.at))
}

// listOpenTokens answers topicOpenTokens with the ids that this node's guards rely on.
func (s *Service) listOpenTokens(context.Context, []byte) ([]byte, error) {
	state, now := s.core.State.Current(), s.core.Now()
	var holds []hold
	for _, known := range s.openTokens.rechecks.Range {
		r := known.(*rechecks)
		r.mu.Lock()
		holds = append(holds, r.recent(state, now)...)
		r.mu.Unlock()
	}
	for t := range state.OAuthTokens() {
		if t.Until < now.Add(aboutToExpire).UnixMilli() {
			for _, service := range s.lender.ServicesOn(t.ID) {
				holds = append(holds, hold{Service: service, Token: t.ID})
			}
		}
	}
	holds, _ = s.localHoldBound(state).Apply(holds)
	ids, room := map[string][]string{}, maxListed
	for _, h := range holds {
		if ids[h.Service] == nil {
			room -= len(h.Service) + len(`"":[],`)
		}
		if room -= len(h.Token) + len(`"",`); room < 0 {
			break
		}
		ids[h.Service] = append(ids[h.Service], h.Token)
	}
	return json.Marshal(ids)
}

// MayBeOpen returns a test for the expired tokens that must be kept. One poll would miss a guard that is
// between two nodes. But within its grace, a guard rechecks each open request or closes it, so two polls
// that far apart find it.
func (s *Local) MayBeOpen(ctx context.Context, state *fsm.State) func(*fsm.OAuthToken) bool {
	polls := sync.OnceValues(func() (judged int64, kept map[string]bool) {
		o := &s.openTokens
		o.polling.Lock()
		defer o.polling.Unlock()
		if s.core.Now().Sub(o.newest.ended) > guardGrace(state) {
			older := o.newest
			o.newest, o.judged = s.pollOpenTokens(ctx), older.began.UnixMilli()
			o.kept = s.tokensToKeep(state, slices.Concat(older.holds, o.newest.holds), o.judged)
		}
		return o.judged, o.kept
	})
	hasServices := state.HasRecords(fsm.ServiceKind)
	return func(t *fsm.OAuthToken) bool {
		if !hasServices || t.Owner.Realm != auth.RealmServiceAccount.Name && t.Service == "" { // a person's token has a service
			return false
		}
		judged, kept := polls()
		return t.Until > judged || kept[t.ID]
	}
}

// tokensToKeep returns the ids of the tokens that had ended by a time, and that a service holds within its bound.
func (s *Service) tokensToKeep(state *fsm.State, holds []hold, ended int64) map[string]bool {
	keep := map[string]bool{}
	holds = slices.DeleteFunc(holds, func(h hold) bool {
		t, exists := state.OAuthToken(h.Token)
		return !exists || t.Until > ended
	})
	kept, excess := s.holdBound(state).Apply(holds)
	for _, h := range kept {
		keep[h.Token] = true
	}
	lost := map[string]int{}
	for _, h := range excess {
		if !keep[h.Token] {
			lost[h.Service]++
		}
	}
	for service, count := range lost {
		s.core.Logger.Warn("a service has open requests with too many expired access tokens, so its oldest ones end: "+
			"let its callers reuse their access tokens, or raise the cluster setting namespace.budget", "service", service, "tokens", count)
	}
	return keep
}

// pollOpenTokens ignores a node that does not answer, because its guards move to another one.
func (s *Service) pollOpenTokens(ctx context.Context) tokenPoll {
	poll := tokenPoll{began: s.core.Now()}
	for _, r := range auth.Ask[peer.RawResponse](ctx, s.core.Peers, topicOpenTokens, []byte(byService)).Successful() {
		var ids map[string][]string
		if json.Unmarshal(r.Value, &ids) != nil {
			continue
		}
		for service, tokens := range ids {
			for _, id := range tokens {
				poll.holds = append(poll.holds, hold{Service: service, Token: id})
			}
		}
	}
	poll.ended = s.core.Now()
	return poll
}
