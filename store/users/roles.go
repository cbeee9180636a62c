package users

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"jeton/auth"
	"jeton/auth/files"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/store/query"
)

// Role is a role.
type Role struct {
	Name       string
	Descriptor account.Descriptor
}

// PutRole creates or replaces a native role.
func (s *Service) PutRole(ctx context.Context, who auth.Identity, name string, d account.Descriptor) (created bool, err error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionPutRole)
	if err != nil {
		return false, err
	}
	code, err := s.putRole(ctx, perm, Role{name, d})
	return code == fsm.OK, err
}

// CheckRoleName refuses a name that no native role can have.
func CheckRoleName(name string) error {
	if _, reserved := account.ReservedRole(name); reserved {
		return codes.ReservedRole.Wrap(&auth.ArgumentError{Reason: "role [" + name + "] is reserved and cannot be modified."})
	}
	if err := account.CheckName("role", name); err != nil {
		return auth.Invalid(err.Error())
	}
	return nil
}

// putRole returns OK, Replaced or Unchanged.
func (s *Service) putRole(ctx context.Context, perm auth.Permission, r Role) (fsm.Code, error) {
	if err := CheckRoleName(r.Name); err != nil {
		return "", err
	}
	if err := CheckNewRole(ctx, s.core, r.Name, s.core.Fresh); err != nil {
		return "", err
	}
	descriptor, err := json.Marshal(r.Descriptor)
	if err != nil {
		return "", err
	}
	// The stored role must be parsable: otherwise it would grant nothing.
	if _, err := account.ParseDescriptor(account.NewWork(ctx), descriptor); err != nil {
		return "", err
	}
	code, again, err := perm.Propose(ctx, &fsm.PutRole{Role: fsm.Role{Name: r.Name, Descriptor: descriptor}})
	if err == nil && again && code != fsm.OK {
		err = auth.ErrOutcomeUnknown // an earlier attempt may have created or changed it
	}
	return code, err
}

// Roles lists the roles with these names, without those that do not exist; nil means all
// native and reserved roles, sorted. It does not include roles from a node's file.
func (s *Service) Roles(ctx context.Context, who auth.Identity, names []string) ([]Role, error) {
	if err := s.core.Authorize(ctx, who, account.ActionGetRole); err != nil {
		return nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	if names == nil {
		names = roleNames(state)
	} else {
		names = auth.Unique(names)
	}
	roles := make([]Role, 0, len(names))
	for _, name := range names {
		if d, ok := s.core.Directory.ReplicatedRole(state, name); ok {
			roles = append(roles, Role{name, *d})
		}
	}
	return roles, nil
}

// DeleteRole removes a native role. Users keep the assignment, which grants nothing.
func (s *Service) DeleteRole(ctx context.Context, who auth.Identity, name string) (found bool, err error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionDeleteRole)
	if err != nil {
		return false, err
	}
	if found, err = s.deleteRole(ctx, perm, name); err == nil {
		s.reportNamesakes(ctx, files.ComparedRoles, name)
	}
	return found, err
}

func (s *Service) deleteRole(ctx context.Context, perm auth.Permission, name string) (found bool, err error) {
	if _, reserved := account.ReservedRole(name); reserved {
		return false, codes.ReservedRole.Wrap(&auth.ArgumentError{Reason: "role [" + name + "] is reserved and cannot be deleted"})
	}
	if account.CheckName("role", name) != nil {
		return false, nil // there is none
	}
	return auth.Deleted(perm.Propose(ctx, &fsm.DeleteRole{Name: name}))
}

// QueryRoles searches the native roles.
func (s *Service) QueryRoles(ctx context.Context, who auth.Identity, body []byte) (query.Page[Role], error) {
	if err := s.core.Authorize(ctx, who, account.ActionQueryRole); err != nil {
		return query.Page[Role]{}, err
	}
	search, err := query.Parse(body, query.RoleFields)
	if err != nil {
		return query.Page[Role]{}, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return query.Page[Role]{}, err
	}
	roles, allReadable := state.RoleList(), true
	page, err := query.Index[Role]{
		Field: "name", IDPrefix: "role-", Len: roles.Len(), Record: searchedRole,
		Name: func(i int) string { return roles.At(i).Name },
		Value: func(i int) Role {
			record := roles.At(i)
			d, ok := s.core.Directory.Descriptor(state, record)
			if !ok {
				allReadable = false
				return Role{Name: record.Name}
			}
			return Role{record.Name, *d}
		},
	}.Run(ctx, search)
	if allReadable {
		return page, err
	}
	// Roles that this release cannot read are left out, which shifts the positions of the others.
	var readable []Role
	for r := range state.Roles() {
		if d, ok := s.core.Directory.Descriptor(state, r); ok {
			readable = append(readable, Role{r.Name, *d})
		}
	}
	return query.Run(ctx, search, readable, searchedRole)
}

