package fsm

import (
	"cmp"
	"slices"
)

// Writers are those who have changed a record, apart from its creator, the latest last. The last one alone
// would not do: a key that one of them added to an issuer survives the changes of the others. They are
// recorded from ClaimsLevel on, and are no part of an ETag.
type Writers []Creator

// maxWriters bounds Writers. It is part of the format, because Apply drops the earliest.
const maxWriters = 16

// Full reports whether earlier writers may have been dropped.
func (w Writers) Full() bool { return len(w) >= maxWriters }

// with returns the writers after a change by who, which is zero below ClaimsLevel.
func (w Writers) with(who, creator Creator) Writers {
	if who == (Creator{}) || who == creator {
		return w
	}
	others := slices.DeleteFunc(slices.Clone(w), func(c Creator) bool { return c == who })
	return append(others[max(0, len(others)-maxWriters+1):], who)
}

func (w Writers) bytes() (n int) {
	for _, c := range w {
		n += 2*stringOverhead + len(c.Principal) + len(c.Realm)
	}
	return n
}

// writersAfter returns the Writers of the trust that replaces t. A trust's Creator is its last writer.
func (s *State) writersAfter(t, replacement *Trust) Writers {
	if s.Level() < ClaimsLevel {
		return t.Writers
	}
	return t.Writers.with(cmp.Or(t.RunBy, t.Creator), cmp.Or(replacement.RunBy, replacement.Creator))
}

// Writers returns the address of the record's Writers, or nil if its kind has none.
func (r Restorable) Writers() *Writers {
	switch {
	case r.User != nil:
		return &r.User.Writers
	case r.Issuer != nil:
		return &r.Issuer.Writers
	case r.Trust != nil:
		return &r.Trust.Writers
	case r.Record != nil:
		return &r.Record.Writers
	}
	return nil
}
