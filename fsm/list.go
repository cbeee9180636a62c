package fsm

import (
	"iter"
	"sort"
	"strings"
)

// List is a range of a State's records in the order of their keys. It copies nothing, and finds
// its length or the record at a position in logarithmic time, so a page of it costs about the
// same however many records there are.
type List[T any] struct {
	size int
	at   func(int) T
}

// Len is the number of records.
func (l List[T]) Len() int { return l.size }

// At returns the record at a position, which must be below Len.
func (l List[T]) At(i int) T { return l.at(i) }

// UserList is Users as a List.
func (s *State) UserList() List[*User] { return listOf(s.users, "") }

// RoleList is Roles as a List.
func (s *State) RoleList() List[*Role] { return listOf(s.roles, "") }

// ServiceAccountList is ServiceAccounts as a List.
func (s *State) ServiceAccountList() List[*ServiceAccount] { return listOf(s.serviceAccounts, "") }

// ServiceTokenList is ServiceTokens as a List, or AllServiceTokens if account is "".
func (s *State) ServiceTokenList(account string) List[ServiceToken] {
	if account != "" {
		account += "/"
	}
	packed := listOf(s.tokens, account)
	return List[ServiceToken]{packed.size, func(i int) ServiceToken { return packed.at(i).unpack() }}
}

// ServiceAccountsIn yields the service accounts of a namespace in the order of their names.
func (s *State) ServiceAccountsIn(namespace string) iter.Seq[*ServiceAccount] {
	return walk(s.serviceAccounts, namespace+"/")
}

// ApplicationPrivilegesOf yields an application's privileges in the order of their names.
func (s *State) ApplicationPrivilegesOf(application string) iter.Seq[*ApplicationPrivilege] {
	return walk(s.privileges, privilegeKey(application, ""))
}

// listOf returns the records whose keys begin with prefix.
func listOf[T keyed](t *tree[T], prefix string) List[T] {
	first := countBefore(t, prefix)
	return List[T]{countThrough(t, prefix) - first, func(i int) T { return recordAt(t, first+i) }}
}

// countBefore counts the records whose keys are smaller than key.
func countBefore[T keyed](t *tree[T], key string) int {
	return countUntil(t, func(k string) bool { return k >= key })
}

// countThrough counts the records up to the last one whose key begins with prefix.
func countThrough[T keyed](t *tree[T], prefix string) int {
	return countUntil(t, func(k string) bool { return k > prefix && !strings.HasPrefix(k, prefix) })
}

// countUntil counts the records before the first key for which reached is true. It must be true
// for all later keys too.
func countUntil[T keyed](t *tree[T], reached func(key string) bool) (n int) {
	if t == nil {
		return 0
	}
	for t.children != nil {
		i := max(0, sort.Search(len(t.keys), func(i int) bool { return reached(t.keys[i]) })-1)
		for _, c := range t.children[:i] {
			n += c.size
		}
		t = t.children[i]
	}
	return n + sort.Search(len(t.records), func(i int) bool { return reached(t.records[i].key()) })
}

// sumOf adds the amounts of the records whose keys begin with prefix.
func sumOf[T keyed](t *tree[T], prefix string) int64 {
	return sumOfFirst(t, countThrough(t, prefix)) - sumOfFirst(t, countBefore(t, prefix))
}

// sumOfFirst adds the amounts of the first n records.
func sumOfFirst[T keyed](t *tree[T], n int) (sum int64) {
	if n == 0 {
		return 0
	}
	for t.children != nil {
		children := t.children
		for ; n > children[0].size; children = children[1:] {
			n, sum = n-children[0].size, sum+children[0].sum
		}
		t = children[0]
	}
	for _, record := range t.records[:n] {
		sum += amountOf(record)
	}
	return sum
}

// recordAt returns the record at a position.
func recordAt[T keyed](t *tree[T], i int) T {
	for t.children != nil {
		children := t.children
		for ; i >= children[0].size; children = children[1:] {
			i -= children[0].size
		}
		t = children[0]
	}
	return t.records[i]
}
