package records_test

import (
	"encoding/json"
	"testing"

	"jeton/auth/stored"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/resource"
)

// keyChange has two versions of a record that differ in one key.
type keyChange struct {
	key, before, after string
	effect             effect
}

type effect int

const (
	takesAway effect = iota // only the change from before to after is a reduction
	replaces                // neither direction is one
	ignored                 // both directions are
)

func ruleWith(keys string) string { return `{"allow":{"a":{` + keys + `}}}` }

func trustWith(key string) string { return `{"claims":{"sub":"a"},` + key + `}` }

var keyChanges = map[*resource.Kind][]keyChange{
	resource.Services: {
		{"description", `{"description":"a"}`, `{}`, takesAway},
		{"description", `{"description":"a"}`, `{"description":"b"}`, replaces},
		{"url", `{"url":"https://a.example"}`, `{}`, replaces},
		{"tls", `{"url":"https://a.example","tls":"auto"}`, `{"url":"https://a.example"}`, replaces},
		{"tls_hosts", `{"url":"https://a.example","tls_hosts":["b.example"]}`, `{"url":"https://a.example"}`, replaces},
		{"upstream", `{"upstream":"https://a.example"}`, `{}`, replaces},
		{"forward_keys", `{"forward_keys":true}`, `{}`, takesAway},
		{"token_header", `{"token_header":"Key"}`, `{}`, replaces},
		{"mode", `{"mode":"observe"}`, `{"mode":"enforce"}`, takesAway},
		{"challenge", `{"challenge":"basic"}`, `{}`, takesAway},
		{"cors_preflight", `{"cors_preflight":true}`, `{}`, takesAway},
		{"outage", `{"outage":"1h"}`, `{"outage":"10m"}`, takesAway},
		{"outage", `{"outage":"1h"}`, `{}`, takesAway},
		{"outage", `{}`, `{"outage":"0s"}`, ignored},
		{"public", `{"public":["/a"]}`, `{"public":["/a/b"]}`, takesAway},
		{"allow", ruleWith(`"roles":["a"]`), `{}`, takesAway},
		{"allow.accounts", ruleWith(`"accounts":["a/*"]`), ruleWith(`"accounts":["a/web"]`), takesAway},
		{"allow.roles", ruleWith(`"roles":["a","b"]`), ruleWith(`"roles":["a"]`), takesAway},
		{"allow.people", ruleWith(`"people":["a","b"]`), ruleWith(`"people":["a"]`), takesAway},
		{"allow.people", ruleWith(`"people":["a"]`), ruleWith(`"roles":["a"]`), replaces},
		{"allow.people", ruleWith(`"people":["a"]`), ruleWith(`"accounts":["*/*"]`), replaces},
		{"allow.methods", ruleWith(`"methods":["GET"]`), ruleWith(`"methods":["HEAD"]`), takesAway},
		{"allow.methods", ruleWith(`"methods":["GET"]`), ruleWith(`"methods":["PUT"]`), replaces},
		{"allow.paths", ruleWith(``), ruleWith(`"paths":["/a"]`), takesAway},
		{"allow.expires", ruleWith(``), ruleWith(`"expires":"2027-06-01T12:00:00Z"`), takesAway},
		{"allow.expires", ruleWith(`"expires":"2027-06-01T12:00:01Z"`), ruleWith(`"expires":"2027-06-01T14:00:00+02:00"`), takesAway},
	},
	resource.Trusts: {
		{"description", trustWith(`"description":"a"`), trustWith(`"description":"b"`), ignored},
		{"issuer", trustWith(`"issuer":"a"`), trustWith(`"issuer":"b"`), replaces},
		{"claims", `{"claims":{"sub":"a*"}}`, `{"claims":{"sub":"ab"}}`, takesAway},
		{"roles", trustWith(`"roles":null`), trustWith(`"roles":["a"]`), takesAway},
		{"single_use", trustWith(`"single_use":false`), trustWith(`"single_use":true`), takesAway},
	},
	resource.Accounts: {
		{"description", `{"enabled":true,"description":"a"}`, `{"enabled":true,"description":"b"}`, replaces},
		{"enabled", `{"enabled":true}`, `{"enabled":false}`, takesAway},
		{"roles", `{"enabled":true,"roles":["a","b"]}`, `{"enabled":true,"roles":["a"]}`, takesAway},
	},
}

func TestEveryKeyThatATeamCanSetIsClassifiedForReductions(t *testing.T) {
	for _, kind := range resource.Kinds {
		if !kind.Teams {
			continue
		}
		isReduction := func(before, after string) bool {
			previous, settings := kind.New(), kind.New()
			storetest.ExpectPermitted(t, json.Unmarshal([]byte(before), previous), json.Unmarshal([]byte(after), settings))
			return stored.Reduces(kind, settings, previous)
		}
		classified := map[string]bool{}
		for _, c := range keyChanges[kind] {
			classified[c.key] = true
			if forth, back := isReduction(c.before, c.after), isReduction(c.after, c.before); forth != (c.effect != replaces) || back != (c.effect == ignored) {
				t.Errorf("%s from %s to %s: a reduction %t, and its reverse %t", kind.Name, c.before, c.after, forth, back)
			}
		}
		var check func(prefix string, fields []resource.Field)
		check = func(prefix string, fields []resource.Field) {
			for _, f := range fields {
				if !classified[prefix+f.Key] {
					t.Errorf("the %s's key %s is not in keyChanges: decide which of its changes only take access away, and make change.reduces recognise them", kind.Name, prefix+f.Key)
				}
				check(prefix+f.Key+".", f.Fields)
			}
		}
		check("", kind.Fields)
	}
}

func TestOverItsBudgetATeamCanLowerItsOutageTime(t *testing.T) {
	n, ann := storetest.Shop(t)
	storetest.ExpectPermitted(t, n.ServiceAs(storetest.Elastic, storetest.OrdersName, `{"outage": "1h"}`))
	n.SetBudget(n.Usages(ann)[0].Bytes - 10)
	testkit.WantError(t, n.ServiceAs(ann, storetest.OrdersName, `{"outage": "10h"}`), "[namespace.budget]")
	storetest.ExpectPermitted(t, n.ServiceAs(ann, storetest.OrdersName, `{"outage": "10m"}`))
}
