package fsm

var (
	goldenEnrollmentString = EnrollmentString{
		Account: "apps/worker", Name: "enrolled", Hash: "{SSHA256}string+/==", Expires: 1767229200000,
		Creator: goldenAnn, UserID: "u-1", RunBy: &Owner{Username: "bob", Realm: "native", Details: []byte(`{"user_id":"u-2"}`)},
	}
	goldenAwaited = ServiceToken{
		Account: "apps/worker", Name: "enrolled", ID: "st-12", Hash: "{SSHA256}discarded+/==", Created: 1767225600000, Expires: 1769817600000,
		Renewal: &Renewal{Lifetime: 2592000000, Enrollment: Enrollment{Awaited: true}},
	}
	goldenEnrolled = ServiceToken{
		Account: "apps/worker", Name: "enrolled-2", ID: "st-13", Hash: "{SSHA256}machine+/==", Created: 1767225600000, Expires: 1769817660000,
		Renewal: &Renewal{Lifetime: 2592000000, Enrollment: Enrollment{At: 1767225660000, Address: "192.0.2.1:50001"}},
	}
	goldenEnrollmentCommands = map[string]Command{
		"create_service_token-enrollment": &CreateServiceToken{Token: goldenAwaited, Enrollment: &goldenEnrollmentString},
		"rotate_service_token-enrollment": &RotateServiceToken{
			Account: "apps/worker", Name: "enrolled", ID: "st-12", Hash: "{SSHA256}discarded-2+/==", Lifetime: 2592000000, Enrollment: &goldenEnrollmentString,
		},
		"enroll_service_token": &EnrollServiceToken{
			Account: "apps/worker", Name: "enrolled", With: "{SSHA256}string+/==", Hash: "{SSHA256}machine+/==", Now: 1767225660000, Address: "192.0.2.1:50001",
		},
		"stage_restore-enrolled": &StageRestore{Records: []Restorable{{ServiceToken: &goldenEnrolled}}},
	}
)

func init() {
	for name, c := range goldenEnrollmentCommands {
		goldenProposals[name] = Proposal{ID: "9f1c1201", Seen: 1201, Command: c}
	}
}

func addEnrollment(golden *snapshot) {
	for _, s := range []*State{golden.state, golden.state.stage.records} {
		s.addServiceToken(&goldenAwaited)
		s.addServiceToken(&goldenEnrolled)
	}
	golden.state.setEnrollmentString(&goldenAwaited, &goldenEnrollmentString)
}
