package fsm

import "maps"

var goldenReceipt = UsedJWT{Digest: "4ece197", Until: forever, Account: "apps/worker"}

func init() {
	maps.Copy(goldenProposals, map[string]Proposal{
		"put_settings-budget": {ID: "9f1c0501", Seen: 500, Command: &PutSettings{Budget: new(int64(1 << 20))}},
		"import_service_tokens-originals": {
			ID: "9f1c0502", Seen: 500,
			Command: &ImportServiceTokens{Originals: []ServiceToken{{Account: "apps/worker", Name: "token-1", Hash: "{SSHA256}native+/=="}}},
			Guard:   &Guard{Digest: "6a2d", Bounds: []Bound{{Prefix: "apps/", Bytes: 1 << 20}}},
		},
		"stage_restore-receipt": {ID: "9f1c0503", Seen: 500, Command: &StageRestore{Stage: "stage-5", Records: []Restorable{{UsedJWT: &goldenReceipt}}}},
	})
}

// addBudgets adds what BudgetLevel has added to snapshots.
func addBudgets(golden *snapshot) {
	s := golden.state
	s.level, s.budget = BudgetLevel, budgetSetting{Bytes: 1 << 20, NewCluster: true}
	s.usedJWTs, s.stage.records.usedJWTs = put(s.usedJWTs, &goldenReceipt), put(s.stage.records.usedJWTs, &goldenReceipt)
	s.recount()
	golden.outcomes = append(golden.outcomes, Outcome{ID: "9f1c0502", Index: 70, Code: OverBudget})
}
