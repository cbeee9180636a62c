package fsm

import "testing"

func TestAWatcherGetsTheStateBetweenTheEntriesOfOneIndex(t *testing.T) {
	s := newStory(t)
	create := func(name string) []byte {
		return encode(t, Proposal{ID: name, Command: &CreateServiceToken{Token: token("elastic/kibana", name)}})
	}
	var before *State
	defer s.Watch("b", func(a Applied) {
		before = a.Before
		want(t, "code", a.Code, OK)
		wantNames(t, a.After, "elastic/kibana", "a", "b")
	})()
	if err := s.Apply(1, create("a"), create("b"), create("c")); err != nil {
		t.Fatal(err)
	}
	wantNames(t, before, "elastic/kibana", "a")
	wantNames(t, s.Current(), "elastic/kibana", "a", "b", "c")
}
