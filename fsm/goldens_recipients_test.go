package fsm

var (
	goldenAnn   = Creator{Principal: "ann", Realm: "default_native"}
	goldenBob   = Creator{Principal: "oidc:bob#0123456789abcdef0123", Realm: "_oidc"}
	goldenGiven = ServiceToken{
		Account: "apps/worker", Name: "given", ID: "st-7", Hash: "{SSHA256}second+/==", Created: 1765929600000, Creator: goldenAnn,
		Previous: &PreviousSecret{Hash: "{SSHA256}first+/==", Until: 1768521600000, GivenTo: goldenAnn}, GivenTo: goldenBob, Tracked: true,
	}
	goldenTracked = ServiceToken{
		Account: "apps/worker", Name: "tracked", ID: "st-8", Hash: "{SSHA256}first+/==", Created: 1765929600000, Creator: goldenAnn, Tracked: true,
	}
	goldenCreatedUser = User{Name: "created", ID: "u-7", Password: "{PBKDF2}hash", Creator: goldenAnn}
	goldenRunTrust    = Trust{
		Account: "apps/worker", Name: "run", ID: "tr-7", Issuer: goldenIssuer.Name, Claims: map[string]string{"sub": "job"},
		Created: 1765929600000, Creator: goldenAnn, RunBy: goldenBob,
	}
	goldenRecipientCommands = map[string]Command{
		"create_service_token-given": &CreateServiceToken{Token: ServiceToken{
			Account: "apps/worker", Name: "given", ID: "st-7", Hash: "{SSHA256}first+/==", Created: 1765929600000, Creator: goldenAnn, GivenTo: goldenBob,
		}},
		"rotate_service_token-given":  &RotateServiceToken{Account: "apps/worker", Name: "given", ID: "st-7", Hash: "{SSHA256}second+/==", GivenTo: goldenBob},
		"import_service_tokens-given": &ImportServiceTokens{Tokens: []ServiceToken{{Account: "apps/worker", Name: "key", GivenTo: goldenBob}}},
		"put_user-creator":            &PutUser{User: goldenCreatedUser},
		"put_trust-run":               &PutTrust{Trust: goldenRunTrust},
		"stage_restore-tracked":       &StageRestore{Records: []Restorable{{ServiceToken: &goldenTracked}}},
	}
)

func init() {
	for name, c := range goldenRecipientCommands {
		goldenProposals[name] = Proposal{ID: "9f1c0702", Seen: 701, Command: c}
	}
}

func addRecipients(golden *snapshot) {
	for _, s := range []*State{golden.state, golden.state.stage.records} {
		s.tokens = put(put(s.tokens, pack(&goldenGiven)), pack(&goldenTracked))
		s.users = put(s.users, &goldenCreatedUser)
		s.setTrusts(put(s.trusts, &goldenRunTrust))
	}
	golden.state.recount()
}
