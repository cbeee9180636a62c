package security

import (
	"cmp"
	"context"
	"errors"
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

// PutIssuer creates or replaces an issuer. If the issuer keeps fetched keys, it then refreshes them like
// RefreshIssuer. Otherwise the leader fetches them in the background. The warnings name the pasted keys that
// cannot be used, or say why the refresh has failed.
func (s *Service) PutIssuer(ctx context.Context, who Identity, name string, settings trust.Issuer) (created bool, warnings []string, err error) {
	return s.Put(ctx, who, resource.Issuers, resource.Name{name}, &settings)
}

// fetchKeys follows the put of an issuer whose keys are fetched. It waits only if the fetch can withdraw a key.
func (c *change) fetchKeys(ctx context.Context) error {
	name := c.name.String()
	if issuer, there := c.s.state.Current().Issuer(name); !there || len(issuer.Keys) == 0 && issuer.Confirmed == 0 {
		c.s.keys.FetchNow(name)
		return nil
	}
	err := c.s.refreshKeys(ctx, c.perm, name)
	if failed, is := errors.AsType[*FetchError](err); is {
		c.warnings = append(c.warnings, failed.Reason)
	} else if err != nil {
		return ErrOutcomeUnknown // any other error would say that nothing was changed
	}
	return nil
}

// FetchError says why an issuer's keys were not refreshed. Its previous keys may still be in use.
type FetchError struct{ Reason string }

func (e *FetchError) Error() string { return e.Reason }

// refreshKeys acknowledges whatever the fetch returns, because an earlier one may have withdrawn a key.
func (s *Service) refreshKeys(ctx context.Context, perm Permission, name string) error {
	failure := s.keys.Await(ctx, name)
	if err := perm.Confirm(ctx, Revocations{All: true}); err != nil || failure == nil {
		return err
	}
	return &FetchError{failure.Error()}
}

// RefreshIssuer has the leader fetch an issuer's keys now. Like any revocation, it returns once no node accepts
// a withdrawn key. The error is a *FetchError if the fetch fails or takes too long.
func (s *Service) RefreshIssuer(ctx context.Context, who Identity, name string) error {
	perm, err := s.AuthorizeChange(ctx, who, account.ActionPutIssuer)
	if err != nil {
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
		return cmp.Or[error](perm.Confirm(ctx, Revocations{All: true}), &NotFoundError{"issuer", name})
	case issuer.Pasted:
		return &ArgumentError{"the keys of issuer [" + name + "] are pasted, and never fetched; replace its [jwks]"}
	}
	return s.refreshKeys(ctx, perm, name)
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
