package trusts

import (
	"cmp"
	"context"
	"time"

	"jeton/auth"
	"jeton/model/account"
	"jeton/model/trust"
	"jeton/store/query"
)

// RefreshIssuer has the leader fetch an issuer's keys now. Like any revocation, it returns once no node accepts
// a withdrawn key. The error is a *FetchError if the fetch fails or takes too long.
func (s *Service) RefreshIssuer(ctx context.Context, who auth.Identity, name string) error {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionPutIssuer)
	if err != nil {
		return err
	}
	if err := s.core.CheckTLS(auth.FeatureIssuers); err != nil {
		return err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return err
	}
	switch issuer, there := state.Issuer(name); {
	case !there:
		return cmp.Or[error](perm.Confirm(ctx, auth.Revocations{All: true}), &auth.NotFoundError{Kind: "issuer", Name: name})
	case issuer.Pasted:
		return &auth.ArgumentError{Reason: "the keys of issuer [" + name + "] are pasted, and never fetched; replace its [jwks]"}
	}
	return s.core.RefreshKeys(ctx, perm, name)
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
func (s *Service) Issuers(ctx context.Context, who auth.Identity, f IssuerFilter) ([]trust.IssuerInfo, error) {
	visible, err := s.core.AuthorizeList(ctx, who, account.ActionGetIssuers)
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
	return query.Issuers(state, f.Name, visible.Has, unused, s.clusterName(state), s.core.Now()), nil
}
