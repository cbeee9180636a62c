package query

import (
	"slices"
	"sort"

	"jeton/fsm"
	"jeton/model/account"
)

// UserFields are the fields that a query for users may use.
var UserFields = Fields{
	"username":  Keyword,
	"roles":     Keyword,
	"full_name": Text,
	"email":     Email,
	"enabled":   Boolean,
}

// NativeUsers returns the index of the native users. It leaves out the records of reserved users,
// which the state keeps among them.
func NativeUsers(state *fsm.State) Index[*fsm.User] {
	users := state.UserList()
	var reserved []int // positions in users
	for _, u := range account.ReservedUsers() {
		if _, ok := state.User(u.Name); ok {
			reserved = append(reserved, sort.Search(users.Len(), func(i int) bool { return users.At(i).Name >= u.Name }))
		}
	}
	slices.Sort(reserved)
	at := func(i int) *fsm.User {
		for _, skipped := range reserved {
			if skipped <= i {
				i++
			}
		}
		return users.At(i)
	}
	return Index[*fsm.User]{
		Field: "username", IDPrefix: "user-", Len: users.Len() - len(reserved), Record: searchedUser,
		Name:  func(i int) string { return at(i).Name },
		Value: at,
	}
}

func searchedUser(u *fsm.User) Record {
	return Record{
		"_id":       "user-" + u.Name,
		"username":  u.Name,
		"roles":     u.Roles,
		"full_name": optional(u.FullName),
		"email":     optional(u.Email),
		"enabled":   !u.Disabled,
	}
}

// optional returns an untyped nil for a nil pointer.
func optional(text *string) any {
	if text == nil {
		return nil
	}
	return *text
}
