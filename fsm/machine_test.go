package fsm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
)

// Every command of this test adds one token, so every state must have as many tokens and
// outcomes as its index.
func TestReadersSeeWholeStatesWhileCommandsAreApplied(t *testing.T) {
	const last = 500
	s := newStory(t)
	ctx, applied := context.WithCancel(t.Context())
	readers := map[string]func(){
		"Current": func() {
			now := s.Current()
			want(t, "tokens in the state", len(names(now, fleet)), int(now.Index()))
		},
		"Snapshot": func() {
			other := New()
			if err := other.Restore(bytes.NewReader(saved(t, s.Machine))); err != nil {
				t.Error(err)
			}
			want(t, "tokens in the snapshot", len(names(other.Current(), fleet)), int(other.Index()))
			want(t, "outcomes in the snapshot", len(other.memory.outcomes), int(other.Index()))
		},
		"Outcome": func() {
			id := fmt.Sprintf("p%d", s.Index()+1)
			if o, known := s.Outcome(id); known && s.Index() < o.Index {
				t.Errorf("the outcome at %d was known before its state", o.Index)
			}
		},
		"Wait": func() {
			next := min(s.Index()+1, last)
			if err := s.Wait(t.Context(), next); err != nil || s.Index() < next {
				t.Errorf("waited for %d and found %d: %v", next, s.Index(), err)
			}
		},
		"Fingerprint": func() { s.Fingerprint() },
	}
	var wg sync.WaitGroup
	for _, read := range readers {
		wg.Go(func() {
			for ctx.Err() == nil {
				read()
			}
		})
	}
	for i := range last {
		s.mustDo(&CreateServiceToken{Token: token(fleet, fmt.Sprintf("t%d", i))})
	}
	applied()
	wg.Wait()
}

func TestDifferentStatesHaveDifferentFingerprints(t *testing.T) {
	a, b := newStory(t), newStory(t)
	a.mustDo(&CreateServiceToken{Token: token(fleet, "t1")})
	b.mustDo(&CreateServiceToken{Token: token(fleet, "t2")})
	index, digest := a.Fingerprint()
	want(t, "index", index, 1)
	if _, other := b.Fingerprint(); other == digest {
		t.Error("different states have the same fingerprint")
	}
}

func TestARepeatedProposalIsAppliedOnce(t *testing.T) {
	s := newStory(t)
	create := Proposal{ID: "create", Command: &CreateServiceToken{Token: token(fleet, "t1")}}
	want(t, "first", s.propose(create), OK)
	before := contentsOf(s.Current())
	want(t, "second", s.propose(create), OK)
	want(t, "index", s.Index(), 2)
	if o, _ := s.Outcome("create"); o.Index != 1 {
		t.Errorf("the outcome is of index %d, want the first application's", o.Index)
	}
	wantContents(t, contentsOf(s.Current()), before)
}

func TestALateCopyDoesNotUndoLaterChanges(t *testing.T) {
	s := newStory(t)
	create := Proposal{ID: "create", Command: &CreateServiceToken{Token: token(fleet, "t1")}}
	s.propose(create)
	s.mustDo(&DeleteServiceToken{Account: fleet, Name: "t1"})
	want(t, "second", s.propose(create), OK)
	wantNames(t, s.Current(), fleet)
}

func TestARefusedProposalStaysRefused(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: token(fleet, "t1")})
	late := Proposal{ID: "late", Command: &CreateServiceToken{Token: token(fleet, "t1")}}
	want(t, "first", s.propose(late), Exists)
	s.mustDo(&DeleteServiceToken{Account: fleet, Name: "t1"})
	want(t, "second, with the name free again", s.propose(late), Exists)
	wantNames(t, s.Current(), fleet)
}

func TestAnUnknownProposalHasNoOutcome(t *testing.T) {
	if o, known := New().Outcome("none"); known {
		t.Errorf("outcome %+v", o)
	}
}

// fill applies n proposals that change nothing.
func (s *story) fill(n int) {
	s.t.Helper()
	for range n {
		want(s.t, "filler", s.do(&DeleteServiceToken{Account: fleet, Name: "none"}), NotFound)
	}
}

