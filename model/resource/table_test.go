package resource_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
)

// goTypes has the Go types that a field of each type may have.
var goTypes = map[resource.Type][]string{
	resource.Word: {"string"}, resource.Prose: {"string", "*string"}, resource.Certificates: {"string"},
	resource.Bool: {"bool"}, resource.Names: {"[]string"}, resource.Limit: {"[]string"},
	resource.Claims: {"map[string]string"}, resource.KeySet: {"json.RawMessage"}, resource.Rules: {"map[string]service.Rule"},
	resource.Object: {"json.RawMessage"}, resource.Expiry: {"time.Time"},
}

// A field that only the struct has would be stored by nobody, and one that only the row has would be
// accepted and dropped.
func TestEachRowDescribesExactlyTheFieldsOfItsStruct(t *testing.T) {
	for _, kind := range resource.Kinds {
		settings := reflect.TypeOf(kind.New()).Elem()
		if settings.NumField() != len(kind.Fields) {
			t.Errorf("%s has %d fields, and the row of %s has %d", settings, settings.NumField(), kind.Plural(), len(kind.Fields))
		}
		for field := range settings.Fields() {
			key, options, _ := strings.Cut(field.Tag.Get("json"), ",")
			switch f, described := resource.Lookup(kind.Fields, key); {
			case !described:
				t.Errorf("add %q to the row of %s", key, kind.Plural())
			case !slices.Contains(goTypes[f.Type], field.Type.String()):
				t.Errorf("%s.%s is a %s, but its row says %v", settings, field.Name, field.Type, goTypes[f.Type])
			case f.Type == resource.Limit && options != "omitzero":
				t.Errorf("%s.%s needs omitzero, because nil and an empty list differ", settings, field.Name)
			case f.Default != "" && options != "":
				t.Errorf("%s.%s has a default, so its zero value must not be omitted", settings, field.Name)
			case f.Level != 0 && f.Default == "" && options == "":
				t.Errorf("%s.%s needs omitempty, because older nodes refuse a request that has it", settings, field.Name)
			case f.Help == "":
				t.Errorf("the field %s of %s needs a Help", key, kind.Plural())
			}
		}
	}
}

// These are the fields for which package fsm has fields of its own. Any other is stored only if it
// has a level.
var firstFields = map[*resource.Kind]string{
	resource.Accounts: "description enabled roles",
	resource.Issuers:  "preset url audience jwks_url jwks ca bearer_token_file allow_private_addresses",
	resource.Trusts:   "description issuer claims roles single_use",
}

func TestEveryKindAndFieldHasALevelAtWhichItIsStored(t *testing.T) {
	for _, kind := range resource.Kinds {
		for _, f := range kind.Fields {
			level := max(kind.Level, f.Level)
			if first := slices.Contains(strings.Fields(firstFields[kind]), f.Key); level > fsm.Level || level < fsm.GenericLevel && !first {
				t.Errorf("the field %s of %s has level %d: give a new field or kind the level fsm.Level, which is %d", f.Key, kind.Plural(), level, fsm.Level)
			}
		}
	}
}

func TestEveryKindHasTwoValidExamplesThatDiffer(t *testing.T) {
	for at, kind := range resource.Kinds {
		var examples [2]resource.Settings
		for i, text := range kind.Examples {
			var body resource.Body
			err := json.Unmarshal([]byte(text), &body)
			if err == nil {
				examples[i], err = kind.Decode(body)
			}
			if err != nil {
				t.Fatalf("example %d of %s: %v", i, kind.Plural(), err)
			}
			if faults := examples[i].CheckForm(kind.Example().Last()); faults != nil {
				t.Errorf("example %d of %s: %v", i, kind.Plural(), faults)
			}
			for _, needed := range kind.Needs(kind.Example(), examples[i]) {
				if !slices.Contains(resource.Kinds[:at], needed.Kind) {
					t.Errorf("%s must come after %s in Kinds", kind.Plural(), needed.Kind.Plural())
				}
			}
		}
		if reflect.DeepEqual(examples[0], examples[1]) {
			t.Errorf("the examples of %s are the same", kind.Plural())
		}
		later, _ := kind.Since(kind.Level+1, examples[1])
		for _, f := range kind.Fields {
			// A team must be able to put the examples.
			if f.Level > kind.Level && !f.AdminOnly && later[f.Key] == nil {
				t.Errorf("set the new field %s in the second example of %s, so that the conformance test covers it", f.Key, kind.Plural())
			}
		}
	}
}

func TestARowThatOpensAKindToTeamsHasANamespace(t *testing.T) {
	for _, kind := range resource.Kinds {
		if parameters := kind.Parameters(); kind.Teams && (len(parameters) < 2 || parameters[0] != "namespace") {
			t.Errorf("teams manage %s, so their path needs :namespace and a name", kind.Nouns())
		}
	}
}

// Whoever can put a record that grants roles can get any role, so a team must not hand that out.
func TestNoTeamMayGrantARoleThatPutsRecordsWhichGrantRoles(t *testing.T) {
	granting := []resource.Field{{Key: "roles", Type: resource.Names, GrantsRoles: true}}
	kinds := append(slices.Clip(resource.Kinds), &resource.Kind{Name: "pass", Fields: granting}, &resource.Kind{Name: "key", Teams: true, Fields: granting})
	for _, kind := range kinds {
		role := &account.Descriptor{Cluster: []string{kind.Actions().Put}}
		if kind.GrantsRoles() && !role.ManagesAccess() {
			t.Errorf("a team may grant a role that puts %s", kind.Nouns())
		}
		if delegable := account.EffectOf(kind.Actions().Put) != account.NotDelegable; delegable != kind.Teams {
			t.Errorf("putting %s can be delegated: %v", kind.Nouns(), delegable)
		}
	}
}

// Package fsm deletes trusts with their account or issuer. Nothing would do that for another kind, so a
// later record of the same name would inherit what referred to the deleted one.
func TestOnlyTrustsDependOnOtherRecords(t *testing.T) {
	for _, kind := range resource.Kinds {
		if kind != resource.Trusts && kind.Needs(kind.Example(), kind.New()) != nil {
			t.Errorf("%s have a Parent or a field with Refers, which the generic store does not enforce", kind.Plural())
		}
	}
}

// An earlier node would take a rule for people for one that admits every account.
func TestARuleForPeopleNeedsItsOwnLevel(t *testing.T) {
	for rule, want := range map[string]int{`{"roles": ["a"]}`: resource.Services.Level, `{"people": ["a"]}`: 12} {
		settings, err := resource.Services.Decode(resource.Body{"allow": json.RawMessage(`{"r": ` + rule + `}`)})
		if err != nil {
			t.Fatal(err)
		}
		if _, level := resource.Services.Since(0, settings); level != want {
			t.Errorf("%s needs level %d, want %d", rule, level, want)
		}
	}
}
