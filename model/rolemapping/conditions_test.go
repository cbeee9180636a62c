package rolemapping

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestWhichChangesOfRulesDropACondition(t *testing.T) {
	rules := strings.NewReplacer(
		"A", `{"field":{"groups":"a"}}`, "B", `{"field":{"groups":"b"}}`, "C", `{"field":{"groups":"c"}}`,
		"U", `{"field":{"username":"ann"}}`, "*", `{"field":{"username":"*"}}`,
		"M", `{"field":{"metadata.oidc(amr)":"mfa"}}`, "O", `{"field":{"metadata.oidc(amr)":"otp"}}`,
		"all(", `{"all":[`, "any(", `{"any":[`, ")", "]}", "except<", `{"except":`, ">", "}",
	).Replace
	for _, c := range []struct{ before, after, dropped string }{
		{"all(A,M)", "all(M,B)", ""},
		{"all(A,M)", "all(O,any(B,U))", ""},
		{"A", "all(A,except<B>)", ""},
		{"any(A,M)", "M", ""},
		{"*", "M", ""},
		{"all(A,except<B>)", "all(A,except<C>)", "except<B>"},
		{"all(A,except<any(B,C)>)", "all(A,except<B>)", "except<any(B,C)>"},
		{"all(A,except<B>)", "all(A,except<any(B,C)>)", ""},
		{"all(A,B)", "all(A,C)", ""},
		{"all(A,M)", "B", "M"},
		{"all(A,all(M))", "M", "A"},
		{"all(A,M)", "any(A,M)", "AM"},
		{"all(A,B)", "A", "B"},
		{"all(A,B)", "any(A,B)", "AB"},
		{"all(A,except<B>)", "all(A,B)", "except<B>"},
		{"A", "all(except<A>)", "A"},
		{"any(all(A,M),all(B,M))", "any(all(A,M),B)", "any(all(A,M),all(B,M))"},
	} {
		before := json.RawMessage(rules(c.before))
		dropped, kept := KeepConditions(before, json.RawMessage(rules(c.after)))
		var got []byte
		for _, condition := range dropped {
			got = append(got, condition...)
		}
		if string(got) != rules(c.dropped) {
			t.Errorf("%s to %s drops %s, want %q", c.before, c.after, got, c.dropped)
		}
		if _, err := Parse(kept); err != nil {
			t.Errorf("%s to %s: %v", c.before, c.after, err)
		}
		if again, _ := KeepConditions(before, kept); again != nil {
			t.Errorf("%s to %s: %s still drops %s", c.before, c.after, kept, again)
		}
	}
}