func TestTheLastProposalsAreRemembered(t *testing.T) {
	s := newStory(t)
	s.fill(Remembered)
	if _, known := s.Outcome("p1"); !known {
		t.Errorf("the first of %d proposals is forgotten", Remembered)
	}
	want(t, "horizon", s.memory.horizon, 0)
	s.fill(1)
	if _, known := s.Outcome("p1"); known {
		t.Errorf("the first of %d proposals is still remembered", Remembered+1)
	}
	if _, known := s.Outcome("p2"); !known {
		t.Error("the second proposal is forgotten too early")
	}
	want(t, "horizon", s.memory.horizon, 1)
}

func TestAProposalWhoseOutcomeMayBeDroppedIsRefused(t *testing.T) {
	s := newStory(t)
	s.mustDo(&CreateServiceToken{Token: token(fleet, "t1")}, &DeleteServiceToken{Account: fleet, Name: "t1"})
	s.fill(Remembered)
	want(t, "horizon", s.memory.horizon, 2)

	again := Proposal{ID: "p1", Seen: 0, Command: &CreateServiceToken{Token: token(fleet, "t1")}}
	want(t, "the forgotten create, again", s.propose(again), Forgotten)
	wantNames(t, s.Current(), fleet)
	want(t, "once more", s.propose(again), Forgotten)
}

func TestTheHorizonIsExact(t *testing.T) {
	s := newStory(t)
	s.fill(Remembered + 5)
	// Each proposal drops one outcome more, so the horizon is read again.
	propose := func(id string, seen uint64) Code {
		return s.propose(Proposal{ID: id, Seen: seen, Command: &CreateServiceToken{Token: token(fleet, id)}})
	}
	want(t, "seen just below the horizon", propose("below", s.memory.horizon-1), Forgotten)
	want(t, "seen at the horizon", propose("at", s.memory.horizon), OK)
	wantNames(t, s.Current(), fleet, "at")
}

// This tests the reasoning in memory.go with proposers that lag behind, copies that
// arrive late and in any order, and more proposals than are remembered. No proposal is
// applied twice, however late its copies arrive, and a first attempt is refused only if
// its proposer lagged behind the horizon.
func TestNoProposalIsEverAppliedTwice(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			chance := rand.New(rand.NewPCG(seed, 0))
			s := newStory(t)
			type made struct {
				seen    uint64
				entry   []byte
				applied bool
			}
			proposals := make(map[string]*made)
			var ids []string
			refused := 0
			for index := uint64(1); index <= 3*Remembered; index++ {
				var id string
				if len(ids) > 0 && chance.IntN(4) == 0 {
					id = ids[chance.IntN(len(ids))]
				} else {
					id = fmt.Sprint("made at ", index)
					ids = append(ids, id)
					seen := index - 1
					if chance.IntN(10) == 0 {
						seen = chance.Uint64N(index)
					}
					command := &DeleteServiceToken{Account: fleet, Name: "none"}
					proposals[id] = &made{seen, encode(t, Proposal{ID: id, Seen: seen, Command: command}), false}
				}
				p, horizon := proposals[id], s.memory.horizon
				_, remembered := s.Outcome(id)
				if err := s.Apply(index, p.entry); err != nil {
					t.Fatal(err)
				}
				o, _ := s.Outcome(id)
				switch {
				case remembered && o.Index == index:
					t.Fatalf("%q: a remembered outcome was replaced", id)
				case remembered:
				case o.Code == Forgotten && p.seen >= horizon:
					t.Fatalf("%q of a proposer at %d was refused with the horizon at %d", id, p.seen, horizon)
				case o.Code == Forgotten:
					refused++
				case p.applied:
					t.Fatalf("%q was applied twice", id)
				default:
					p.applied = true
				}
			}
			if refused == 0 {
				t.Error("no proposal was ever refused; the test does not test anything")
			}
		})
	}
}

// wait calls Wait in the background; the channel has its result once it has returned.
func wait(ctx context.Context, m *Machine, index uint64) <-chan error {
	answer := make(chan error, 1)
	go func() { answer <- m.Wait(ctx, index) }()
	return answer
}

