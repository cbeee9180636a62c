package security

import (
	"cmp"
	"context"
	"time"

	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/trust"
	"jeton/store/query"
)

// clusterName returns oauth.issuer, or what the first trust will set it to.
func (s *trustsService) clusterName(state *fsm.State) string {
	return cmp.Or(state.TokenSettings().Issuer, s.defaultIssuer)
}

// TrustFilter selects trusts; the zero value selects all.
type TrustFilter struct {
	Account string // NAMESPACE/SERVICE
	Name    string
	Issuer  string
	// UnusedFor, at least 1 h, selects those that were neither used nor created within that time.
	UnusedFor time.Duration
	// Exposed selects those that admit workloads which others control.
	Exposed bool
}

// Trusts lists the trusts that the caller may see, sorted by account and name. An unknown account
// has none.
func (s *trustsService) Trusts(ctx context.Context, who Identity, f TrustFilter) ([]trust.Info, error) {
	c := claim{action: account.ActionGetTrusts}
	if f.Account != "" {
		c.accounts = []string{f.Account}
	}
	perm, err := s.core.authorizeClaim(ctx, who, c)
	if err != nil {
		return nil, err
	}
	if err := s.core.CheckTLS(featureIssuers); err != nil {
		return nil, err
	}
	state, unused, err := s.core.unusedIn(ctx, f.UnusedFor)
	if err != nil {
		return nil, err
	}
	return query.Trusts(state, f.Account, func(t *fsm.Trust) bool {
		return (f.Name == "" || t.Name == f.Name) && (f.Issuer == "" || t.Issuer == f.Issuer) && unused(query.TrustTouched(t)) && perm.Visible().has(t.Account) &&
			(!f.Exposed || len(stored.TrustSettings(t).Exposures(issuerOf(state, t.Issuer))) > 0)
	}), nil
}
