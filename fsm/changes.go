package fsm

import (
	"reflect"
	"slices"
)

// ChangesSince returns the trusts that only the other version has, and those that only this one
// has. A trust that was replaced is in both lists. Either version may be the newer one.
func (v TrustsVersion) ChangesSince(other TrustsVersion) (removed, added []*Trust) {
	return difference(other.trusts, v.trusts)
}

// AccountsVersion is a key for what is derived from the service accounts.
type AccountsVersion struct{ accounts *tree[*ServiceAccount] }

// AccountsVersion changes with every service account.
func (s *State) AccountsVersion() AccountsVersion { return AccountsVersion{s.serviceAccounts} }

// ChangesSince returns the records that only the other version has, and those that only this one has.
func (v AccountsVersion) ChangesSince(other AccountsVersion) (removed, added []*ServiceAccount) {
	return difference(other.accounts, v.accounts)
}

// ChangesSince returns the records that only the other version has, and those that only this one has.
func (v RecordsVersion) ChangesSince(other RecordsVersion) (removed, added []*Record) {
	return difference(other.root, v.root)
}

// RolesVersion is a key for what is derived from the roles.
type RolesVersion struct{ roles *tree[*Role] }

// RolesVersion changes with every role.
func (s *State) RolesVersion() RolesVersion { return RolesVersion{s.roles} }

// AnyIssuer stands for all issuers in the result of ChangedSince.
const AnyIssuer = "\x00issuer"

// maxComparedToken is the size of the largest token that ChangedSince copies to find out whether only its
// uses differ. Revocations wait for that.
const maxComparedToken = 1024

// ChangedSince returns the names of the records that can decide about a service account's request, and
// differ from an earlier state. A token is named ACCOUNT/NAME, an OAuth token by its id, and a trust by its
// account. New tokens are left out, and so are recorded uses unless the token is large. Instead of names, it
// reports all if anything differs that it does not look into.
func (s *State) ChangedSince(before *State) (names []string, all bool) {
	if s.unexamined() != before.unexamined() {
		return nil, true
	}
	tokens, _ := difference(before.tokens, s.tokens)
	tokens = slices.DeleteFunc(tokens, func(old PackedToken) bool {
		now, exists := get(s.tokens, old.key())
		return exists && len(old.Fields) <= maxComparedToken && old.withoutUses() == now.withoutUses()
	})
	oauthTokens, _ := difference(before.oauthTokens, s.oauthTokens)
	accounts, _ := difference(before.serviceAccounts, s.serviceAccounts)
	oldRoles, newRoles := difference(before.roles, s.roles)
	names = slices.Concat(recordKeys(tokens), recordKeys(oauthTokens), recordKeys(accounts), recordKeys(oldRoles), recordKeys(newRoles))
	records, _ := difference(before.records, s.records)
	for _, r := range records {
		names = append(names, r.Name)
	}
	for _, t := range slices.Concat(s.trustsVersion.ChangesSince(before.trustsVersion)) {
		names = append(names, t.Account)
	}
	if removed, added := difference(before.issuers, s.issuers); !slices.EqualFunc(removed, added, onlyConfirmed) {
		names = append(names, AnyIssuer)
	}
	// An account can lose thousands of trusts at once, and a sweep reads all its loans for each name.
	return slices.Compact(names), false
}

func (p PackedToken) withoutUses() PackedToken {
	t := p.unpack()
	if t.LastUsed = 0; t.Previous != nil {
		t.Previous.LastUsed = 0
	}
	return pack(&t)
}

// onlyConfirmed reports whether nothing happened to an issuer but fetches that found the same keys.
func onlyConfirmed(before, after *Issuer) bool {
	same := *after
	same.Version, same.Confirmed = before.Version, before.Confirmed
	return reflect.DeepEqual(before, &same)
}

// unexamined returns the state without the fields that ChangedSince compares or knows to be irrelevant. A
// new field therefore counts as relevant.
func (s *State) unexamined() State {
	rest := *s
	rest.tokens, rest.imported, rest.oauthTokens, rest.serviceAccounts, rest.roles, rest.records = nil, nil, nil, nil, nil, nil
	rest.issuers, rest.trusts, rest.trustsVersion = nil, nil, TrustsVersion{}

	rest.index, rest.users, rest.privileges, rest.members, rest.joinTokens = 0, nil, nil, nil, nil
	rest.byOwner, rest.replacementPairs, rest.usedJWTs, rest.calls, rest.callBatches, rest.stage = nil, nil, nil, nil, nil, nil
	rest.tallies, rest.unbudgeted, rest.budget, rest.people = nil, 0, budgetSetting{}, nil
	rest.enrollments, rest.oauthSince, rest.restoredServices = nil, 0, nil
	// Guards need their cached callers most while the nodes are being replaced or repaired.
	rest.ca, rest.rotation, rest.removed, rest.replicas, rest.repairs, rest.tenures = nil, nil, nil, nil, nil, nil
	rest.rootSecret, rest.rootSalts = nil, nil // they decide whom callers trust, not whom guards admit
	rest.lastRevocation, rest.outages, rest.guarded = 0, Outages{}, nil
	return rest
}

func recordKeys[T keyed](records []T) []string {
	keys := make([]string, len(records))
	for i, record := range records {
		keys[i] = record.key()
	}
	return keys
}

// difference returns the records that are only in a, and those that are only in b. It does not look
// into the nodes that both trees share, so its cost follows the size of the change.
func difference[T comparableKeyed](a, b *tree[T]) (onlyA, onlyB []T) {
	// descend collects the records of the leaves, and returns the children of the other nodes. All
	// leaves of a tree have the same depth, so the records stay in order.
	descend := func(nodes []*tree[T], records *[]T) (children []*tree[T]) {
		for _, n := range nodes {
			if n != nil {
				*records, children = append(*records, n.records...), append(children, n.children...)
			}
		}
		return children
	}
	for as, bs := []*tree[T]{a}, []*tree[T]{b}; len(as)+len(bs) > 0; {
		as, bs = withoutShared(as, bs)
		as, bs = descend(as, &onlyA), descend(bs, &onlyB)
	}
	return withoutEqual(onlyA, onlyB)
}

// withoutEqual is withoutShared for records in the order of their keys. It hashes none, because one import
// changes hundreds of leaves, and revocations wait for the comparison.
func withoutEqual[T comparableKeyed](a, b []T) (onlyA, onlyB []T) {
	for len(a) > 0 && len(b) > 0 {
		switch {
		case a[0] == b[0]:
			a, b = a[1:], b[1:]
		case a[0].key() < b[0].key():
			onlyA, a = append(onlyA, a[0]), a[1:]
		default:
			onlyB, b = append(onlyB, b[0]), b[1:]
		}
	}
	return append(onlyA, a...), append(onlyB, b...)
}

// withoutShared removes the elements that both lists have. Neither may repeat an element.
func withoutShared[E comparable](a, b []E) ([]E, []E) {
	if len(a) == 0 || len(b) == 0 {
		return a, b
	}
	count := make(map[E]int, len(a))
	for _, e := range slices.Concat(a, b) {
		count[e]++
	}
	shared := func(e E) bool { return count[e] > 1 }
	return slices.DeleteFunc(a, shared), slices.DeleteFunc(b, shared)
}
