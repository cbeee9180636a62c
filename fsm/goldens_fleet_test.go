package fsm

import "maps"

var (
	goldenDeclaration = Declaration{By: "ann", At: 1767225660000}
	goldenMarker      = GuardedService{Service: "shop/catalog", Instance: "k3v7q2m5xw4a", Host: "web1:8000", Lost: true, LastContact: 1767225590000}
	goldenHostedGuard = OutageGuard{Key: "shop/catalog/91d0", Service: "shop/catalog", Budget: "shop", Node: "node-1", Outage: 3600000, Index: 68, Instance: "k3v7q2m5xw4a", Host: "web1:8000"}
)

func init() {
	maps.Copy(goldenProposals, map[string]Proposal{
		"note_outages-host": {ID: "9f1c1101", Seen: 1101, Command: &NoteOutages{Node: goldenOutageNode, Now: 1767225600000, Guard: &goldenHostedGuard}},
		"mark_guarded":      {ID: "9f1c1102", Seen: 1101, Command: &MarkGuarded{Put: []GuardedService{goldenMarker}, Delete: []string{"shop/orders"}}},
		"forget_instance": {ID: "9f1c1103", Seen: 1101, Command: &ForgetInstance{
			ID: "k3v7q2m5xw4a", Service: "shop/catalog", Guards: []string{"shop/catalog/91d0"}, Node: "node-2", Host: "web1:8000", Declaration: goldenDeclaration,
		}},
	})
}

func addFleet(golden *snapshot) {
	s, guard := golden.state, goldenHostedGuard
	guard.Forgotten = &goldenDeclaration
	s.guarded, s.outages.guards = put(s.guarded, &goldenMarker), put(s.outages.guards, &guard)
	s.outages.nodes = put(s.outages.nodes, &OutageNode{ID: "node-2", Horizon: 1767225610000, Index: 69, Name: "node2", Forgotten: &goldenDeclaration})
}
