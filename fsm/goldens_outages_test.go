package fsm

import "maps"

var (
	goldenOutageNode   = OutageNode{ID: "node-1", Horizon: 1767225610000, Index: 69, Stopped: true}
	goldenOutageGuard  = OutageGuard{Key: "shop/catalog/6a2d", Service: "shop/catalog", Budget: "shop", Node: "node-1", Outage: 3600000, Index: 68, Vanished: 1767225600000}
	goldenOutageRecord = Record{Kind: ServiceKind, Name: "shop/catalog", Fields: Fields{Level: 5, JSON: []byte(`{"outage":"1h"}`)}, Outage: 3600000}
)

func init() {
	maps.Copy(goldenProposals, map[string]Proposal{
		"note_outages": {ID: "9f1c0511", Seen: 510, Command: &NoteOutages{
			Node: goldenOutageNode, Now: 1767225600000, Guard: &goldenOutageGuard,
			Vanished: []string{"shop/catalog/07be"}, Released: []string{"shop/catalog/c41f"}, Purge: true,
		}},
		"put_record-outage": {ID: "9f1c0512", Seen: 510, Command: &PutRecord{Record: goldenOutageRecord}},
	})
}

// addOutages adds what outages have added to snapshots.
func addOutages(golden *snapshot) {
	s := golden.state
	s.records, s.stage.records.records = put(s.records, &goldenOutageRecord), put(s.stage.records.records, &goldenOutageRecord)
	s.outages.services = put(s.outages.services, &OutageService{Name: "shop/catalog", Outage: 3600000, Changed: 60, Earlier: 7200000})
	s.outages.nodes, s.outages.guards = put(s.outages.nodes, &goldenOutageNode), put(s.outages.guards, &goldenOutageGuard)
	s.recount()
}
