package storetest

import (
	"context"
	"slices"
	"time"

	"jeton/auth"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/trust"
	"jeton/store/records"
	"jeton/store/tokens"
)

// PutIssuer creates or replaces an issuer. If the issuer keeps fetched keys, it then refreshes them like
// RefreshIssuer. Otherwise the leader fetches them in the background. The warnings name the pasted keys that
// cannot be used, or say why the refresh has failed.
func (n *Node) PutIssuer(ctx context.Context, who auth.Identity, name string, settings trust.Issuer) (created bool, warnings []string, err error) {
	return n.Put(ctx, who, resource.Issuers, resource.Name{name}, &settings)
}

// DeleteIssuer removes an issuer. One with trusts is removed only with force, together with them.
func (n *Node) DeleteIssuer(ctx context.Context, who auth.Identity, name string, force bool) (found bool, err error) {
	return n.Delete(ctx, who, resource.Issuers, resource.Name{name}, force)
}

// PutTrust creates or replaces a trust of an account, which may be disabled. Any change but that
// of the description revokes what was obtained through the trust.
func (n *Node) PutTrust(ctx context.Context, who auth.Identity, namespace, service, name string, settings trust.Trust) (created bool, warnings []string, err error) {
	return n.Put(ctx, who, resource.Trusts, resource.Name{namespace, service, name}, &settings)
}

// DeleteTrust removes a trust. Once it returns, no node accepts a JWT through the trust, or
// anything that was obtained through it.
func (n *Node) DeleteTrust(ctx context.Context, who auth.Identity, namespace, service, name string) (found bool, err error) {
	return n.Delete(ctx, who, resource.Trusts, resource.Name{namespace, service, name}, false)
}

// Configured returns the roles and records of one state that the caller may see. It leaves out what
// is built in, and what is in a node's files. Unless only is empty, it returns just those with that
// name.
func (n *Node) Configured(ctx context.Context, who auth.Identity, only string) (roles []records.Tagged[account.Descriptor], all map[*resource.Kind][]records.Record, err error) {
	roles, kinds, err := n.ConfiguredSeq(ctx, who, only)
	if err != nil {
		return nil, nil, err
	}
	all = map[*resource.Kind][]records.Record{}
	for kind, some := range kinds {
		all[kind] = slices.Collect(some)
	}
	return roles, all, nil
}

// RotateServiceToken is RenewServiceToken without a new expiration.
func (n *Node) RotateServiceToken(ctx context.Context, who auth.Identity, namespace, service, name string, grace *time.Duration) (tokens.CreatedToken, error) {
	return n.RenewServiceToken(ctx, who, namespace, service, name, tokens.Rotation{Grace: grace})
}

// AllCredentials collects the result of ListTokens.
func (n *Node) AllCredentials(ctx context.Context, who auth.Identity, unusedFor time.Duration) ([]tokens.TokenInfo, error) {
	list, err := n.ListTokens(ctx, who, tokens.TokenFilter{UnusedFor: unusedFor})
	if err != nil {
		return nil, err
	}
	return slices.AppendSeq([]tokens.TokenInfo{}, list.Tokens), nil
}

// RehearseAccount rehearses the put of an account.
func (n *Node) RehearseAccount(r *records.Rehearsal, principal string, a records.AccountSettings) records.Verdict {
	return r.Put(n.World.T.Context(), resource.Accounts, resource.Accounts.Split(principal), (*account.Settings)(&a))
}

// RehearseDeletion rehearses the deletion of an account.
func (n *Node) RehearseDeletion(r *records.Rehearsal, principal string) records.Verdict {
	return r.Delete(n.World.T.Context(), resource.Accounts, resource.Accounts.Split(principal))
}
