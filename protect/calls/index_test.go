package calls

import (
	"fmt"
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
	if all := index.Candidates(s.Current(), service.Caller{Account: "bank/first"}); len(all) != 6 || index.services != nil {
		t.Errorf("the first account has %d candidates, or has built the index", len(all))
	}
	expect("a/name", "b/any", "c/whole", "d/quote", "e/star")

	put("f/other", `"accounts":["sh*/w*"]`)
	s.do(&fsm.DeleteRecord{Kind: fsm.ServiceKind, Name: "a/name"})
	expect("b/any", "c/whole", "d/quote", "e/star", "f/other")

	index.bytes = maxIndexedBytes
	put("g/unread", `"accounts":["bank/web"]`)
	expect("b/any", "c/whole", "d/quote", "e/star", "f/other", "g/unread")
}

func TestManyShortStringsCannotMakeTheIndexLarge(t *testing.T) {
	const services, roles = 40, 4000
	s, index := newState(t), RuleIndex{first: "bank/first"}
	for i := range services {
		text := []byte(`{"allow":{"rule":{"roles":["x"`)
		for j := range roles {
			text = fmt.Appendf(text, `,"%x"`, i*roles+j)
		}
		s.do(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: fmt.Sprint("shop/", i), Fields: fsm.Fields{Level: 4, JSON: append(text, "]}}}"...)}}})
	}
	candidates := index.Candidates(s.Current(), service.Caller{Account: "bank/web", Roles: []string{"x"}})
	if len(candidates) != services || len(index.services) > maxIndexedStrings/2 {
		t.Errorf("%d services are candidates, and the index has %d keys", len(candidates), len(index.services))
	}
}
