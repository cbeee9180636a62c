package client

import (
	"encoding/json"
	"testing"
)

func TestAChangedRuleIsNeverWiderThanWasMeant(t *testing.T) {
	var rule Rule
	if err := json.Unmarshal([]byte(`{"accounts":["shop/web"],"methods":["GET"],"hours":[9,17]}`), &rule); err != nil {
		t.Fatal(err)
	}
	rule.Accounts, rule.Methods = append(rule.Accounts, "shop/app"), rule.Methods[:0]
	// The condition of a newer release stays, and the empty list does not become "any method".
	const want = `{"accounts":["shop/web","shop/app"],"hours":[9,17],"methods":[]}`
	if got, err := json.Marshal(rule); err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}
