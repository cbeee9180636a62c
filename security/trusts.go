package security

import (
	"cmp"
	"context"
	"slices"
	"time"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/security/account"
	"jeton/security/internal/lifetime"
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
}

// Trusts lists the trusts that the caller may see, sorted by account and name. An unknown account
// has none.
func (s *Service) Trusts(ctx context.Context, who Identity, f TrustFilter) ([]trust.Info, error) {
	c := claim{action: account.ActionGetTrusts}
	if f.Account != "" {
		c.accounts = []string{f.Account}
	}
	ctx, visible, err := s.authorizeClaim(ctx, who, c)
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
	trusts := state.AllTrusts()
	if f.Account != "" {
		trusts = state.Trusts(f.Account)
	}
	list := []trust.Info{}
	for t := range trusts {
		if (f.Name == "" || t.Name == f.Name) && (f.Issuer == "" || t.Issuer == f.Issuer) && unused(trustTouched(t)) && visible.has(t.Account) {
			list = append(list, trustInfo(state, t))
		}
	}
	// The state has apps/ci-2/NAME before apps/ci/NAME.
	slices.SortStableFunc(list, func(a, b trust.Info) int { return cmp.Compare(a.Account, b.Account) })
	return list, nil
}

func trustInfo(state *fsm.State, t *fsm.Trust) trust.Info {
	info := trust.Info{Account: t.Account, Name: t.Name, Trust: stored.TrustSettings(t), Created: t.Created, Creator: trust.Creator(t.Creator), LastUsed: t.LastUsed}
	if issuer, ok := state.Issuer(t.Issuer); ok {
		faults, warnings := info.Check(t.Name, stored.IssuerSource(issuer))
		info.Warnings = append(faults, warnings...) // a later release may refuse what an earlier one stored
	}
	return info
}

// trustTouched is when the trust may have been used last, or else when it was created.
func trustTouched(t *fsm.Trust) int64 {
	return lifetime.LastTouched(&fsm.ServiceToken{Created: t.Created, LastUsed: t.LastUsed})
}
