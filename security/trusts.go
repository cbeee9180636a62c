package security

import (
	"cmp"
	"context"
	"time"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/security/account"
	"jeton/security/internal/listing"
	"jeton/security/internal/stored"
	"jeton/security/trust"
)

// PutTrust creates or replaces a trust of an account, which may be disabled. Any change but that
// of the description revokes what was obtained through the trust.
func (s *Service) PutTrust(ctx context.Context, who Identity, namespace, service, name string, settings trust.Trust) (created bool, warnings []string, err error) {
	return s.Put(ctx, who, resource.Trusts, resource.Name{namespace, service, name}, &settings)
}

// clusterName returns oauth.issuer, or what the first trust will set it to.
func (s *Service) clusterName(state *fsm.State) string {
	return cmp.Or(state.TokenSettings().Issuer, s.defaultIssuer)
}

// DeleteTrust removes a trust. Once it returns, no node accepts a JWT through the trust, or
// anything that was obtained through it.
func (s *Service) DeleteTrust(ctx context.Context, who Identity, namespace, service, name string) (found bool, err error) {
	return s.Delete(ctx, who, resource.Trusts, resource.Name{namespace, service, name}, false)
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
func (s *Service) Trusts(ctx context.Context, who Identity, f TrustFilter) ([]trust.Info, error) {
	c := claim{action: account.ActionGetTrusts}
	if f.Account != "" {
		c.accounts = []string{f.Account}
	}
	perm, err := s.authorizeClaim(ctx, who, c)
	if err != nil {
		return nil, err
	}
	if err := s.CheckTLS(featureIssuers); err != nil {
		return nil, err
	}
	state, unused, err := s.unusedIn(ctx, f.UnusedFor)
	if err != nil {
		return nil, err
	}
	return listing.Trusts(state, f.Account, func(t *fsm.Trust) bool {
		return (f.Name == "" || t.Name == f.Name) && (f.Issuer == "" || t.Issuer == f.Issuer) && unused(listing.TrustTouched(t)) && perm.Visible().has(t.Account) &&
			(!f.Exposed || len(stored.TrustSettings(t).Exposures(issuerOf(state, t.Issuer))) > 0)
	}), nil
}
