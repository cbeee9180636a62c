package peer

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// state is a ReadState in which a thing exists or not.
type state struct {
	epoch uint64
	mode  ReadMode
	there bool
}

func (s state) Epoch() uint64  { return s.epoch }
func (s state) Mode() ReadMode { return s.mode }

// fakeSource is a ReadSource that records the calls in order.
type fakeSource struct {
	permit  ReadPermit
	here    state
	fresh   state
	unknown error // of CatchUp
	asked   []string
}

func (n *fakeSource) Permit() ReadPermit {
	n.asked = append(n.asked, "permit")
	return n.permit
}

func (n *fakeSource) Current() state {
	n.asked = append(n.asked, "state")
	return n.here
}

func (n *fakeSource) CatchUp(context.Context) (state, error) {
	n.asked = append(n.asked, "round")
	return n.fresh, n.unknown
}

// decide asks the node whether the thing exists.
func (n *fakeSource) decide(t interface{ Context() context.Context }) (ReadBasis, error) {
	return DecideFresh(t.Context(), n, func(s state) (bool, error) {
		n.asked = append(n.asked, "look")
		return s.there, nil
	})
}

func TestTheWaysToAYes(t *testing.T) {
	lease, stale, none := ReadPermit{Epoch: 1, Lease: true}, ReadPermit{Epoch: 1, Stale: true}, ReadPermit{Epoch: 1}
	for _, c := range []struct {
		about  string
		mode   ReadMode
		permit ReadPermit
		want   ReadBasis
	}{
		{"a lease holds", ModeLease, lease, ReadByLease},
		{"no lease holds", ModeLease, none, ReadByRound},
		{"only its age is still allowed", ModeLease, stale, ReadByRound},
		{"the lease is of another epoch", ModeLease, ReadPermit{Epoch: 2, Lease: true}, ReadByRound},
		{"the lease is of an earlier epoch", ModeLease, ReadPermit{Epoch: 0, Lease: true}, ReadByRound},
		{"nothing was ever granted", ModeLease, ReadPermit{}, ReadByRound},

		{"every answer is a round", ModeQuorum, lease, ReadByRound},
		{"every answer is a round, whatever is left of another mode", ModeQuorum, ReadPermit{Epoch: 1, Lease: true, Stale: true}, ReadByRound},

		{"stale answers are allowed, and a lease holds", ModeAvailable, lease, ReadByLease},
		{"stale answers are allowed, and both hold", ModeAvailable, ReadPermit{Epoch: 1, Lease: true, Stale: true}, ReadByLease},
		{"stale answers are allowed, and the age is not reached", ModeAvailable, stale, ReadByStale},
		{"stale answers are allowed, and the age is reached", ModeAvailable, none, ReadByRound},
		{"stale answers are allowed, of another epoch", ModeAvailable, ReadPermit{Epoch: 2, Stale: true}, ReadByRound},
	} {
		t.Run(c.about, func(t *testing.T) {
			n := &fakeSource{permit: c.permit, here: state{1, c.mode, true}, fresh: state{1, c.mode, true}}
			if got, err := n.decide(t); got != c.want || err != nil {
				t.Errorf("%q, %v; want %q", got, err, c.want)
			}
			if asked := slices.Contains(n.asked, "round"); asked != (c.want == ReadByRound) {
				t.Errorf("asked for %v", n.asked)
			}
		})
	}
}

func TestThePermitComesBeforeTheState(t *testing.T) {
	n := &fakeSource{permit: ReadPermit{Lease: true}, here: state{there: true}}
	if _, err := n.decide(t); err != nil {
		t.Fatal(err)
	}
	if want := []string{"permit", "state", "look"}; !slices.Equal(n.asked, want) {
		t.Errorf("%v, want %v", n.asked, want)
	}
}

func TestAMissIsCheckedAgainInAFreshState(t *testing.T) {
	for _, mode := range []ReadMode{ModeLease, ModeQuorum, ModeAvailable} {
		for _, permit := range []ReadPermit{{Lease: true}, {Stale: true}, {}} {
			n := &fakeSource{permit: permit, here: state{mode: mode}, fresh: state{mode: mode, there: true}}
			if how, err := n.decide(t); how != ReadByRound || err != nil {
				t.Errorf("created elsewhere: %q, %v", how, err)
			}
			n.fresh.there = false
			if how, err := n.decide(t); how != ReadByRound || !errors.Is(err, ErrMiss) {
				t.Errorf("nowhere: %q, %v", how, err)
			}
		}
	}
}

