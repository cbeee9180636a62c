package fsm

import "slices"

// The first release gave four commands a different meaning under the same name. Its logs
// must replay with the outcomes that it acknowledged, so this file recognises its entries
// by what they contain. docs/internals/state.md lists the differences.

// markFirstRelease completes a command that was read from JSON. The first release omitted
// an empty list of roles, which later releases never check. They write such a create in
// the compact form if it has one, so in JSON it can only be the first release's.
func markFirstRelease(p Proposal) {
	if c, ok := p.Command.(*CreateServiceToken); ok && c.UserManaged && appendCompact(nil, p) != nil {
		c.Roles = []string{}
	}
}

// hasRoles reports whether the user-managed account exists with exactly these roles.
func (s *State) hasRoles(account string, roles []string) bool {
	a, there := s.ServiceAccount(account)
	return there && slices.Equal(a.Roles, roles)
}

// rolesChanged reports whether the first release refused the rotation, because the account
// no longer had the roles against which the caller's rights were checked.
func (c *RotateServiceToken) rolesChanged(s *State) bool {
	var roles []string
	if c.Roles != nil {
		roles = *c.Roles
	}
	return c.UserManaged && !s.hasRoles(c.Account, roles)
}

// applyWithoutAuthor applies a put of the first release, which recorded neither who changed
// an account nor when.
func (c *PutServiceAccount) applyWithoutAuthor(next *State) Code {
	known, there := next.ServiceAccount(c.Account.Name)
	if there && sameRecord(known, &c.Account) {
		return Unchanged
	}
	next.serviceAccounts = putCharged(next, nil, next.serviceAccounts, &c.Account)
	return created(there)
}

// ledByFirstRelease reports whether no member has a key. Later releases record the first
// member's key when they create a cluster, and their own as soon as they lead an older one.
func (s *State) ledByFirstRelease() bool {
	return !slices.ContainsFunc(all(s.members), func(m *Member) bool { return m.Key != "" })
}
