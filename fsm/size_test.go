package fsm

import (
	"strings"
	"testing"

	"jeton/model/person"
)

func TestTheSizeCountsWhatNoBudgetDoes(t *testing.T) {
	const bytes = 10_000
	text := strings.Repeat("x", bytes)
	object := []byte(`{"a":"` + text + `"}`)
	for name, record := range map[string]Restorable{
		"a team's token":         {ServiceToken: &ServiceToken{Account: worker, Name: "a", Metadata: object}},
		"a built-in's token":     {ServiceToken: &ServiceToken{Account: "elastic/kibana", Name: "a", Metadata: object}},
		"a user's login":         {OAuthToken: &OAuthToken{ID: "a", Owner: Owner{Username: worker, Realm: "native", Details: object}}},
		"a user":                 {User: &User{Name: "a", FullName: &text}},
		"a role":                 {Role: &Role{Name: "a", Descriptor: object}},
		"an application's right": {ApplicationPrivilege: &ApplicationPrivilege{Application: "a", Name: "b", Actions: []string{text}}},
		"a person":               {Person: &Person{ID: "a", Claims: person.Claims{Groups: []string{text}}}},
		"an issuer":              {Issuer: &Issuer{Name: "a", CA: text}},
		"a role mapping":         {Record: &Record{Kind: "role_mapping", Name: "a", Fields: Fields{JSON: object}}},
	} {
		s, err := StateOf([]Restorable{record})
		if err != nil {
			t.Fatal(err)
		}
		if s.recount(); s.Size() < bytes || s.Size() > 3*bytes {
			t.Errorf("%s of %d bytes has the size %d", name, bytes, s.Size())
		}
		if budgeted := s.Stored("")+s.Usage(UsageOfLogins, "") > 0; budgeted != (name == "a team's token") {
			t.Errorf("%s counts against a budget: %v", name, budgeted)
		}
	}
}
