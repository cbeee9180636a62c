package fsm

import "encoding/json"

var (
	goldenWriters       = Writers{goldenBob}
	goldenWrittenRecord = Record{Kind: "role_mapping", Name: "written", Fields: Fields{Level: PeopleLevel, JSON: json.RawMessage(`{}`)}, Creator: goldenAnn}
	goldenWrittenIssuer = Issuer{Name: "written", ID: "is-9", URL: "https://written.example", Creator: goldenAnn}
	goldenWriterChanges = map[string]Command{
		"put_user-by":           &PutUser{User: goldenCreatedUser, By: goldenBob},
		"set_password-by":       &SetPassword{Name: "created", Password: "{PBKDF2}hash", By: goldenBob},
		"put_issuer-by":         &PutIssuer{Issuer: goldenWrittenIssuer, By: goldenBob},
		"put_record-by":         &PutRecord{Record: goldenWrittenRecord, By: goldenBob},
		"stage_restore-writers": &StageRestore{Records: []Restorable{{User: &User{Name: "written", Writers: goldenWriters}}}},
	}
)

func init() {
	for name, c := range goldenWriterChanges {
		goldenProposals[name] = Proposal{ID: "9f1c0901", Seen: 901, Command: c}
	}
}

func addWriters(golden *snapshot) {
	user, issuer, trust, record := goldenCreatedUser, goldenWrittenIssuer, goldenRunTrust, goldenWrittenRecord
	user.Writers, issuer.Writers, trust.Writers, record.Writers = goldenWriters, goldenWriters, Writers{goldenAnn}, goldenWriters
	for _, s := range []*State{golden.state, golden.state.stage.records} {
		s.users, s.issuers, s.records = put(s.users, &user), put(s.issuers, &issuer), put(s.records, &record)
		s.setTrusts(put(s.trusts, &trust))
	}
	golden.state.recount()
}
