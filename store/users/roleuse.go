package users

import (
	"context"
	"slices"

	"jeton/auth"
	"jeton/model/account"
)

// Holders are those to whom a role is assigned, each list sorted.
type Holders struct {
	Accounts  []string `json:"service_accounts"`
	Users     []string `json:"users"`
	FileUsers []string `json:"file_users"` // of this node only
	// RoleMappings give the role to people.
	RoleMappings []string `json:"role_mappings,omitempty"`
}

// RoleHolders returns the holders of each of these roles, which need not exist.
func (s *Service) RoleHolders(ctx context.Context, who auth.Identity, roles []string) (map[string]*Holders, error) {
	err := s.core.Authorize(ctx, who, account.ActionGetUser)
	if err == nil && !who.May(account.ActionGetServiceAccounts) { // only a role with patterns of actions has one without the other
		err = s.core.Authorize(ctx, who, account.ActionGetServiceAccounts)
	}
	if err != nil {
		return nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	holders := make(map[string]*Holders, len(roles))
	for _, role := range roles {
		holders[role] = &Holders{Accounts: []string{}, Users: []string{}, FileUsers: []string{}}
	}
	add := func(name string, held []string, list func(*Holders) *[]string) {
		for _, role := range held {
			if h, wanted := holders[role]; wanted {
				if l := list(h); len(*l) == 0 || (*l)[len(*l)-1] != name { // a user may have a role twice
					*l = append(*l, name)
				}
			}
		}
	}
	for a := range state.ServiceAccounts() {
		add(a.Name, a.Roles, func(h *Holders) *[]string { return &h.Accounts })
	}
	for u := range state.Users() {
		held := u.Roles
		if reserved, ok := account.LookupReservedUser(u.Name); ok {
			held = reserved.Roles
		}
		add(u.Name, held, func(h *Holders) *[]string { return &h.Users })
	}
	files := s.core.Directory.FileUsers()
	for _, name := range files.Names() {
		u, _ := files.Lookup(name)
		add(name, u.Roles, func(h *Holders) *[]string { return &h.FileUsers })
	}
	if who.May(account.ActionGetRoleMappings) {
		for name, mapped := range s.core.Directory.MappedRoles(state) {
			add(name, mapped, func(h *Holders) *[]string { return &h.RoleMappings })
		}
	}
	return holders, nil
}

// RoleNames returns the sorted names of the roles that exist at this node, those of its file
// included. A delegate that may not read roles gets the ones that it may grant.
func (s *Service) RoleNames(ctx context.Context, who auth.Identity) ([]string, error) {
	action := account.ActionGetRole
	if !who.May(action) && who.Delegate(account.ActionGetServiceAccounts) != nil {
		action = account.ActionGetServiceAccounts
	}
	if _, err := s.core.AuthorizeList(ctx, who, action); err != nil {
		return nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	names := append(roleNames(state), s.core.Directory.FileRoles().Names()...)
	if action != account.ActionGetRole {
		delegate := who.ReloadedIn(state).Delegate(action)
		names = slices.DeleteFunc(names, func(name string) bool {
			return !delegate.NamesRole(name) || s.core.Directory.ManagesAccess(state, name)
		})
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
