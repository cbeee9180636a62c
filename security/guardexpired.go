package security

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
)

// A request can stay open after its access token has expired, and revoking that token must still close
// it. A revocation needs the token's record, so the leader does not purge those that a guard relies on.

const (
	// aboutToExpire allows for a leader whose clock is ahead.
	aboutToExpire = time.Minute
	// recentRecheck is longer than a guard without a lease waits between two rechecks.
	recentRecheck = 10 * time.Second
)

// noteRecheck remembers an access token of an open request, which may get no loan.
func (s *Service) noteRecheck(state *fsm.State, b *basis) {
	if t, exists := state.OAuthToken(b.Access); exists && t.Until < s.now().Add(aboutToExpire).UnixMilli() {
		s.rechecked.Store(t.ID, s.now())
	}
}

// listOpenTokens returns the ids of the expired access tokens that this node's guards rely on.
func (s *Service) listOpenTokens(context.Context, []byte) ([]byte, error) {
	var ids []string
	for id, at := range s.rechecked.Range {
		if s.now().Sub(at.(time.Time)) > recentRecheck {
			s.rechecked.Delete(id)
		} else {
			ids = append(ids, id.(string))
		}
	}
	soon := s.now().Add(aboutToExpire).UnixMilli()
	for t := range s.state.Current().OAuthTokens() {
		if t.Until < soon && s.lender.RestsOn(t.ID) {
			ids = append(ids, t.ID)
		}
	}
	return json.Marshal(ids)
}

// openTokens returns a test for the access tokens that must be kept. Its first call asks all nodes. One
// that does not answer has no guards, or is about to lose them.
func (s *Service) openTokens(ctx context.Context) func(id string) bool {
	gather := sync.OnceValue(func() map[string]bool {
		open := map[string]bool{}
		if !s.state.Current().HasRecords(fsm.ServiceKind) {
			return open
		}
		ask(ctx, s.peers, topicOpenTokens, nil, func(_ peer.Member, body []byte) error {
			var ids []string
			err := json.Unmarshal(body, &ids)
			for _, id := range ids {
				open[id] = true
			}
			return err
		})
		return open
	})
	return func(id string) bool { return gather()[id] }
}
