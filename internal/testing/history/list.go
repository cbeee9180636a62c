package history

import (
	"cmp"
	"slices"
	"time"
)

// lists checks all lists in one pass through time. It keeps the names that a list might have
// to show, so a list costs only as much as the names that it has or should have.
func (b *book) lists(ops []Op) []Violation {
	var found []Violation
	alive := map[string]map[id]bool{} // by scope
	for _, e := range listEvents(ops) {
		op := ops[e.index]
		switch op.Kind {
		case Create:
			if alive[op.Scope] == nil {
				alive[op.Scope] = map[id]bool{}
			}
			alive[op.Scope][op.id().thing()] = true
		case Delete:
			// Earlier creates no longer require the name; a later one adds it again. A
			// delete that took no time may count as later than a list or create of the
			// same moment.
			if op.Start < op.End {
				delete(alive[op.Scope], op.id())
			}
		case List:
			found = append(found, b.extra(op)...)
			found = append(found, b.missing(op, alive[op.Scope])...)
		}
	}
	return found
}

// event is the moment at which an operation counts.
type event struct {
	at    time.Duration
	index int
}

// listEvents returns lists at their starts, and creates and deletes at the moments at which
// they were acknowledged. At the same moment, deletes are first and lists last, so that a
// name is kept in case of doubt.
func listEvents(ops []Op) []event {
	rank := map[Kind]int{Delete: 0, Create: 1, List: 2}
	var events []event
	for i, op := range ops {
		switch {
		case op.Kind == List && op.Outcome == OK:
			events = append(events, event{op.Start, i})
		case (op.Kind == Create || op.Kind == Delete) && op.acknowledged():
			events = append(events, event{op.End, i})
		}
	}
	slices.SortStableFunc(events, func(x, y event) int {
		return cmp.Or(cmp.Compare(x.at, y.at), cmp.Compare(rank[ops[x.index].Kind], rank[ops[y.index].Kind]))
	})
	return events
}

// extra returns the names that the list must not have.
func (b *book) extra(list Op) []Violation {
	var found []Violation
	for _, name := range list.Seen {
		if because, is := b.forbidden(id{list.Scope, name, ""}, list.Start, list.End); is {
			found = append(found, b.violation("list", list, name, because))
		}
	}
	return found
}

// missing returns the names that the list lacks, in their order.
func (b *book) missing(list Op, alive map[id]bool) []Violation {
	seen := make(map[string]bool, len(list.Seen))
	for _, name := range list.Seen {
		seen[name] = true
	}
	var found []Violation
	for thing := range alive {
		if seen[thing.name] {
			continue
		}
		if because, is := b.demanded(thing, list.Start, list.End); is {
			found = append(found, b.violation("list", list, thing.name, because))
		}
	}
	slices.SortFunc(found, func(x, y Violation) int { return cmp.Compare(x.Name, y.Name) })
	return found
}
