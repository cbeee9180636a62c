package fsm

import (
	"encoding/json"

	"jeton/model/person"
)

var (
	goldenClaims = person.Claims{
		Issuer: "https://id.example", Subject: "248289761001", Realm: "corp", Name: "zoë@example.com", NameUnverified: true,
		Groups: []string{"<platform>", "shop"}, GroupsKnown: true, Other: map[string]json.RawMessage{"hd": []byte(`"example.com"`)}, Withheld: []string{"email"},
	}
	goldenPerson         = Person{ID: goldenClaims.ID(), Claims: goldenClaims, Generation: "g-1", LastSignIn: 1767225600000}
	goldenDeletedPerson  = Person{ID: "0123456789abcdef0123", Claims: person.Claims{Name: "bob"}, Disabled: true, Deleted: true}
	goldenPeopleCommands = map[string]Command{
		"sign_in_person":     &SignInPerson{Claims: goldenClaims, At: 1767225600000, Generation: "g-1"},
		"set_person_enabled": &SetPersonEnabled{Principal: goldenPerson.Principal(), Enabled: true},
		"delete_person":      &DeletePerson{Principal: goldenPerson.Principal()},
		"redeem_login_code": &RedeemLoginCode{ID: "code", Session: OAuthToken{
			ID: "login", Access: "5e88", Created: 1767225600000, Expires: 1767254400000, Until: 1767254400000,
			Owner: Owner{Username: goldenPerson.Principal(), Realm: person.Realm}, Client: Client{goldenPerson.Principal(), "_login"},
		}},
		"stage_restore-people":  &StageRestore{Records: []Restorable{{Person: &goldenPerson}}},
		"commit_restore-people": &CommitRestore{Records: Counts{People: 1}},
	}
)

func init() {
	for name, c := range goldenPeopleCommands {
		goldenProposals[name] = Proposal{ID: "9f1c0701", Seen: 700, Command: c}
	}
}

func addPeople(golden *snapshot) {
	for _, s := range []*State{golden.state, golden.state.stage.records} {
		s.people = put(put(s.people, &goldenPerson), &goldenDeletedPerson)
	}
	restored := *golden.state.restored
	restored.Counts.People = 2
	golden.state.restored = &restored
}
