package fsm

var goldenRepair = Repair{ID: "node-1", Replaces: "node-0", At: 1767225600000, Cause: "data/raft/raft.db is damaged: it is empty"}

func init() {
	for name, c := range map[string]Command{
		"compare_states": new(CompareStates),
		"repair_member": &RepairMember{
			Member:   Member{ID: goldenRepair.ID, Name: "node1", TransportAddress: "10.0.0.1:9300", HTTPAddress: "10.0.0.1:9200", Key: "5f2b"},
			Replaces: goldenRepair.Replaces, At: goldenRepair.At, Cause: goldenRepair.Cause,
		},
		"put_autopilot_settings-repair": &PutAutopilotSettings{Repair: new("false")},
	} {
		goldenProposals[name] = Proposal{ID: "9f1c1301", Seen: 1301, Command: c}
	}
}

func addIntegrity(golden *snapshot) {
	s, settings := golden.state, golden.state.Autopilot()
	settings.Repair = "false"
	s.repairs, s.autopilot = put(s.repairs, &goldenRepair), &settings
}
