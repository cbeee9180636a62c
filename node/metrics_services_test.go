package node

import (
	"encoding/json"
	"testing"

	"jeton/fsm"
)

func TestUnprotectedServicesAreCountedByTheirReason(t *testing.T) {
	state := fsm.New().Current()
	counted := countUnprotected(state, nil)
	for name, fields := range map[string]string{"a/a": `{"mode":"observe","public":["/"]}`, "a/b": `{"public":["/"]}`, "a/c": `{"public":["/*"]}`, "a/d": `{"public":["/healthz"]}`} {
		state, _ = state.Try(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: name, Fields: fsm.Fields{JSON: json.RawMessage(fields)}}})
	}
	if counted = countUnprotected(state, counted); counted.observed != 1 || counted.public != 2 {
		t.Errorf("%+v", counted)
	}
}
