package fsm

// firstOfRenewal is the Seen of the golden proposals with renewable and confined tokens.
const firstOfRenewal = 600

var (
	goldenSecondHolder = SecondHolder{At: 1767225700000, RenewedFrom: "192.0.2.1:50001", RefusedFrom: "[2001:db8::2]:50002"}
	goldenRenewable    = ServiceToken{
		Account: "apps/worker", Name: "renewable", ID: "st-6", Hash: "{SSHA256}second+/==", Created: 1765929600000, Expires: 1769817600000,
		Previous: &PreviousSecret{Hash: "{SSHA256}first+/==", Until: 1768521600000},
		Renewal:  &Renewal{Lifetime: 2592000000, At: 1767225600000, Address: "192.0.2.1:50001", SecondHolder: goldenSecondHolder},
	}
	goldenConfined = OAuthToken{
		ID: "confined", Access: "5e88", Created: 1767225600000, Expires: 1767226800000, Until: 1767226800000,
		Owner: Owner{Username: "apps/worker", Realm: "_service_account"}, Client: Client{"apps/worker", "_service_account"}, Service: "shop/orders",
	}
	goldenRenewalCommands = map[string]Command{
		"create_service_token-renewable": &CreateServiceToken{Token: ServiceToken{
			Account: "apps/worker", Name: "renewable", ID: "st-6", Hash: "{SSHA256}first+/==", Created: 1765929600000, Expires: 1768521600000,
			Renewal: &Renewal{Lifetime: 2592000000},
		}},
		"rotate_service_token-renewable": &RotateServiceToken{
			Account: "apps/worker", Name: "renewable", ID: "st-6", Hash: "{SSHA256}third+/==", Expires: new(int64(1769817600000)), Lifetime: 2592000000,
		},
		"renew_service_token": &RenewServiceToken{
			Account: "apps/worker", Name: "renewable", From: "{SSHA256}first+/==", Hash: "{SSHA256}second+/==",
			Now: 1767225600000, Lifetime: 2592000000, Address: "192.0.2.1:50001",
		},
		"report_second_holder":        &ReportSecondHolder{Account: "apps/worker", Name: "renewable", Hash: "{SSHA256}second+/==", Report: goldenSecondHolder},
		"create_oauth_token-confined": &CreateOAuthToken{Token: goldenConfined},
		"stage_restore-renewable":     &StageRestore{Records: []Restorable{{ServiceToken: &goldenRenewable}}},
		"stage_restore-confined":      &StageRestore{Records: []Restorable{{OAuthToken: &goldenConfined}}},
	}
)

func init() {
	for name, c := range goldenRenewalCommands {
		goldenProposals[name] = Proposal{ID: "9f1c0601", Seen: firstOfRenewal, Command: c}
	}
}

// addRenewal adds what renewable and confined tokens have added to snapshots.
func addRenewal(golden *snapshot) {
	for _, s := range []*State{golden.state, golden.state.stage.records} {
		s.tokens, s.oauthTokens = put(s.tokens, pack(&goldenRenewable)), put(s.oauthTokens, &goldenConfined)
		s.byOwner = ownersOf(s.oauthTokens)
	}
	golden.state.recount()
}
