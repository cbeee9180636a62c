package calls

import (
	"bytes"
	"encoding/json"
	"iter"
	"maps"
	"slices"

	"jeton/fsm"
	"jeton/internal/text/wildcard"
	"jeton/model/service"
)

// An account's view has about this many bytes for the services of another budget, and of its own. Any team
// can write rules that name every account, and those must not make the views of all others large.
const maxForeignView, maxOwnView = 256 << 10, 4 << 20

// Searching this many bytes of a service counts as one byte of a view. Rules that name nobody must not make
// the views of other teams slow either.
const searchedPerByte = 8

// Account says what an account did call and, if it is enabled, what it may call. budgetOf returns the
// name of an account's or a service's budget.
func (r Report) Account(who service.Caller, enabled bool, policies Policies, budgetOf func(name string) string) service.AccountCalls {
	all := service.AccountCalls{Coverage: r.coverage(r.firstCounted(r.State.Records(fsm.ServiceKind))), MayCall: []service.Grant{}, Calls: []service.Calls{}}
	view := viewSize{own: budgetOf(who.Account), used: map[string]int{}}
	for _, c := range r.callsBy(who.Account) { // first, because they show what is in use
		const countsSize = 256
		if view.add(budgetOf(c.Service), countsSize+len(c.Service)+len(c.Rule)) {
			all.Calls = append(all.Calls, c)
		}
	}
	if enabled {
		all.MayCall, _ = r.grants(who, r.State.Records(fsm.ServiceKind), policies, budgetOf, view)
	}
	all.Truncated = slices.DeleteFunc(slices.Sorted(maps.Keys(view.used)), func(budget string) bool { return !view.full(budget) })
	return all
}

// grants returns the unexpired rules that admit the caller, as far as the view has room for them.
func (r Report) grants(who service.Caller, services iter.Seq[*fsm.Record], policies Policies, budgetOf func(name string) string, view viewSize) (grants []service.Grant, complete bool) {
	grants, complete = []service.Grant{}, true
	fits := func(budget string, size int) bool {
		hasRoom := view.add(budget, size)
		complete = complete && hasRoom
		return hasRoom
	}
	search := searchFor(who)
	for record := range services {
		if !mayName(record, who) {
			continue
		}
		budget := budgetOf(record.Name)
		if !fits(budget, len(record.Fields.JSON)/searchedPerByte) || !search(record) {
			continue
		}
		rules := policies(record.Name).At(r.Now).Naming(who)
		for _, name := range slices.Sorted(maps.Keys(rules)) {
			grant := service.Grant{Service: record.Name, Rule: name, Methods: rules[name].Methods, Paths: rules[name].Paths, Expires: rules[name].Expires}
			if fits(budget, sizeOf(grant)) {
				grants = append(grants, grant)
			}
		}
	}
	return grants, complete
}

// viewSize counts the bytes of an account's view for each budget.
type viewSize struct {
	own  string
	used map[string]int
}

// add counts an entry, and reports whether the view has room for it.
func (v viewSize) add(budget string, size int) bool {
	v.used[budget] += size
	return !v.full(budget)
}

func (v viewSize) full(budget string) bool {
	return v.used[budget] > maxOwnView || budget != v.own && v.used[budget] > maxForeignView
}

// sizeOf estimates the JSON of a grant.
func sizeOf(g service.Grant) int {
	size := len(`{"service":"","rule":""},`) + len(g.Service) + len(g.Rule)
	for _, value := range slices.Concat(g.Methods, g.Paths) {
		size += len(`"",`) + len(value)
	}
	return size
}

// mayName reports whether a service is worth a search for the caller. Names of accounts have no character
// that JSON escapes.
func mayName(record *fsm.Record, who service.Caller) bool {
	text := record.Fields.JSON
	return bytes.IndexByte(text, '*') >= 0 || bytes.Contains(text, []byte(who.Account)) || len(who.Roles) > 0 && bytes.Contains(text, []byte(`"roles"`))
}

// searchFor returns a function that reports whether the stored text of a service has the caller's name, a
// pattern that matches it, or one of its roles. Other services need not be compiled.
func searchFor(who service.Caller) func(*fsm.Record) bool {
	quote, names := []byte(`"`), map[string]bool{who.Account: true}
	for _, role := range who.Roles {
		names[storedRole(role)] = true
	}
	return func(record *fsm.Record) bool {
		for text := range bytes.SplitSeq(record.Fields.JSON, quote) {
			isPattern := bytes.IndexByte(text, '*') >= 0 && text[0] != '/' // of accounts, not of paths
			if names[string(text)] || isPattern && wildcard.MatchStars(string(text), who.Account) {
				return true
			}
		}
		return false
	}
}

// storedRole returns the beginning of a role's name in JSON. The search also splits at an escaped quote.
func storedRole(role string) string {
	encoded, _ := json.Marshal(role) // a string cannot fail
	first, _, _ := bytes.Cut(encoded[1:], []byte(`"`))
	return string(first)
}

// modeOf returns the mode of a service, and compiles it only if its text has the word observe.
func modeOf(record *fsm.Record, policies Policies) string {
	if !bytes.Contains(record.Fields.JSON, []byte(service.Observe)) {
		return service.Enforce
	}
	return policies(record.Name).Mode
}
