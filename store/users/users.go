package users

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/person"
	"jeton/store/query"
)

// User is a user as the APIs show it, without the password.
type User struct {
	Username string          `json:"username"`
	Roles    []string        `json:"roles"`
	FullName *string         `json:"full_name"`
	Email    *string         `json:"email"`
	Metadata json.RawMessage `json:"metadata"`
	Enabled  bool            `json:"enabled"`
}

// ETag is the value for IfMatch.
func (u User) ETag() string {
	return (&fsm.User{Roles: u.Roles, FullName: u.FullName, Email: u.Email, Metadata: u.Metadata, Disabled: !u.Enabled}).ETag()
}

// UserChange is the complete new definition of a native user.
type UserChange struct {
	Username string
	Password NewPassword // none: the user must exist and keeps the present one
	Roles    []string    // nil is missing, and an error
	FullName *string
	Email    *string
	Metadata json.RawMessage // an object; nil is the empty one
	Enabled  bool
	// KeepEnabled makes Enabled count only for a new user, unless the change is conditional.
	KeepEnabled bool
}

// maxUserRoles bounds the roles of one user.
const maxUserRoles = 1000

// PutUser creates or replaces a native user. Without a password, an existing user keeps
// the present one. IfMatch and IfAbsent make it conditional.
func (s *Service) PutUser(ctx context.Context, who auth.Identity, u UserChange) (created bool, err error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionPutUser)
	if err != nil {
		return false, err
	}
	metadata, err := checkUser(u)
	if err != nil {
		return false, err
	}
	if _, _, reserved := person.Parse(strings.ToLower(u.Username)); reserved && !s.core.Directory.IsUser(s.core.State.Current(), u.Username) {
		return false, auth.Invalid("names of the form [oidc:NAME#ID] are reserved for people who sign in through the provider")
	}
	if err := s.checkNewUser(ctx, u.Username); err != nil {
		return false, err
	}
	password, err := s.newPassword(ctx, u.Username, u.Password, false)
	if err != nil {
		return false, err
	}
	user := fsm.User{
		Name: u.Username, ID: rand.Text(), Password: password, Roles: u.Roles,
		FullName: u.FullName, Email: u.Email, Metadata: metadata, Disabled: !u.Enabled, Creator: who.Recipient(),
	}
	code, again, err := s.proposeUser(ctx, perm, fsm.PutUser{User: user, By: who.Recipient()}, u.KeepEnabled)
	switch {
	case err != nil:
		return false, err
	case code == fsm.NotFound && again:
		return false, auth.ErrOutcomeUnknown // the user may have existed for an earlier attempt
	case code == fsm.NotFound:
		return false, auth.Invalid("password must be specified unless you are updating an existing user")
	}
	if code == fsm.Replaced && (password != "" || !u.Enabled) {
		s.reportFileUser(ctx, u.Username)
	}
	// The id is random, so a record that has it was created by an earlier attempt of this
	// request, whose outcome was dropped.
	record, _ := s.core.State.Current().User(u.Username)
	return code == fsm.OK || again && record != nil && record.ID == user.ID, nil
}

// proposeUser proposes a command on the condition that the user is still the one that this node has judged.
func (s *Service) proposeUser(ctx context.Context, perm auth.Permission, put fsm.PutUser, keepEnabled bool) (code fsm.Code, again bool, err error) {
	asked := auth.ConditionOf(ctx)
	if asked == "" && !keepEnabled {
		return perm.Propose(ctx, &put)
	}
	for {
		state, err := s.core.Fresh(ctx)
		if err != nil {
			return "", false, err
		}
		c, asSeen := put, fsm.IfAbsent
		if known, there := state.User(c.User.Name); there {
			asSeen = fsm.Condition(known.ETag())
			if asked == "" {
				c.User.Disabled = known.Disabled
			}
		}
		if !auth.MeetsCondition(asSeen, asked) {
			return "", false, auth.ErrPreconditionFailed
		}
		if state.Level() < fsm.ConditionsLevel {
			asSeen = ""
		}
		if code, again, err := perm.Propose(auth.WithCondition(ctx, asSeen), &c); !errors.Is(err, auth.ErrPreconditionFailed) {
			return code, again, err
		}
	}
}

