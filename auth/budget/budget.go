// Package budget decides which accounts and services share a budget, says how much of it they use, and
// bounds the changes that teams make. Package fsm counts the bytes, and enforces the bounds in the log.
package budget

import (
	"cmp"
	"slices"
	"strings"

	"jeton/fsm"
	"jeton/model/account"
)

// Budget belongs to a namespace, or to all namespaces that a pattern of a delegation covers.
type Budget struct {
	Name string // the namespace or the pattern

	prefix string // of all owners that it has
	whole  bool   // it has every owner with the prefix
}

// Table assigns each owner, which is the name of an account or a service, to exactly one budget.
//
// A team with the pattern shop-*/* can create any number of namespaces, so these share a budget. A
// namespace that some delegation names has its own, so that its team cannot use up that of another.
type Table struct {
	named  map[string]bool // the namespaces that a delegation names
	shared []pattern       // the narrowest first
}

type pattern struct {
	Budget
	matches func(owner string) bool
}

// NewTable returns the table for the patterns of all delegations.
func NewTable(patterns []string) *Table {
	t := &Table{named: map[string]bool{}}
	for _, text := range slices.Compact(slices.Sorted(slices.Values(patterns))) {
		prefix, matches := account.CompilePattern(text)
		if namespace, _, named := strings.Cut(prefix, "/"); named {
			t.named[namespace] = true
		} else if prefix != text { // otherwise it matches no account
			t.shared = append(t.shared, pattern{Budget{text, prefix, text == prefix+"*/*" || text == prefix+"*"}, matches})
		}
	}
	slices.SortStableFunc(t.shared, func(a, b pattern) int {
		return cmp.Or(len(b.prefix)-len(a.prefix), len(b.Name)-len(a.Name))
	})
	for i := range t.shared {
		p := &t.shared[i]
		p.whole = p.whole && !slices.ContainsFunc(t.shared[:i], func(other pattern) bool { return strings.HasPrefix(other.prefix, p.prefix) })
		for namespace := range t.named {
			p.whole = p.whole && !strings.HasPrefix(namespace, p.prefix)
		}
	}
	return t
}

// Of returns the budget of an owner.
func (t *Table) Of(owner string) Budget {
	own := ofNamespace(owner)
	if t.named[own.Name] || own.Name == account.ReservedNamespace {
		return own
	}
	for _, p := range t.shared {
		if strings.HasPrefix(owner, p.prefix) && p.matches(owner) {
			return p.Budget
		}
	}
	return own
}

func ofNamespace(owner string) Budget {
	namespace, _, _ := strings.Cut(owner, "/")
	return Budget{namespace, owner[:min(len(namespace)+1, len(owner))], true}
}

// Used returns the stored bytes of the owner's budget.
func (t *Table) Used(state *fsm.State, owner string) int64 { return t.stored(state, t.Of(owner)) }

// UsedBy returns the bytes of one kind in the owner's budget.
func (t *Table) UsedBy(state *fsm.State, owner string, kind fsm.Usage) int64 {
	return t.usage(state, t.Of(owner), kind)
}

func (t *Table) stored(state *fsm.State, b Budget) (total int64) {
	for kind := range fsm.UsageOfLogins {
		total += t.usage(state, b, kind)
	}
	return total
}

func (t *Table) usage(state *fsm.State, b Budget, kind fsm.Usage) (total int64) {
	if b.whole {
		return state.Usage(kind, b.prefix)
	}
	for owner, bytes := range state.Owners(kind, b.prefix) {
		if t.Of(owner) == b {
			total += bytes
		}
	}
	return total
}

// subject names the budget in a sentence.
func (b Budget) subject() string {
	if b.prefix == b.Name+"/" {
		return "the namespace [" + b.Name + "]"
	}
	return "the group of namespaces [" + b.Name + "]"
}
