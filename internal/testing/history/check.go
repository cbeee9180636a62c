package history

import (
	"cmp"
	"slices"
	"time"
)

// Check returns the answers that break a guarantee, ordered by the start of their request:
//
//   - revocation: a key was accepted although it had been revoked before the request
//     began, and nobody can have created it again. A key that nobody began to create counts
//     as revoked before the history began.
//   - creation: a key was refused although it had been created before the request began,
//     and nobody began to revoke it before the request ended.
//   - list: a list has a name that had been revoked, or lacks one that had been created.
//   - closing: a request was still open CloseWithin after its key had been revoked. A request
//     that was aborted while its key was valid breaks the rule creation.
//   - learning: a revoked key was accepted by a node or guard that had obtained a lease since.
//
// A warning excuses a revoked key at the services that it names, until their times, from the
// rules revocation and closing.
//
// It takes O(n·log n), where n includes every name in every list. A revoked key that a service
// with an outage accepts is also compared with each of its revocations.
func Check(ops []Op) []Violation {
	b := newBook(ops)
	var found []Violation
	for _, op := range ops {
		if op.Kind == Authenticate && (op.Outcome == OK || op.Outcome == Refused) {
			found = append(found, b.authentication(op)...)
		}
	}
	found = append(found, b.lists(ops)...)
	found = append(found, b.openRequests(ops)...)
	slices.SortStableFunc(found, func(x, y Violation) int { return cmp.Compare(x.Op.Start, y.Op.Start) })
	return found
}

// record has the operations on one secret or thing.
type record struct{ creates, deletes track }

// book has the records of a history. A delete of a thing is in the thing's
// record only, a create of a secret in both.
type book struct {
	ops     []Op
	records map[id]*record
	leases  map[string]*track // by node or guard
}

func newBook(ops []Op) *book {
	b := &book{ops: ops, records: map[id]*record{}, leases: map[string]*track{}}
	for i, op := range ops {
		if !op.possible() {
			continue
		}
		switch id := op.id(); op.Kind {
		case Create:
			b.record(id).creates.add(i)
			if thing := id.thing(); thing != id {
				b.record(thing).creates.add(i)
			}
		case Delete:
			b.record(id).deletes.add(i)
		case Lease:
			b.leases[op.Node] = cmp.Or(b.leases[op.Node], new(track))
			b.leases[op.Node].add(i)
		}
	}
	for _, r := range b.records {
		r.creates.settle(ops)
		r.deletes.settle(ops)
	}
	for _, leases := range b.leases {
		leases.settle(ops)
	}
	return b
}

func (b *book) record(id id) *record {
	r := b.records[id]
	if r == nil {
		r = &record{}
		b.records[id] = r
	}
	return r
}

// tracks returns the creates of the id, and the deletes of it and of its thing.
func (b *book) tracks(id id) (creates *track, deletes [2]*track) {
	var nothing record
	own, thing := &nothing, &nothing
	if r := b.records[id]; r != nil {
		own = r
	}
	if r := b.records[id.thing()]; r != nil {
		thing = r
	}
	return &own.creates, [2]*track{&own.deletes, &thing.deletes}
}

// forbidden reports whether an answer in this interval must not show the id, and because of
// which delete; -1 if nobody had begun to create the id.
func (b *book) forbidden(id id, start, end time.Duration) (because int, is bool) {
	creates, deletes := b.tracks(id)
	if !creates.possible(-1, end) {
		return -1, true
	}
	for _, d := range deletes {
		if gone := d.before(start); gone >= 0 && !creates.possible(b.ops[gone].Start, end) {
			return gone, true
		}
	}
	return -1, false
}

// demanded reports whether an answer in this interval must show the id, and because of which
// create.
func (b *book) demanded(id id, start, end time.Duration) (because int, is bool) {
	creates, deletes := b.tracks(id)
	made := creates.before(start)
	if made < 0 {
		return -1, false
	}
	for _, d := range deletes {
		if d.possible(b.ops[made].Start, end) {
			return -1, false
		}
	}
	return made, true
}

// authentication checks the answer to an authentication.
func (b *book) authentication(op Op) []Violation {
	if op.Outcome == Refused {
		if because, is := b.demanded(op.id(), op.Start, op.End); is {
			return []Violation{b.violation("creation", op, "", because)}
		}
		return nil
	}
	if because, is := b.unwarned(op, op.Start); is {
		return []Violation{b.violation("revocation", op, "", because)}
	}
	if because, is := b.learned(op); is {
		return []Violation{b.violation("learning", op, "", because)}
	}
	return nil
}

func (b *book) violation(rule string, op Op, name string, because int) Violation {
	v := Violation{Rule: rule, Op: op, Name: name}
	if because >= 0 {
		v.Because = &b.ops[because]
	}
	return v
}
