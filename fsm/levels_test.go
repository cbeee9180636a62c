package fsm

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

func TestEveryCommandHasALevelOfThisRelease(t *testing.T) {
	for _, c := range commands {
		if c.level < 1 || c.level > Level {
			t.Errorf("%s is of level %d, want 1 to %d", c.name, c.level, Level)
		}
	}
}

// everybody raises the level like a leader that has asked all members.
func (s *story) everybody() *RaiseLevel {
	c := &RaiseLevel{Level: Level}
	for m := range s.Current().Members() {
		c.Members = append(c.Members, m.ID)
	}
	return c
}

func TestTheLevelNeverDecreases(t *testing.T) {
	s := newStory(t)
	s.mustDo(bootstrap())
	want(t, "level of a new cluster", s.Current().Level(), 1)
	s.mustDo(s.everybody())
	want(t, "level", s.Current().Level(), Level)
	for _, level := range []int{Level, 1, 0, -1} {
		want(t, "the same or a lower one", s.do(&RaiseLevel{Level: level, Members: s.everybody().Members}), Unchanged)
	}
	want(t, "level after that", s.Current().Level(), Level)
}

// Between the leader's question and the entry another leader may have admitted a member,
// which was not asked.
func TestTheLevelIsNotRaisedIfANewMemberWasNotAsked(t *testing.T) {
	s := newStory(t)
	s.mustDo(bootstrap())
	raise := s.everybody()
	s.mustDo(&CreateJoinToken{Token: JoinToken{ID: "jt", Expires: 9}}, &AdmitMember{TokenID: "jt", Member: Member{ID: "new", Name: "new"}})
	want(t, "raise without the new member", s.do(raise), Changed)
	want(t, "level", s.Current().Level(), 1)
	s.mustDo(s.everybody())
}

func TestACommandAboveTheClustersLevelIsRefused(t *testing.T) {
	s := newStory(t)
	s.mustDo(bootstrap())
	state := *s.Current()
	later := &SetMemberVoting{}
	if err := state.reached(later, LevelOf(later)); !errors.Is(err, ErrAboveLevel) || !strings.Contains(err.Error(), "upgrade") {
		t.Errorf("got %v, want ErrAboveLevel", err)
	}
	state.level = Level
	if err := state.reached(later, LevelOf(later)); err != nil {
		t.Errorf("at its level: %v", err)
	}
	raise := encode(t, Proposal{ID: "raise", Command: s.everybody()})
	if err := s.Check(raise); err != nil {
		t.Errorf("the raise itself: %v", err)
	}
}

// A release that does not support a level stops at the entry that raises it, at commands
// of that level, and at a snapshot of such a cluster. It skips none of them.
func TestAMachineOfAnOlderReleaseStopsAtANewerLevel(t *testing.T) {
	s := newStory(t)
	s.mustDo(bootstrap())
	before := saved(t, s.Machine)
	raise := encode(t, Proposal{ID: "raise", Seen: 1, Command: s.everybody()})

	older := NewOfLevel(Level - 1)
	if err := older.Restore(bytes.NewReader(before)); err != nil {
		t.Fatal(err)
	}
	for what, err := range map[string]error{
		"check":   older.Check(raise),
		"apply":   older.Apply(2, raise),
		"restore": older.Restore(bytes.NewReader(saved(t, func() *Machine { s.mustDo(s.everybody()); return s.Machine }()))),
	} {
		if !errors.Is(err, ErrUnreadable) || !strings.Contains(err.Error(), "run a newer release") {
			t.Errorf("%s: got %v, want ErrUnreadable", what, err)
		}
	}
	want(t, "index of the older machine", older.Index(), 1)

	far := encode(t, Proposal{ID: "far", Seen: 2, Command: &RaiseLevel{Level: Level + 1}})
	if err := s.Apply(3, far); !errors.Is(err, ErrUnreadable) {
		t.Errorf("a level that this release does not know: got %v, want ErrUnreadable", err)
	}
}
