package security

import (
	"context"
	"log/slog"
	"time"

	"jeton/internal/fanout"
	"jeton/security/internal/issuerkeys"
	"jeton/security/trust"
)

// KeySource is what KeepKeys needs from the node.
type KeySource struct {
	// Fetch returns the issuer's key set as it was served.
	Fetch func(context.Context, trust.Issuer) ([]byte, error)
	Leads func() bool
	Log   *slog.Logger
}

// KeepKeys keeps the keys of issuers up to date until ctx ends. Every node runs it.
func (s *Service) KeepKeys(ctx context.Context, source KeySource) {
	s.keys.KeepKeys(ctx, issuerkeys.KeySource(source))
}

func (s *Service) askForKeys(ctx context.Context, body []byte) {
	ask[fanout.Raw](ctx, s.peers, topicFetchKeys, body)
}

// KeyMetrics describes the keys of an issuer that are fetched.
type KeyMetrics struct {
	Issuer  string
	Usable  int       // 0 once they are stale
	Fetched time.Time // the Unix epoch if they never were
	Failed  bool      // the last fetch
}

// FetchedKeys returns the node's metrics about issuers, from its own state.
func (s *Service) FetchedKeys() (list []KeyMetrics) {
	for i := range s.state.Current().Issuers() {
		if i.Pasted {
			continue
		}
		m := KeyMetrics{i.Name, len(i.Keys), time.UnixMilli(i.Confirmed), i.FetchError != ""}
		if issuerkeys.KeysAreStale(i, s.now()) {
			m.Usable = 0
		}
		list = append(list, m)
	}
	return list
}
