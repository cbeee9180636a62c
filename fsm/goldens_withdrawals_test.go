package fsm

func init() {
	goldenProposals["recover_cluster-now"] = Proposal{ID: "9f1c1001", Seen: 1001, Command: &RecoverCluster{
		UUID: "recovered", Member: Member{ID: "node-9", Name: "node9"}, Retired: []string{"node-1"}, Level: WithdrawalsLevel, Now: 1767225600000,
	}}
}

func addWithdrawals(golden *snapshot) {
	rows := &golden.state.outages.withdrawals
	*rows = put(*rows, &Withdrawal{Key: "service/shop/catalog", Accounts: []string{"billing/*"}, Roles: []string{"reader"}, Index: 60, Noted: 1767225600000})
	*rows = put(*rows, &Withdrawal{Key: "account/shop/*", Unknown: true, Index: 61})
}