func searchedRole(r Role) query.Record { return query.RoleRecord(r.Name, &r.Descriptor) }

// BulkResult has the outcome for each name in a bulk request. Each list is in the order
// of the request.
type BulkResult struct {
	Created  []string
	Updated  []string
	Noop     []string
	Deleted  []string
	NotFound []string
	Failed   []BulkFailure
}

// BulkFailure is a name in a bulk request for which nothing was changed.
type BulkFailure struct {
	Name string
	Err  error
}

// maxBulk bounds the records of one request.
const maxBulk = 1000

func checkBulk(n int) error {
	if n > maxBulk {
		return auth.Invalid(fmt.Sprintf("one request may name at most [%d], found [%d]: split the request", maxBulk, n))
	}
	return nil
}

// PutRoles puts several roles independently of each other. It returns an error only if
// nothing was tried; the result has the errors of single roles.
func (s *Service) PutRoles(ctx context.Context, who auth.Identity, roles []Role) (BulkResult, error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionBulkPutRole)
	if err != nil {
		return BulkResult{}, err
	}
	names := make([]string, len(roles))
	for i, r := range roles {
		names[i] = r.Name
	}
	if err := checkBulk(len(names)); err != nil {
		return BulkResult{}, err
	}
	if len(auth.Unique(names)) < len(names) {
		return BulkResult{}, auth.Invalid("one request may name each role only once")
	}
	codes, errs := make([]fsm.Code, len(roles)), make([]error, len(roles))
	auth.Concurrently(len(roles), func(i int) { codes[i], errs[i] = s.putRole(ctx, perm, roles[i]) })
	var result BulkResult
	for i, name := range names {
		result.put(name, codes[i], errs[i])
	}
	return result, nil
}

func (r *BulkResult) put(name string, code fsm.Code, err error) {
	switch {
	case err != nil:
		r.Failed = append(r.Failed, BulkFailure{name, err})
	case code == fsm.OK:
		r.Created = append(r.Created, name)
	case code == fsm.Replaced:
		r.Updated = append(r.Updated, name)
	default:
		r.Noop = append(r.Noop, name)
	}
}

// DeleteRoles deletes several roles independently of each other. Duplicate names count
// once. It returns an error only if nothing was tried; the result has the errors of
// single roles.
func (s *Service) DeleteRoles(ctx context.Context, who auth.Identity, names []string) (BulkResult, error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionBulkDeleteRole)
	if err != nil {
		return BulkResult{}, err
	}
	if err := checkBulk(len(names)); err != nil {
		return BulkResult{}, err
	}
	names = auth.Unique(names)
	found, errs := make([]bool, len(names)), make([]error, len(names))
	auth.Concurrently(len(names), func(i int) { found[i], errs[i] = s.deleteRole(ctx, perm, names[i]) })
	var result BulkResult
	for i, name := range names {
		switch {
		case errs[i] != nil:
			result.Failed = append(result.Failed, BulkFailure{name, errs[i]})
		case found[i]:
			result.Deleted = append(result.Deleted, name)
		default:
			result.NotFound = append(result.NotFound, name)
		}
	}
	s.reportNamesakes(ctx, files.ComparedRoles, slices.Concat(result.Deleted, result.NotFound)...)
	return result, nil
}

// roleNames returns the names of all roles in the state and all reserved roles, sorted.
func roleNames(state *fsm.State) []string {
	names := account.ReservedRoles()
	for r := range state.Roles() {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// SearchRoles returns a page of the native and reserved roles. A role that this release cannot
// read has no privileges.
func (s *Service) SearchRoles(ctx context.Context, who auth.Identity, q query.NameSearch) (query.NamePage[Role], error) {
	if err := s.core.Authorize(ctx, who, account.ActionGetRole); err != nil {
		return query.NamePage[Role]{}, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return query.NamePage[Role]{}, err
	}
	roles := func(count int, name func(int) string) query.Index[Role] {
		return query.Index[Role]{Len: count, Name: name, Value: func(i int) Role {
			role := Role{Name: name(i)}
			if d, ok := s.core.Directory.ReplicatedRole(state, role.Name); ok {
				role.Descriptor = *d
			}
			return role
		}}
	}
	native, reserved := state.RoleList(), account.ReservedRoles()
	return query.PageOf(q,
		roles(native.Len(), func(i int) string { return native.At(i).Name }),
		roles(len(reserved), func(i int) string { return reserved[i] }),
	), nil
}
