package calls

import (
	"strings"

	"jeton/auth/budget"
	"jeton/fsm"
	"jeton/model/clustersettings"
	"jeton/model/person"
	"jeton/model/service"
)

// maxPendingBytes bounds the counts that wait for a flush, for the services of one budget.
const maxPendingBytes = 8 << 20

// size is about the memory of a row, and what the state charges for it.
func (k kind) size() int64 {
	const overhead = 264
	return int64(overhead + len(k.service) + len(k.Account) + len(k.Rule) + len(k.Method) + len(k.Path) + len(k.Address) + len(k.Token) +
		len(k.Reason) + len(k.TokenName) + len(k.Fingerprint) + len(k.Claimed))
}

// otherKey returns the key under which calls are counted if there is no room for their own. A service has
// one such row for each outcome.
func otherKey(k fsm.CallKey) fsm.CallKey {
	if k.Rule == "" {
		return fsm.CallKey{Account: service.OtherCallers}
	}
	return fsm.CallKey{Account: service.OtherCallers, Rule: service.OtherCallers}
}

// parties names the budgets of a service and of its caller. Unknown callers have the budget "". All admitted people
// together count as one budget. Refused ones count as unknown, because anybody who signs in can be one.
type parties struct{ owner, caller string }

func partiesOf(budgets *budget.Table, service string, key fsm.CallKey) parties {
	p := parties{owner: budgets.Of(service).Name}
	switch {
	case !person.IsPrincipal(key.Account):
		p.caller = budgets.Of(key.Account).Name
	case key.Rule != "":
		p.caller = person.Realm
	}
	return p
}

// ledger counts the bytes of rows. The entry of an owner with itself has those of all its callers.
type ledger map[parties]int64

// fits reports whether a row stays within its owner's limit. The callers of one other budget get only half
// of that, so that they cannot hide all others.
func (l ledger) fits(p parties, bytes, limit int64) bool {
	return l[parties{p.owner, p.owner}]+bytes <= limit && (p.caller == p.owner || l[p]+bytes <= limit/2)
}

func (l ledger) add(p parties, bytes int64) {
	if l[p] += bytes; l[p] == 0 {
		delete(l, p)
	}
	if p.caller != p.owner {
		l.add(parties{p.owner, p.owner}, bytes)
	}
}

// room decides which new rows of one batch the state gets. That happens outside the log, so each node can
// pass a limit by one batch.
type room struct {
	state   *fsm.State
	budgets *budget.Table
	stored  ledger
	free    map[string]int64 // by budget
	read    map[string]bool  // the namespaces whose rows are in stored
	closed  bool             // the node's memory has no room for new rows

	last caller
	rows map[fsm.CallKey]bool // of last
}

func newRoom(state *fsm.State, budgets *budget.Table) *room {
	return &room{state: state, budgets: budgets, stored: ledger{}, free: map[string]int64{}, read: map[string]bool{}}
}

// admits reports whether the state has the row, or room for it. Rows take at most an eighth of a budget, and
// never its last tenth, which the owner needs to change its rules.
func (r *room) admits(k kind) bool {
	if k.Account == service.OtherCallers || r.has(k) {
		return true
	}
	if r.closed {
		return false
	}
	whole, enforced := clustersettings.BudgetOf(r.state)
	p, limit := partiesOf(r.budgets, k.service, k.CallKey), whole/8
	all := parties{p.owner, p.owner}
	if _, known := r.free[p.owner]; !known {
		r.stored[all] = r.budgets.UsedBy(r.state, k.service, fsm.UsageOfCallers)
		r.free[p.owner] = whole - whole/10 - r.budgets.Used(r.state, k.service)
	}
	if enforced && r.free[p.owner] < k.size() || !r.stored.fits(all, k.size(), limit) {
		return false
	}
	if p != all && r.stored[all]+k.size() > limit/2 {
		r.readForeign(k.service)
	}
	if !r.stored.fits(p, k.size(), limit) {
		return false
	}
	r.stored.add(p, k.size())
	r.free[p.owner] -= k.size()
	return true
}

func (r *room) has(k kind) bool {
	if who := (caller{k.service, k.Account}); who != r.last {
		r.last, r.rows = who, map[fsm.CallKey]bool{}
		for _, row := range r.state.CallsBy(k.service, k.Account) {
			_, key := row.Key()
			r.rows[key] = true
		}
	}
	return r.rows[k.CallKey]
}

// readForeign counts the rows of other budgets' callers in the namespace of a service.
func (r *room) readForeign(service string) {
	namespace, _, _ := strings.Cut(service, "/")
	if r.read[namespace] {
		return
	}
	r.read[namespace] = true
	for service := range r.state.Owners(fsm.UsageOfCallers, namespace+"/") {
		for row := range r.state.Callers(service) {
			_, key := row.Key()
			if p := partiesOf(r.budgets, service, key); p.caller != p.owner {
				r.stored[p] += kind{service: service, CallKey: key}.size()
			}
		}
	}
}
