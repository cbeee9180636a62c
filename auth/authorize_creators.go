package auth

import (
	"strings"

	"jeton/fsm"
	"jeton/model/account"
)

// Recipient returns the caller that has authenticated, and therefore sees the response.
func (id Identity) Recipient() fsm.Creator {
	if id.RunBy != nil {
		return fsm.Creator{Principal: id.RunBy.Username, Realm: id.RunBy.Realm.Name}
	}
	return id.Creator()
}

// RecipientIfRunAs is recipient for a record that has its creator already. It is zero unless the two differ.
func (id Identity) RecipientIfRunAs() fsm.Creator {
	if id.RunBy == nil {
		return fsm.Creator{}
	}
	return id.Recipient()
}

// RealmLocal is the realm of what the program that runs a node creates by itself.
const RealmLocal = "_local"

// JoinTokenOf returns a join token that has only its creator, the caller.
func JoinTokenOf(who Identity) fsm.JoinToken {
	return fsm.JoinToken{Creator: who.Creator(), UserID: who.userID, RunBy: who.runner}
}

// EnrollmentStringOf returns the record of an enrollment string that has only its creator, the caller.
func EnrollmentStringOf(who Identity) fsm.EnrollmentString {
	return fsm.EnrollmentString{Creator: who.Creator(), UserID: who.userID, RunBy: who.runner}
}

// CreatorMayInvite reports whether the creator of a join token could still create it, if
// necessary by running as another user: when a user is deleted, their join tokens must
// end too.
func (d *Directory) CreatorMayInvite(state *fsm.State, t *fsm.JoinToken) bool {
	return d.authorsMay(state, t.Creator, t.UserID, t.RunBy, func(who Identity) bool { return who.May(account.ActionCreateJoinToken) })
}

// CreatorMayEnroll reports whether the creator of a string could still create or rotate its token.
func (d *Directory) CreatorMayEnroll(state *fsm.State, e *fsm.EnrollmentString) bool {
	namespace, _, _ := strings.Cut(e.Account, "/")
	return d.authorsMay(state, e.Creator, e.UserID, e.RunBy, func(who Identity) bool {
		may := func(action string) bool {
			return d.JudgeClaim(state, who, Claim{Action: account.TokenAction(namespace, action), Accounts: []string{e.Account}}) == nil
		}
		return may(account.ActionCreateServiceToken) || may(account.ActionRotateServiceToken)
	})
}

// authorsMay is CreatorMay, and also requires that by, unless it is nil, may still run as the creator.
func (d *Directory) authorsMay(state *fsm.State, creator fsm.Creator, userID string, by *fsm.Owner, may func(Identity) bool) bool {
	if by != nil {
		runner := fsm.Creator{Principal: by.Username, Realm: by.Realm}
		if !d.CreatorMay(state, runner, userIDOf(*by), func(who Identity) bool { return who.privileges.RunsAs(creator.Principal) }) {
			return false
		}
	}
	return d.CreatorMay(state, creator, userID, may)
}

// CreatorMay reports whether the creator still exists and may returns true for it. File
// users and the program that runs a node are known to one node only, so they are always
// accepted. An empty userID matches every user.
func (d *Directory) CreatorMay(state *fsm.State, creator fsm.Creator, userID string, may func(Identity) bool) bool {
	var who Identity
	switch creator.Realm {
	case RealmNative.Name, RealmReserved.Name:
		u, ok := state.User(creator.Principal)
		if !ok || u.Disabled || userID != "" && userID != u.ID {
			return false
		}
		who = d.userIdentity(state, u)
	case RealmServiceAccount.Name:
		who, _ = d.serviceAccount(state, creator.Principal, account.BuiltInNamed(creator.Principal), TokenRef{})
	case RealmPeople.Name:
		// A join token does not record its session, so the person's last sign-in stands in for it.
		c := personCredentialOf(creator.Principal, userID, "")
		if p, known := state.Person(c.id); known {
			c.signIn = signInOf(&p.Claims)
		}
		who, _ = c.identify(d, state)
	case RealmFile.Name, RealmLocal:
		return true
	default:
		return false
	}
	return may(who)
}
