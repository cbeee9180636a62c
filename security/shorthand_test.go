package security

import (
	"context"
	"slices"
	"time"

	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/model/trust"
)

// PutIssuer creates or replaces an issuer. If the issuer keeps fetched keys, it then refreshes them like
// RefreshIssuer. Otherwise the leader fetches them in the background. The warnings name the pasted keys that
// cannot be used, or say why the refresh has failed.
func (n *node) PutIssuer(ctx context.Context, who Identity, name string, settings trust.Issuer) (created bool, warnings []string, err error) {
	return n.Put(ctx, who, resource.Issuers, resource.Name{name}, &settings)
}

// DeleteIssuer removes an issuer. One with trusts is removed only with force, together with them.
func (n *node) DeleteIssuer(ctx context.Context, who Identity, name string, force bool) (found bool, err error) {
	return n.Delete(ctx, who, resource.Issuers, resource.Name{name}, force)
}

// PutTrust creates or replaces a trust of an account, which may be disabled. Any change but that
// of the description revokes what was obtained through the trust.
func (n *node) PutTrust(ctx context.Context, who Identity, namespace, service, name string, settings trust.Trust) (created bool, warnings []string, err error) {
	return n.Put(ctx, who, resource.Trusts, resource.Name{namespace, service, name}, &settings)
}

// DeleteTrust removes a trust. Once it returns, no node accepts a JWT through the trust, or
// anything that was obtained through it.
func (n *node) DeleteTrust(ctx context.Context, who Identity, namespace, service, name string) (found bool, err error) {
	return n.Delete(ctx, who, resource.Trusts, resource.Name{namespace, service, name}, false)
}

// Configured returns the roles and records of one state that the caller may see. It leaves out what
// is built in, and what is in a node's files. Unless only is empty, it returns just those with that
// name.
func (n *node) Configured(ctx context.Context, who Identity, only string) (roles []Tagged[account.Descriptor], records map[*resource.Kind][]Record, err error) {
	roles, kinds, err := n.ConfiguredSeq(ctx, who, only)
	if err != nil {
		return nil, nil, err
	}
	records = map[*resource.Kind][]Record{}
	for kind, some := range kinds {
		records[kind] = slices.Collect(some)
	}
	return roles, records, nil
}

// Callers says who has called a service, NAMESPACE/NAME. Errors include *NotFoundError.
func (n *node) Callers(ctx context.Context, who Identity, name string) (service.Callers, error) {
	all, list, err := n.CallersSeq(ctx, who, name)
	if err == nil {
		all.Callers = slices.AppendSeq([]service.Calls{}, list)
	}
	return all, err
}

// RotateServiceToken is RenewServiceToken without a new expiration.
func (n *node) RotateServiceToken(ctx context.Context, who Identity, namespace, service, name string, grace *time.Duration) (CreatedToken, error) {
	return n.RenewServiceToken(ctx, who, namespace, service, name, Rotation{Grace: grace})
}

// AllCredentials collects the result of ListTokens.
func (n *node) AllCredentials(ctx context.Context, who Identity, unusedFor time.Duration) ([]TokenInfo, error) {
	list, err := n.ListTokens(ctx, who, TokenFilter{UnusedFor: unusedFor})
	if err != nil {
		return nil, err
	}
	return slices.AppendSeq([]TokenInfo{}, list.Tokens), nil
}

// rehearseAccount rehearses the put of an account.
func (n *node) rehearseAccount(r *Rehearsal, principal string, a AccountSettings) Verdict {
	return r.Put(n.world.T.Context(), resource.Accounts, resource.Accounts.Split(principal), (*account.Settings)(&a))
}

// rehearseDeletion rehearses the deletion of an account.
func (n *node) rehearseDeletion(r *Rehearsal, principal string) Verdict {
	return r.Delete(n.world.T.Context(), resource.Accounts, resource.Accounts.Split(principal))
}
