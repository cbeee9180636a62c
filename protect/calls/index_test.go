package calls

import (
	"slices"
	"testing"

	"jeton/fsm"
	"jeton/model/service"
)

func TestTheIndexFindsEveryServiceThatNamesTheCaller(t *testing.T) {
	s, index := newState(t), RuleIndex{}
	put := func(name, rule string) {
		text := `{"allow":{"rule":{` + rule + `}}}`
		s.do(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: name, Fields: fsm.Fields{Level: 4, JSON: []byte(text)}}})
	}
	expect := func(want ...string) {
		t.Helper()
		var got []string
		for _, record := range index.Candidates(s.Current(), service.Caller{Account: "shop/web", Roles: []string{`a"b`, "<c*d>"}}) {
			got = append(got, record.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	put("a/name", `"accounts":["shop/web","shop/*"]`)
	put("b/any", `"accounts":["*/web"]`)
	put("c/whole", `"accounts":["shop/web*"]`)
	put("d/quote", `"roles":["a\"b"]`)
	put("e/star", `"roles":["\u003cc*d\u003e"]`)
	put("f/other", `"accounts":["shop/web2","bank/*"],"paths":["/*"]`)
	expect("a/name", "b/any", "c/whole", "d/quote", "e/star")

	put("f/other", `"accounts":["sh*/w*"]`)
	s.do(&fsm.DeleteRecord{Kind: fsm.ServiceKind, Name: "a/name"})
	expect("b/any", "c/whole", "d/quote", "e/star", "f/other")

	index.size = maxIndexed
	put("g/unread", `"accounts":["bank/web"]`)
	expect("b/any", "c/whole", "d/quote", "e/star", "f/other", "g/unread")
}
