package security

import (
	"testing"
	"time"

	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/testing/testkit"
	"jeton/model/resource"
)

func TestAStoredCapitalMMeansMinutesAndBlocksNoChange(t *testing.T) {
	n := withAccounts(t, "shop/api")
	fields, level := resource.Services.Since(0, serviceSettings(t, `{"outage":"6M","allow":{"api":{"accounts":["shop/api"]}}}`))
	n.propose(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: ordersName, Fields: stored.Encoded(fields, level)}})

	n.putService(ordersName, `{"outage":"6M","description":"without its rule"}`)
	if r, _ := n.state.Current().Record(fsm.ServiceKind, ordersName); r.Outage != (6 * time.Minute).Milliseconds() {
		t.Errorf("the outage time is %d ms", r.Outage)
	}
	testkit.WantError(t, n.serviceAs(elastic, ordersName, `{"outage":"7M"}`), "minutes or months")
}
