package node

import (
	"encoding/json"

	"jeton/fsm"
	"jeton/model/service"
)

// unprotectedServices counts the services that callers without a credential can use.
type unprotectedServices struct {
	observed, public int
	version          fsm.RecordsVersion // of the records that were counted
}

// countUnprotected decodes every service unless none has changed, so the upkeep calls it and a scrape
// does not. previous may be nil.
func countUnprotected(state *fsm.State, previous *unprotectedServices) *unprotectedServices {
	n := &unprotectedServices{version: state.RecordsVersion()}
	if previous != nil && previous.version == n.version {
		return previous
	}
	for record := range state.Records(fsm.ServiceKind) {
		var s service.Service
		_ = json.Unmarshal(record.Fields.JSON, &s) // a node has encoded it
		if s.Mode == service.Observe {
			n.observed++
		} else if service.Unprotected(s) {
			n.public++
		}
	}
	return n
}
