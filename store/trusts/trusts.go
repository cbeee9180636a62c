package trusts

import (
	"cmp"
	"context"
	"time"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/trust"
	"jeton/store/query"
)

// clusterName returns oauth.issuer, or what the first trust will set it to.
func (s *Service) clusterName(state *fsm.State) string {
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
func (s *Service) Trusts(ctx context.Context, who auth.Identity, f TrustFilter) ([]trust.Info, error) {
	c := auth.Claim{Action: account.ActionGetTrusts}
	if f.Account != "" {
		c.Accounts = []string{f.Account}
	}
	perm, err := s.core.AuthorizeClaim(ctx, who, c)
	if err != nil {
		return nil, err
	}
	if err := s.core.CheckTLS(auth.FeatureIssuers); err != nil {
		return nil, err
	}
	state, unused, err := s.core.UnusedIn(ctx, f.UnusedFor)
	if err != nil {
		return nil, err
	}
	return query.Trusts(state, f.Account, func(t *fsm.Trust) bool {
		return (f.Name == "" || t.Name == f.Name) && (f.Issuer == "" || t.Issuer == f.Issuer) && unused(query.TrustTouched(t)) && perm.Visible().Has(t.Account) &&
			(!f.Exposed || len(stored.TrustSettings(t).Exposures(stored.IssuerOf(state, t.Issuer))) > 0)
	}), nil
}
