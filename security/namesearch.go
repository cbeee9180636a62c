package security

import (
	"context"
	"slices"
	"strings"

	"jeton/security/account"
	"jeton/security/internal/listing"
	"jeton/security/query"
)

// NameSearch selects a page of the users, roles or service accounts. Those that somebody has
// created come before the built-in ones, and both groups are sorted by name.
type NameSearch struct {
	Text          string // that the name must contain
	Offset, Limit int
	// BuiltInApart moves all built-in ones from the pages to Page.BuiltIn.
	BuiltInApart bool
}

// Page is a part of what a NameSearch found.
type Page[T any] struct {
	Total   int
	Items   []T
	BuiltIn []T
}

// SearchUsers returns a page of the users that Users lists.
func (s *Service) SearchUsers(ctx context.Context, who Identity, q NameSearch) (Page[User], error) {
	if err := s.Authorize(ctx, who, account.ActionGetUser); err != nil {
		return Page[User]{}, err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return Page[User]{}, err
	}
	var reserved []User
	for _, r := range account.ReservedUsers() {
		u, _ := shownUser(state, r.Name)
		reserved = append(reserved, u)
	}
	return pageOf(q, listing.Shown(listing.NativeUsers(state), nativeUser), indexOf(reserved, func(u User) string { return u.Username })), nil
}

// SearchRoles returns a page of the native and reserved roles. A role that this release cannot
// read has no privileges.
func (s *Service) SearchRoles(ctx context.Context, who Identity, q NameSearch) (Page[Role], error) {
	if err := s.Authorize(ctx, who, account.ActionGetRole); err != nil {
		return Page[Role]{}, err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return Page[Role]{}, err
	}
	roles := func(count int, name func(int) string) query.Index[Role] {
		return query.Index[Role]{Len: count, Name: name, Value: func(i int) Role {
			role := Role{Name: name(i)}
			if d, ok := s.directory.replicatedRole(state, role.Name); ok {
				role.Descriptor = *d
			}
			return role
		}}
	}
	native, reserved := state.RoleList(), account.ReservedRoles()
	return pageOf(q,
		roles(native.Len(), func(i int) string { return native.At(i).Name }),
		roles(len(reserved), func(i int) string { return reserved[i] }),
	), nil
}

// SearchServiceAccounts returns a page of the user-managed and built-in service accounts.
func (s *Service) SearchServiceAccounts(ctx context.Context, who Identity, q NameSearch) (Page[ServiceAccount], error) {
	visible, err := s.authorizeList(ctx, who, account.ActionGetServiceAccounts)
	if err != nil {
		return Page[ServiceAccount]{}, err
	}
	if err := s.CheckTLS(featureServiceAccounts); err != nil {
		return Page[ServiceAccount]{}, err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return Page[ServiceAccount]{}, err
	}
	builtIn := slices.DeleteFunc(builtInAccounts(), func(a ServiceAccount) bool { return !visible.has(a.Principal) })
	return pageOf(q, listing.Shown(accountIndex(state, visible), shownAccount), indexOf(builtIn, func(a ServiceAccount) string { return a.Principal })), nil
}

// indexOf sorts a short list by name, and returns its index.
func indexOf[T any](list []T, name func(T) string) query.Index[T] {
	slices.SortFunc(list, func(a, b T) int { return strings.Compare(name(a), name(b)) })
	return query.Index[T]{Len: len(list), Name: func(i int) string { return name(list[i]) }, Value: func(i int) T { return list[i] }}
}

// pageOf searches the groups in turn. It reads only the values on the page, and the names only
// if it has a text to look for. The last group has the built-in ones.
func pageOf[T any](q NameSearch, groups ...query.Index[T]) (page Page[T]) {
	if last := len(groups) - 1; q.BuiltInApart {
		page.BuiltIn = pageOf(NameSearch{Text: q.Text, Limit: groups[last].Len}, groups[last]).Items
		groups = groups[:last]
	}
	for _, g := range groups {
		if q.Text == "" {
			for i := max(0, q.Offset-page.Total); i < g.Len && len(page.Items) < q.Limit; i++ {
				page.Items = append(page.Items, g.Value(i))
			}
			page.Total += g.Len
			continue
		}
		for i := range g.Len {
			if !strings.Contains(g.Name(i), q.Text) {
				continue
			}
			if page.Total++; page.Total > q.Offset && len(page.Items) < q.Limit {
				page.Items = append(page.Items, g.Value(i))
			}
		}
	}
	return page
}
