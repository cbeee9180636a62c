package security

import (
	"context"
	"fmt"
	"time"

	"jeton/internal/resource"
	"jeton/security/account"
	"jeton/security/internal/listing"
	"jeton/security/trust"
)

// featureIssuers needs TLS in production mode: a forged issuer or trust is as good as a stolen token.
const featureIssuers = "workload identity"

// NotFoundError is a record that does not exist.
type NotFoundError struct{ Kind, Name string }

func (e *NotFoundError) Error() string { return fmt.Sprintf("%s [%s] does not exist", e.Kind, e.Name) }

// PutIssuer creates or replaces an issuer. It does not wait for its keys, which the leader
// fetches in the background. The warnings name the pasted keys that cannot be used.
func (s *Service) PutIssuer(ctx context.Context, who Identity, name string, settings trust.Issuer) (created bool, warnings []string, err error) {
	return s.Put(ctx, who, resource.Issuers, resource.Name{name}, &settings)
}

// RefreshIssuer asks the leader to fetch an issuer's keys now. It does not wait for them.
func (s *Service) RefreshIssuer(ctx context.Context, who Identity, name string) error {
	if err := s.Authorize(ctx, who, account.ActionPutIssuer); err != nil {
		return err
	}
	if err := s.CheckTLS(featureIssuers); err != nil {
		return err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return err
	}
	switch issuer, there := state.Issuer(name); {
	case !there:
		return &NotFoundError{"issuer", name}
	case issuer.Pasted:
		return &ArgumentError{"the keys of issuer [" + name + "] are pasted, and never fetched; replace its [jwks]"}
	}
	s.keys.FetchNow(name)
	return nil
}

// DeleteIssuer removes an issuer. One with trusts is removed only with force, together with them.
func (s *Service) DeleteIssuer(ctx context.Context, who Identity, name string, force bool) (found bool, err error) {
	return s.Delete(ctx, who, resource.Issuers, resource.Name{name}, force)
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
func (s *Service) Issuers(ctx context.Context, who Identity, f IssuerFilter) ([]trust.IssuerInfo, error) {
	visible, err := s.authorizeList(ctx, who, account.ActionGetIssuers)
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
	return listing.Issuers(state, f.Name, visible.has, unused, s.clusterName(state), s.now()), nil
}