// settled returns how many waits have returned once all others are blocked.
func settled(answers []<-chan error) int {
	synctest.Wait()
	n := 0
	for _, a := range answers {
		n += len(a)
	}
	return n
}

func TestWaitReturnsAtOnceForAnAppliedIndex(t *testing.T) {
	s := newStory(t)
	s.fill(3)
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	for index := range uint64(4) {
		if err := s.Wait(cancelled, index); err != nil {
			t.Errorf("index %d: %v", index, err)
		}
	}
}

func TestEachWaiterWakesAtItsOwnIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStory(t)
		var answers []<-chan error
		for _, index := range []uint64{5, 1, 4, 2, 3, 3, 1, 5} {
			answers = append(answers, wait(t.Context(), s.Machine, index))
		}
		for index, woken := range []int{0, 2, 3, 5, 6, 8} {
			if index > 0 {
				s.fill(1)
			}
			want(t, "waiters woken", settled(answers), woken)
		}
		for _, a := range answers {
			if err := <-a; err != nil {
				t.Error(err)
			}
		}
		want(t, "waiters left behind", len(s.waiters), 0)
	})
}

func TestAWaiterFindsTheOutcomeAndTheStateItWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStory(t)
		done := wait(t.Context(), s.Machine, 1)
		synctest.Wait()
		s.mustDo(&CreateServiceToken{Token: token(fleet, "t1")})
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		if o, known := s.Outcome("p1"); !known || o.Code != OK {
			t.Errorf("outcome %+v, known is %v", o, known)
		}
		wantNames(t, s.Current(), fleet, "t1")
	})
}

func TestARestoreWakesWaitersToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ahead := newStory(t)
		ahead.fill(7)
		s := newStory(t)
		answers := []<-chan error{wait(t.Context(), s.Machine, 7), wait(t.Context(), s.Machine, 8)}
		synctest.Wait()
		s.restore(saved(t, ahead.Machine))
		want(t, "waiters woken", settled(answers), 1)
		s.fill(1)
		want(t, "waiters woken", settled(answers), 2)
	})
}

func TestACancelledWaiterLeavesNothingBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStory(t)
		var staying, leaving []<-chan error
		ctx, cancel := context.WithCancel(t.Context())
		for index := uint64(1); index <= 50; index++ {
			staying = append(staying, wait(t.Context(), s.Machine, index))
			leaving = append(leaving, wait(ctx, s.Machine, 51-index))
		}
		want(t, "woken before anything happened", settled(staying)+settled(leaving), 0)
		cancel()
		want(t, "cancelled", settled(leaving), 50)
		for _, a := range leaving {
			if err := <-a; !errors.Is(err, context.Canceled) {
				t.Fatalf("got %v, want the context's error", err)
			}
		}
		want(t, "waiters left", len(s.waiters), 50)
		for index := range 50 {
			s.fill(1)
			want(t, "woken", settled(staying), index+1)
		}
		want(t, "waiters left", len(s.waiters), 0)
	})
}

func TestEntriesAtOneIndexHaveOutcomesOfTheirOwn(t *testing.T) {
	s, create := newStory(t), &CreateServiceToken{Token: token(fleet, "a")}
	first, second := encode(t, Proposal{ID: "first", Command: create}), encode(t, Proposal{ID: "second", Command: create})
	want(t, "error", s.Apply(5, first, second, first), nil)
	for id, code := range map[string]Code{"first": OK, "second": Exists} {
		got, _ := s.Outcome(id)
		want(t, id, got, Outcome{ID: id, Index: 5, Code: code})
	}
}

func TestNoEntryAtAnIndexIsAppliedIfOneIsUnreadable(t *testing.T) {
	s := newStory(t)
	before := string(saved(t, s.Machine))
	if s.Apply(1, encode(t, Proposal{ID: "good", Command: &CreateServiceToken{Token: token(fleet, "a")}}), []byte("bad")) == nil {
		t.Error("no error")
	}
	want(t, "state", string(saved(t, s.Machine)), before)
}