// checkUser validates everything except the password, and returns the metadata to store.
func checkUser(u UserChange) (json.RawMessage, error) {
	var reasons []string
	code := codes.Other
	if _, reserved := account.LookupReservedUser(u.Username); reserved {
		code = codes.ReservedUser
		reasons = append(reasons, "user ["+u.Username+"] is reserved and only the password can be changed")
	} else if err := account.CheckName("user", u.Username); err != nil {
		reasons = append(reasons, err.Error())
	}
	switch {
	case u.Roles == nil:
		reasons = append(reasons, "roles are missing")
	case len(u.Roles) > maxUserRoles:
		reasons = append(reasons, fmt.Sprintf("a user may have at most [%d] roles", maxUserRoles))
	default:
		reasons = append(reasons, stored.WrongRoleNames(u.Roles)...)
	}
	metadata, reason := stored.CompactMetadata(u.Metadata)
	if reason != "" {
		reasons = append(reasons, reason)
	}
	if reasons != nil {
		return nil, code.Wrap(auth.Invalid(reasons...))
	}
	return metadata, nil
}

// DeleteUser removes a native user.
func (s *Service) DeleteUser(ctx context.Context, who auth.Identity, name string) (found bool, err error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionDeleteUser)
	if err != nil {
		return false, err
	}
	if _, reserved := account.LookupReservedUser(name); reserved {
		return false, codes.UndeletableUser.Wrap(&auth.ArgumentError{Reason: "user [" + name + "] is reserved and cannot be deleted"})
	}
	if account.CheckName("user", name) != nil {
		return false, nil // there is none
	}
	if found, err = auth.Deleted(perm.Propose(ctx, &fsm.DeleteUser{Name: name})); err == nil {
		s.reportFileUser(ctx, name)
	}
	return found, err
}

// Users lists the users with these names, without those that do not exist; nil means all
// native and reserved users, sorted. It does not include users from a node's file.
func (s *Service) Users(ctx context.Context, who auth.Identity, names []string) ([]User, error) {
	if err := s.core.Authorize(ctx, who, account.ActionGetUser); err != nil {
		return nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	if names == nil {
		return allUsers(state), nil
	}
	users := []User{}
	for _, name := range auth.Unique(names) {
		if u, ok := shownUser(state, name); ok {
			users = append(users, u)
		}
	}
	return users, nil
}

// allUsers returns all native and reserved users, sorted.
func allUsers(state *fsm.State) []User {
	reserved := account.ReservedUsers()
	users := make([]User, 0, state.UserList().Len()+len(reserved))
	for u := range state.Users() {
		if _, isReserved := account.LookupReservedUser(u.Name); !isReserved {
			users = append(users, nativeUser(u))
		}
	}
	for _, r := range reserved {
		u, _ := shownUser(state, r.Name)
		i, _ := slices.BinarySearchFunc(users, r.Name, func(u User, name string) int { return strings.Compare(u.Username, name) })
		users = slices.Insert(users, i, u)
	}
	return users
}

func shownUser(state *fsm.State, name string) (User, bool) {
	record, known := state.User(name)
	if u, ok := account.LookupReservedUser(name); ok {
		return User{Username: u.Name, Roles: u.Roles, Metadata: auth.ReservedMetadata(u), Enabled: !known || !record.Disabled}, true
	}
	if !known {
		return User{}, false
	}
	return nativeUser(record), true
}

func nativeUser(u *fsm.User) User {
	return User{
		Username: u.Name, Roles: append([]string{}, u.Roles...), FullName: u.FullName, Email: u.Email,
		Metadata: stored.ShownMetadata(u.Metadata), Enabled: !u.Disabled,
	}
}

// QueryUsers searches the native users.
func (s *Service) QueryUsers(ctx context.Context, who auth.Identity, body []byte) (query.Page[User], error) {
	if err := s.core.Authorize(ctx, who, account.ActionQueryUser); err != nil {
		return query.Page[User]{}, err
	}
	search, err := query.Parse(body, query.UserFields)
	if err != nil {
		return query.Page[User]{}, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return query.Page[User]{}, err
	}
	return query.RunListing(ctx, query.NativeUsers(state), search, nativeUser)
}

// SearchUsers returns a page of the users that Users lists.
func (s *Service) SearchUsers(ctx context.Context, who auth.Identity, q query.NameSearch) (query.NamePage[User], error) {
	if err := s.core.Authorize(ctx, who, account.ActionGetUser); err != nil {
		return query.NamePage[User]{}, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return query.NamePage[User]{}, err
	}
	var reserved []User
	for _, r := range account.ReservedUsers() {
		u, _ := shownUser(state, r.Name)
		reserved = append(reserved, u)
	}
	return query.PageOf(q, query.Shown(query.NativeUsers(state), nativeUser), query.IndexOf(reserved, func(u User) string { return u.Username })), nil
}
