package fsm

import (
	"encoding/json"

	"jeton/model/person"
)

var (
	goldenFullClaims = person.Claims{
		Issuer: "https://id.example", Subject: "7", Realm: "corp", Name: "cy", NameUnverified: true, ClientID: "jeton", NameFallback: true,
		Nested:      map[string]json.RawMessage{"realm_access.roles": []byte(`["ops"]`)},
		ExtraGroups: []string{"contractors"}, Extra: map[string]json.RawMessage{"department": []byte(`"sales"`)},
	}
	goldenRenamedPerson = Person{
		ID: goldenFullClaims.ID(), Claims: goldenFullClaims, Generation: "g-2", LastSignIn: 1767225600000,
		VerifiedNames: []string{"cy@example.com"}, UnverifiedNames: []string{"ceo@example.com"},
	}
	goldenRememberedPerson = Person{
		ID: "123456789abcdef01234", Claims: person.Claims{Issuer: "https://id.example", Subject: "8", Name: "di"}, Deleted: true, DeletedAt: 1767225700000,
	}
	goldenClaimsCommands = map[string]Command{
		"sign_in_person-claims":    &SignInPerson{Claims: goldenFullClaims, At: 1767225600000, Generation: "g-2"},
		"sign_in_person-names":     &SignInPerson{Claims: goldenClaims, At: 1767225600000, Generation: "g-1", KeepNames: true},
		"set_person_enabled-at":    &SetPersonEnabled{Principal: goldenRememberedPerson.Principal(), Enabled: true, At: 1767225700000},
		"delete_person-at":         &DeletePerson{Principal: goldenRememberedPerson.Principal(), At: 1767225700000},
		"stage_restore-claims":     &StageRestore{Records: []Restorable{{Person: &goldenRenamedPerson}}},
		"stage_restore-deleted_at": &StageRestore{Records: []Restorable{{Person: &goldenRememberedPerson}}},
	}
)

func init() {
	for name, c := range goldenClaimsCommands {
		goldenProposals[name] = Proposal{ID: "9f1c0901", Seen: 900, Command: c}
	}
}

func addClaims(golden *snapshot) {
	for _, s := range []*State{golden.state, golden.state.stage.records} {
		s.people = put(put(s.people, &goldenRenamedPerson), &goldenRememberedPerson)
	}
}
