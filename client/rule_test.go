package client

import (
	"encoding/json"
	"testing"
	"time"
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

func TestARuleKeepsItsExpiry(t *testing.T) {
	var rule Rule
	if err := json.Unmarshal([]byte(`{"people":["oncall"],"expires":"2027-06-01T12:00:00.5Z"}`), &rule); err != nil || rule.Other != nil {
		t.Fatal(rule, err)
	}
	rule.Expires = rule.Expires.Add(time.Hour).In(time.FixedZone("", 7200))
	const want = `{"expires":"2027-06-01T13:00:00.5Z","people":["oncall"]}`
	if got, err := json.Marshal(rule); err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}
