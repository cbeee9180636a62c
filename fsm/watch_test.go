package fsm

import "testing"

func TestAWatcherGetsTheStateBetweenTheEntriesOfOneIndex(t *testing.T) {
	s := newStory(t)
	create := func(name string) []byte {
		return encode(t, Proposal{ID: name, Command: &CreateServiceToken{Token: token("elastic/kibana", name)}})
	}
	var seen Applied
	defer s.Watch("b", func(a Applied) { seen = a })()
	if err := s.Apply(1, create("a"), create("b"), create("c")); err != nil {
		t.Fatal(err)
	}
	want(t, "code", seen.Code, OK)
	wantNames(t, seen.Before, "elastic/kibana", "a")
	wantNames(t, seen.After, "elastic/kibana", "a", "b")
	wantNames(t, s.Current(), "elastic/kibana", "a", "b", "c")
}
