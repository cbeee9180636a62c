package tokens

import (
	"maps"
	"slices"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
)

// trail has the users and accounts that somebody could act as, directly or by way of each other.
type trail struct {
	// through has the credential that leads to each principal, and "" for somebody's own names.
	through map[string]string
	// gone are the deleted users and accounts off the trail that records still name. Nothing says who created them.
	gone []string
}

// reaches reports whether one of the authors is on the trail, and through what. It prefers somebody's own names.
func (t trail) reaches(authors ...fsm.Creator) (through string, found bool) {
	for _, author := range authors {
		if credential, on := t.through[author.Principal]; on && (!found || credential == "") {
			through, found = credential, true
		}
	}
	return through, found
}

// holdersOf returns everybody who is known to have had a value of the token. Some may be zero.
func holdersOf(t *fsm.ServiceToken) [3]fsm.Creator {
	holders := [3]fsm.Creator{t.Creator, t.GivenTo}
	if t.Previous != nil {
		holders[2] = t.Previous.GivenTo
	}
	return holders
}

// trail reads each visible record once, and then searches breadth first. It also follows tokens that have
// expired, or that others have rotated since their creation, because what was created with a token outlives it.
func (q *creatorSearch) trail() trail {
	links, authors := map[string]map[string]string{}, map[fsm.Creator]bool{} // links[author][actsAs] is a credential
	link := func(by []fsm.Creator, noun, name string, actsAs ...string) {
		for _, author := range by {
			if authors[author] = true; links[author.Principal] == nil {
				links[author.Principal] = map[string]string{}
			}
			for _, principal := range actsAs {
				if known := links[author.Principal]; known[principal] == "" {
					known[principal] = noun + " " + name
				}
			}
		}
	}
	for t := range visibleTokens(q.visible, q.state, "") {
		holders := holdersOf(&t)
		link(holders[:], "service token", t.Account+"/"+t.Name, t.Account)
	}
	for r := range q.others() {
		link(r.authors, r.Noun(), r.Name, r.actsAs...)
	}

	t, queue := trail{through: map[string]string{}}, slices.Sorted(maps.Keys(q.principals))
	for _, own := range queue {
		t.through[own] = ""
	}
	for ; len(queue) > 0; queue = queue[1:] {
		next := links[queue[0]]
		for _, principal := range slices.Sorted(maps.Keys(next)) { // so that every node shows the same way
			if _, seen := t.through[principal]; !seen {
				t.through[principal], queue = next[principal], append(queue, principal)
			}
		}
	}
	for author := range authors {
		if _, on := t.through[author.Principal]; !on && q.isDeleted(author) {
			t.gone = append(t.gone, author.Principal)
		}
	}
	slices.Sort(t.gone)
	return t
}

// isDeleted reports whether the caller may know that a local user or an account no longer exists.
func (q *creatorSearch) isDeleted(c fsm.Creator) bool {
	switch c.Realm {
	case auth.RealmNative.Name:
		_, exists := q.state.User(c.Principal)
		return !exists && q.caller.May(account.ActionGetUser)
	case auth.RealmServiceAccount.Name:
		_, exists := q.state.ServiceAccount(c.Principal)
		return !exists && account.BuiltInNamed(c.Principal) == nil && q.visible.Has(c.Principal)
	}
	return false
}
