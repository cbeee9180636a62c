package auth

import (
	"context"
	"time"

	"jeton/auth/jwt"
	"jeton/cluster/peer"
)

// KeepKeys keeps the keys of issuers up to date until ctx ends. Every node runs it.
func (s *Core) KeepKeys(ctx context.Context, source jwt.KeySource) {
	s.keys.KeepKeys(ctx, source)
}

func (s *Core) askForKeys(ctx context.Context, body []byte) {
	Ask[peer.RawResponse](ctx, s.Peers, topicFetchKeys, body)
}

// KeyMetrics describes the keys of an issuer that are fetched.
type KeyMetrics struct {
	Issuer  string
	Usable  int       // 0 once they are stale
	Fetched time.Time // the Unix epoch if they never were
	Failed  bool      // the last fetch
}

// FetchedKeys returns the node's metrics about issuers, from its own state.
func (s *Core) FetchedKeys() (list []KeyMetrics) {
	for i := range s.State.Current().Issuers() {
		if i.Pasted {
			continue
		}
		m := KeyMetrics{i.Name, len(i.Keys), time.UnixMilli(i.Confirmed), i.FetchError != ""}
		if jwt.KeysAreStale(i, s.now()) {
			m.Usable = 0
		}
		list = append(list, m)
	}
	return list
}

// FetchError says why an issuer's keys were not refreshed. Its previous keys may still be in use.
type FetchError struct{ Reason string }

func (e *FetchError) Error() string { return e.Reason }

// RefreshKeys has the leader fetch an issuer's keys. It acknowledges whatever the fetch returns, because an earlier
// fetch may have withdrawn a key. Errors include *FetchError.
func (s *Core) RefreshKeys(ctx context.Context, perm Permission, name string) error {
	failure := s.keys.Await(ctx, name)
	if err := perm.Confirm(ctx, Revocations{All: true}); err != nil || failure == nil {
		return err
	}
	return &FetchError{failure.Error()}
}

// FetchKeysSoon has the leader fetch an issuer's keys, and does not wait for that.
func (s *Core) FetchKeysSoon(name string) { s.keys.FetchNow(name) }
