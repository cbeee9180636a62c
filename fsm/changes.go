package fsm

import "slices"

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

// difference returns the records that are only in a, and those that are only in b. It does not look
// into the nodes that both trees share, so its cost follows the size of the change.
func difference[T comparableKeyed](a, b *tree[T]) (onlyA, onlyB []T) {
	// descend collects the records of the leaves, and returns the children of the other nodes.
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
	return withoutShared(onlyA, onlyB)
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
