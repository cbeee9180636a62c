package security

import (
	"context"

	"jeton/security/account"
)

// Configuration is what administrators have configured, apart from users and secrets. Each list is
// sorted.
type Configuration struct {
	Roles    []Tagged[account.Descriptor]
	Accounts []Tagged[AccountSettings]
}

// Tagged is a record with the ETag for IfMatch.
type Tagged[T any] struct {
	Name, ETag string
	Value      T
}

// Configuration returns the records of one state that the caller may see. It leaves out what is
// built in, and what is in a node's files.
func (s *Service) Configuration(ctx context.Context, who Identity) (c Configuration, err error) {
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
	if who.May(account.ActionGetRole) {
		for r := range state.Roles() {
			_, reserved := account.ReservedRole(r.Name)
			if d, readable := s.directory.roles.descriptor(state, r); readable && !reserved {
				c.Roles = append(c.Roles, Tagged[account.Descriptor]{r.Name, r.ETag(), *d})
			}
		}
	}
	for _, a := range visibleAccounts(state, visible) {
		c.Accounts = append(c.Accounts, Tagged[AccountSettings]{a.Name, a.ETag(), shownAccount(a).AccountSettings})
	}
	return c, nil
}
