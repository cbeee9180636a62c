package security

import (
	"cmp"
	"context"
	"time"

	"jeton/model/account"
	"jeton/model/trust"
	"jeton/store/query"
)

// RefreshIssuer has the leader fetch an issuer's keys now. Like any revocation, it returns once no node accepts
// a withdrawn key. The error is a *FetchError if the fetch fails or takes too long.
func (s *trustsService) RefreshIssuer(ctx context.Context, who Identity, name string) error {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionPutIssuer)
	if err != nil {
		return err
	}
	if err := s.core.CheckTLS(featureIssuers); err != nil {
		return err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return err
	}
	switch issuer, there := state.Issuer(name); {
	case !there:
		return cmp.Or[error](perm.Confirm(ctx, Revocations{All: true}), &NotFoundError{"issuer", name})
	case issuer.Pasted:
		return &ArgumentError{"the keys of issuer [" + name + "] are pasted, and never fetched; replace its [jwks]"}
	}
	return s.core.refreshKeys(ctx, perm, name)
}

// IssuerFilter selects issuers; the zero value selects all.
type IssuerFilter struct {
	Name string
	// UnusedFor, at least 1 h, selects those that were not created within that time, and none of
	// whose trusts was used or created within it.
	UnusedFor time.Duration
}

// Issuers lists issuers in the order of their names. A delegate sees them all, because its trusts
// must name one, but only its own trusts count.
func (s *trustsService) Issuers(ctx context.Context, who Identity, f IssuerFilter) ([]trust.IssuerInfo, error) {
	visible, err := s.core.authorizeList(ctx, who, account.ActionGetIssuers)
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
	return query.Issuers(state, f.Name, visible.has, unused, s.clusterName(state), s.core.Now()), nil
}
