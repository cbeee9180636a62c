package auth

import (
	"reflect"
	"slices"

	"jeton/auth/budget"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/model/account"
	"jeton/model/resource"
)

// checkGrowth returns a *capacity.MemoryError if the state is too large for this node or a voter, and the command would enlarge it
// without taking access away. Like logSpace, it lists what it refuses, so that no new kind of login or revocation is refused by mistake.
func checkGrowth(watch *capacity.MemoryWatch, before *fsm.State, c fsm.Command, change budget.Change) error {
	if !canWait(before, c) {
		return nil
	}
	reading := watch.Read(before.Size()).Strictest()
	if !reading.Full() {
		return nil
	}
	after, _ := before.Try(c)
	switch {
	case after.Size() <= before.Size():
		return nil
	case !reducesAccess(before, after, c):
		return reading.Refusal("delete what is no longer needed (`jeton budget` shows the sizes)")
	case change.Owners != nil && reading.Overfull():
		return reading.Refusal("to take access away, remove a rule, delete the trust or disable the account, which always works")
	}
	return nil
}

func canWait(state *fsm.State, c fsm.Command) bool {
	switch c := c.(type) {
	case *fsm.CreateServiceToken, *fsm.ImportServiceTokens, *fsm.PutServiceAccount, *fsm.PutTrust, *fsm.PutRole,
		*fsm.PutRecord, *fsm.PutIssuer, *fsm.PutApplicationPrivilege:
		return true
	case *fsm.PutUser:
		return enlargesLargeUser(state, c.User)
	case *fsm.RotateServiceToken: // a token's first enrollment string is larger than the token
		_, enrolled := state.EnrollmentString(c.Account, c.Name)
		return c.Enrollment != nil && !enrolled
	}
	return false
}

// smallUser is the size up to which a user always passes, in bytes, so that an administrator can be added in an emergency.
const smallUser = 4 << 10

func enlargesLargeUser(state *fsm.State, user fsm.User) bool {
	if user.Size() <= smallUser {
		return false
	}
	known, exists := state.User(user.Name)
	if !exists {
		return true
	}
	user.Writers = known.Writers // a new password may add a writer, and must pass
	return user.Size() > known.Size()
}

// reducesAccess judges the states and not the request, because only a team's request has been judged before.
func reducesAccess(before, after *fsm.State, c fsm.Command) bool {
	narrowed := func(kind *resource.Kind, name resource.Name) bool {
		previous, existed := stored.Find(before, kind, name)
		next, _ := stored.Find(after, kind, name)
		return existed && stored.Reduces(kind, next.Settings, previous.Settings)
	}
	switch c := c.(type) {
	case *fsm.PutServiceAccount:
		return narrowed(resource.Accounts, resource.Accounts.Split(c.Account.Name))
	case *fsm.PutTrust:
		return narrowed(resource.Trusts, append(resource.Accounts.Split(c.Trust.Account), c.Trust.Name))
	case *fsm.PutRecord:
		kind := resource.Find(c.Record.Kind)
		return narrowed(kind, kind.Split(c.Record.Name))
	case *fsm.PutRole:
		previous, existed := before.Role(c.Role.Name)
		return existed && mayNarrowRole(previous, &c.Role)
	case *fsm.PutUser:
		previous, existed := before.User(c.User.Name)
		return existed && ((c.User.Disabled && !previous.Disabled) || !resource.Within(previous.Roles, c.User.Roles))
	case *fsm.PutApplicationPrivilege:
		previous, existed := before.ApplicationPrivilege(c.Privilege.Application, c.Privilege.Name)
		return existed && !resource.Within(previous.Actions, c.Privilege.Actions)
	case *fsm.PutIssuer:
		previous, existed := before.Issuer(c.Issuer.Name)
		next, _ := after.Issuer(c.Issuer.Name)
		return existed && mayNarrowIssuer(previous, next)
	}
	return false
}

// mayNarrowIssuer reports whether an issuer gets a new id, which revokes its logins, or loses a key. Fetching keys must
// keep working, so their CA can be replaced too.
func mayNarrowIssuer(previous, next *fsm.Issuer) bool {
	return next.ID != previous.ID || next.CA != previous.CA || slices.ContainsFunc(previous.Keys, func(key fsm.IssuerKey) bool {
		_, kept := next.Key(key.Thumbprint)
		return !kept
	})
}

// mayNarrowRole reports whether a role loses or changes any of its entries. It does not compare patterns, so it errs on
// the side of a revocation.
func mayNarrowRole(previous, next *fsm.Role) bool {
	a, errBefore := account.ParseDescriptor(nil, previous.Descriptor)
	b, errAfter := account.ParseDescriptor(nil, next.Descriptor)
	return errBefore != nil || errAfter != nil ||
		!resource.Within(a.Cluster, b.Cluster) || !resource.Within(a.RunAs, b.RunAs) || losesPattern(a.Global, b.Global) ||
		losesEntry(a.Indices, b.Indices) || losesEntry(a.Applications, b.Applications) ||
		losesEntry(a.RemoteIndices, b.RemoteIndices) || losesEntry(a.RemoteCluster, b.RemoteCluster)
}

func losesPattern(before, after account.Global) bool {
	for category, operations := range before {
		for operation, objects := range operations {
			for object, patterns := range objects {
				if !resource.Within(patterns, after[category][operation][object]) {
					return true
				}
			}
		}
	}
	return false
}

// losesEntry compares by position, so that its cost is linear.
func losesEntry[E any](before, after []E) bool {
	return len(after) < len(before) || !slices.EqualFunc(before, after[:len(before)], func(a, b E) bool { return reflect.DeepEqual(a, b) })
}

// CheckGrowth refuses in a dry run what a proposal would refuse for lack of memory.
func (s *Core) CheckGrowth(before *fsm.State, c fsm.Command, change budget.Change) error {
	return checkGrowth(s.proposer.memory, before, c, change)
}
