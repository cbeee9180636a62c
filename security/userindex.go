package security

import (
	"slices"
	"sort"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/query"
)

// nativeUsers returns the index of the native users. It leaves out the records of reserved users,
// which the state keeps among them.
func nativeUsers(state *fsm.State) query.Index[User] {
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
	return query.Index[User]{
		Field: "username", IDPrefix: "user-", Len: users.Len() - len(reserved), Record: searchedUser,
		Name:  func(i int) string { return at(i).Name },
		Value: func(i int) User { return nativeUser(at(i)) },
	}
}
