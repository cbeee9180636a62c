package security

import (
	"bytes"
	"context"
	"slices"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/trust"
)

// Configuration is what administrators have configured, apart from users and secrets. Each list is
// sorted.
type Configuration struct {
	Roles    []Tagged[account.Descriptor]
	Issuers  []Tagged[trust.Issuer]
	Accounts []Tagged[AccountSettings]
	Trusts   []Tagged[trust.Trust] // named NAMESPACE/SERVICE/NAME
}

// Tagged is a record with the ETag for IfMatch.
type Tagged[T any] struct {
	Name, ETag string
	Value      T
}

// Configuration returns the records of one state that the caller may see. It leaves out what is
// built in, and what is in a node's files. Unless only is empty, it returns just the records with
// that name.
func (s *Service) Configuration(ctx context.Context, who Identity, only string) (c Configuration, err error) {
	visible, err := s.authorizeList(ctx, who, account.ActionGetServiceAccounts)
	if err != nil {
		return c, err
	}
	if err := s.CheckTLS(featureServiceAccounts); err != nil {
		return c, err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return c, err
	}
	who = who.reloadedIn(state)
	wanted := func(name string) bool { return only == "" || name == only }
	if who.May(account.ActionGetRole) {
		for r := range state.Roles() {
			if _, reserved := account.ReservedRole(r.Name); reserved || !wanted(r.Name) {
				continue
			}
			if d, readable := s.directory.roles.descriptor(state, r); readable {
				c.Roles = append(c.Roles, Tagged[account.Descriptor]{r.Name, r.ETag(), *d})
			}
		}
	}
	if who.May(account.ActionGetIssuers) { // a delegate can list issuers, but they are not its configuration
		for i := range state.Issuers() {
			if wanted(i.Name) {
				c.Issuers = append(c.Issuers, Tagged[trust.Issuer]{i.Name, i.ETag(), sortedSettings(*i)})
			}
		}
	}
	for _, a := range visibleAccounts(state, visible) {
		if wanted(a.Name) {
			c.Accounts = append(c.Accounts, Tagged[AccountSettings]{a.Name, a.ETag(), shownAccount(a).AccountSettings})
		}
		if state.TrustList(a.Name).Len() == 0 || !who.MayOn(account.ActionGetTrusts, a.Name) {
			continue
		}
		for t := range state.Trusts(a.Name) {
			if name := a.Name + "/" + t.Name; wanted(name) {
				c.Trusts = append(c.Trusts, Tagged[trust.Trust]{name, t.ETag(), trustSettings(t)})
			}
		}
	}
	return c, nil
}

// sortedSettings is issuerSettings with the keys in one order, because their order means nothing.
func sortedSettings(i fsm.Issuer) trust.Issuer {
	i.Keys = slices.SortedFunc(slices.Values(i.Keys), func(a, b fsm.IssuerKey) int { return bytes.Compare(a.JWK, b.JWK) })
	return issuerSettings(&i)
}
