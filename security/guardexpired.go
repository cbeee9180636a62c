package security

import (
	"context"
	"encoding/json"
	"maps"
	"sync"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/clustersettings"
)

// A request can stay open after its access token has expired, and revoking that token must still close
// it. A revocation needs the token's record, so the leader does not purge those that a guard relies on.

// aboutToExpire allows for a leader whose clock is ahead.
const aboutToExpire = time.Minute

// openTokens knows the expired access tokens that have open requests.
type openTokens struct {
	mu        sync.Mutex
	rechecked map[string]time.Time // at this node, by id; such a request may have no loan

	polling      sync.Mutex // guards the polls
	older, newer tokenPoll
}

// tokenPoll is what all nodes have reported to the leader.
type tokenPoll struct {
	began, ended time.Time
	open         map[string]bool
}

// guardGrace is how long a guard keeps a request open that no node confirms. The minimum leaves time to
// replace a node that hangs.
func guardGrace(state *fsm.State) time.Duration {
	return max(clustersettings.AuthOf(state).Lease, 2*time.Second)
}

func (o *openTokens) noteRecheck(state *fsm.State, id string, now time.Time) {
	if t, exists := state.OAuthToken(id); !exists || t.Until > now.Add(aboutToExpire).UnixMilli() {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.rechecked == nil {
		o.rechecked = map[string]time.Time{}
	}
	o.rechecked[id] = now
}

// listOpenTokens answers topicOpenTokens with the ids that this node's guards rely on.
func (s *Service) listOpenTokens(context.Context, []byte) ([]byte, error) {
	o, state, now := &s.openTokens, s.state.Current(), s.now()
	o.mu.Lock()
	maps.DeleteFunc(o.rechecked, func(_ string, at time.Time) bool { return now.Sub(at) > 2*guardGrace(state) })
	rechecked := maps.Clone(o.rechecked)
	o.mu.Unlock()
	var ids []string
	for t := range state.OAuthTokens() {
		if _, is := rechecked[t.ID]; is || t.Until < now.Add(aboutToExpire).UnixMilli() && s.lender.RestsOn(t.ID) {
			ids = append(ids, t.ID)
		}
	}
	return json.Marshal(ids)
}

// mayBeOpen returns a test for the expired tokens that must be kept. One poll would miss a guard that is
// between two nodes. But within its grace, a guard rechecks each open request or closes it, so two polls
// that far apart find it.
func (s *Service) mayBeOpen(ctx context.Context, state *fsm.State) func(*fsm.OAuthToken) bool {
	polls := sync.OnceValues(func() (older, newer tokenPoll) {
		o := &s.openTokens
		o.polling.Lock()
		defer o.polling.Unlock()
		if s.now().Sub(o.newer.ended) > guardGrace(state) {
			o.older, o.newer = o.newer, s.pollOpenTokens(ctx)
		}
		return o.older, o.newer
	})
	hasServices := state.HasRecords(fsm.ServiceKind)
	return func(t *fsm.OAuthToken) bool {
		if !hasServices || t.Owner.Realm != realmServiceAccount.Name {
			return false
		}
		older, newer := polls()
		return t.Until > older.began.UnixMilli() || older.open[t.ID] || newer.open[t.ID]
	}
}

// pollOpenTokens ignores a node that does not answer, because its guards move to another one.
func (s *Service) pollOpenTokens(ctx context.Context) tokenPoll {
	poll := tokenPoll{began: s.now(), open: map[string]bool{}}
	ask(ctx, s.peers, topicOpenTokens, nil, func(_ peer.Member, body []byte) error {
		var ids []string
		err := json.Unmarshal(body, &ids)
		for _, id := range ids {
			poll.open[id] = true
		}
		return err
	})
	poll.ended = s.now()
	return poll
}
