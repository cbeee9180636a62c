package backup

import (
	"cmp"
	"encoding/json"
	"iter"
	"slices"

	"jeton/fsm"
)

// attributionKind is the kind of the fsm.Record that carries an attribution. No state has one.
const attributionKind = "attribution"

// attributionPrefix begins the line of such a record.
const attributionPrefix = `{"record":{"kind":"` + attributionKind + `",`

// attribution has the fields that ordinary records gained after feature level 4. The readers of
// that level refuse an unknown field, but count a record of an unknown kind. So a backup has these
// fields in separate records, and an earlier jeton backup inspect still reads it.
//
// An attribution holds for all records up to the next one, so most tokens need none.
type attribution struct {
	// GivenTo is a token's GivenTo, a user's Creator, or a trust's RunBy.
	GivenTo         fsm.Creator `json:"given_to,omitzero"`
	PreviousGivenTo fsm.Creator `json:"previous_given_to,omitzero"`
	Tracked         bool        `json:"tracked,omitempty"`
	Account         string      `json:"account,omitempty"` // of a used JWT
}

// withAttributions yields the records of a state as a backup has them. Below PeopleLevel it changes
// nothing, because such a backup is the way back to an earlier release.
func withAttributions(state *fsm.State) iter.Seq[fsm.Restorable] {
	if state.Level() < fsm.PeopleLevel {
		return state.Restorables
	}
	return func(yield func(fsm.Restorable) bool) {
		var current attribution
		for r := range usedJWTsByAccount(state) {
			if a, applies := detach(&r); applies && a != current {
				if current = a; !yield(a.record()) {
					return
				}
			}
			if s, has := detachSupplement(&r); has && !yield(s.record()) || !yield(r) {
				return
			}
		}
	}
}

// usedJWTsByAccount yields the records of a state, and the used JWTs last. In the order of their
// digests, nearly each would need a separate attribution.
func usedJWTsByAccount(state *fsm.State) iter.Seq[fsm.Restorable] {
	return func(yield func(fsm.Restorable) bool) {
		var used []*fsm.UsedJWT
		for r := range state.Restorables {
			if r.UsedJWT != nil {
				used = append(used, r.UsedJWT)
			} else if !yield(r) {
				return
			}
		}
		slices.SortStableFunc(used, func(a, b *fsm.UsedJWT) int { return cmp.Compare(a.Account, b.Account) })
		for _, u := range used {
			if !yield(fsm.Restorable{UsedJWT: u}) {
				return
			}
		}
	}
}

// detach returns a record's attribution, and replaces the record by a copy that lacks it.
func detach(r *fsm.Restorable) (a attribution, applies bool) {
	var nobody fsm.Creator
	switch {
	case r.ServiceToken != nil:
		t := *r.ServiceToken
		a.GivenTo, t.GivenTo = t.GivenTo, nobody
		a.Tracked, t.Tracked = t.Tracked, false
		if t.Previous != nil {
			t.Previous = new(*t.Previous)
			a.PreviousGivenTo, t.Previous.GivenTo = t.Previous.GivenTo, nobody
		}
		r.ServiceToken = &t
	case r.User != nil:
		r.User = new(*r.User)
		a.GivenTo, r.User.Creator = r.User.Creator, nobody
	case r.Trust != nil:
		r.Trust = new(*r.Trust)
		a.GivenTo, r.Trust.RunBy = r.Trust.RunBy, nobody
	case r.UsedJWT != nil:
		r.UsedJWT = new(*r.UsedJWT)
		a.Account, r.UsedJWT.Account = r.UsedJWT.Account, ""
	default:
		return a, false
	}
	return a, true
}

// attach reverses detach.
func (a attribution) attach(r *fsm.Restorable) {
	switch {
	case a == attribution{}: // a backup of level 5 has the fields in its records
	case r.ServiceToken != nil:
		r.ServiceToken.GivenTo, r.ServiceToken.Tracked = a.GivenTo, a.Tracked
		if previous := r.ServiceToken.Previous; previous != nil {
			previous.GivenTo = a.PreviousGivenTo
		}
	case r.User != nil:
		r.User.Creator = a.GivenTo
	case r.Trust != nil:
		r.Trust.RunBy = a.GivenTo
	case r.UsedJWT != nil:
		r.UsedJWT.Account = a.Account
	}
}

// record has a feature level, so that an earlier node refuses the backup and does not restore a part of it.
func (a attribution) record() fsm.Restorable {
	text, _ := json.Marshal(a) // strings and a bool
	return fsm.Restorable{Record: &fsm.Record{Kind: attributionKind, Fields: fsm.Fields{Level: fsm.PeopleLevel, JSON: text}}}
}

func isAttribution(r fsm.Restorable) bool {
	return r.Record != nil && (r.Record.Kind == attributionKind || r.Record.Kind == supplementKind)
}

func countAttributions(state *fsm.State) (n int) {
	for r := range withAttributions(state) {
		if isAttribution(r) {
			n++
		}
	}
	return n
}