func TestANodeThatCannotCatchUpSaysNeitherYesNorNo(t *testing.T) {
	unknown := errors.New("no leader")
	n := &fakeSource{permit: ReadPermit{Stale: true}, here: state{there: true}, fresh: state{there: true}, unknown: unknown}
	if how, err := n.decide(t); how != "" || !errors.Is(err, unknown) || errors.Is(err, ErrMiss) {
		t.Errorf("%q, %v", how, err)
	}
}

func TestAnErrorOfTheLookupIsReturned(t *testing.T) {
	broken := errors.New("broken")
	for _, permit := range []ReadPermit{{Lease: true}, {}} {
		n := &fakeSource{permit: permit}
		looks := 0
		_, err := DecideFresh(t.Context(), n, func(state) (bool, error) {
			looks++
			return false, broken
		})
		if !errors.Is(err, broken) || errors.Is(err, ErrMiss) || looks != 1 {
			t.Errorf("%+v: %v after %d looks", permit, err, looks)
		}
	}
}

// world is a thing that is created and deleted, and a node that learns of it late. Something may
// happen at every step of a decision.
type world struct {
	there       bool // what was acknowledged to everybody
	was, wasNot bool // there, at some moment since the question
	mode        ReadMode
	permit      ReadPermit
	here        state
	unknown     error
	happens     []string
	rounds      int
}

// The possible events. The node's lease follows the protocol: a revocation is answered once the node
// has applied it or has no lease.
var happenings = map[string]func(w *world){
	"nothing":      func(*world) {},
	"it comes":     func(w *world) { w.there = true },
	"a lease ends": func(w *world) { w.permit.Lease = false },
	"the age is reached": func(w *world) {
		w.permit = ReadPermit{Epoch: w.permit.Epoch}
	},
	"it goes": func(w *world) {
		if w.permit.Lease && w.permit.Epoch == w.here.epoch {
			w.here.there = false
		}
		w.there = false
	},
	"the node hears, and gets a lease": func(w *world) {
		w.here.there = w.there
		w.permit = ReadPermit{Epoch: w.here.epoch, Lease: true, Stale: w.mode == ModeAvailable}
	},
	"an older state is restored, which has it":   func(w *world) { w.here = state{w.here.epoch + 1, w.mode, true} },
	"an older state is restored, which lacks it": func(w *world) { w.here = state{w.here.epoch + 1, w.mode, false} },
}

// step runs the next event.
func (w *world) step() {
	if len(w.happens) > 0 {
		happenings[w.happens[0]](w)
		w.happens = w.happens[1:]
	}
	w.was, w.wasNot = w.was || w.there, w.wasNot || !w.there
}

func (w *world) Permit() ReadPermit {
	w.step()
	defer w.step()
	return w.permit
}

func (w *world) Current() state {
	w.step()
	defer w.step()
	return w.here
}

func (w *world) CatchUp(context.Context) (state, error) {
	w.step()
	defer w.step()
	w.rounds++
	return state{w.here.epoch, w.mode, w.there}, w.unknown
}

func TestAnAnswerWasTrueAtSomeMomentAfterTheRequest(t *testing.T) {
	names := slices.Sorted(maps.Keys(happenings))
	rapid.Check(t, func(t *rapid.T) {
		w := &world{mode: ReadMode(rapid.IntRange(0, 2).Draw(t, "mode"))}
		w.here = state{1, w.mode, false}
		w.happens = rapid.SliceOfN(rapid.SampledFrom(names), 0, 12).Draw(t, "before the question")
		for len(w.happens) > 0 {
			w.step()
		}
		w.was, w.wasNot = w.there, !w.there
		if rapid.Bool().Draw(t, "no leader") {
			w.unknown = errors.New("no leader")
		}
		w.happens = rapid.SliceOfN(rapid.SampledFrom(names), 0, 6).Draw(t, "since the question")
		how, err := DecideFresh(t.Context(), w, func(s state) (bool, error) { return s.there, nil })
		switch {
		case err == nil && how != ReadByStale && !w.was:
			t.Fatalf("yes (%s) to what was gone before the question", how)
		case errors.Is(err, ErrMiss) && !w.wasNot:
			t.Fatalf("no (%s) to what was there all the time", how)
		case how == ReadByStale && w.mode != ModeAvailable, how == ReadByLease && w.mode == ModeQuorum:
			t.Fatalf("%s in mode %d", how, w.mode)
		case err != nil && w.rounds != 1:
			t.Fatalf("%v after %d rounds", err, w.rounds)
		case how == ReadByRound && w.unknown != nil, errors.Is(err, ErrMiss) && w.unknown != nil:
			t.Fatalf("%q, %v by a round that failed", how, err)
		}
	})
}
