package records_test

import (
	"testing"
	"time"

	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/resource"
)

func TestAStoredCapitalMMeansMinutesAndBlocksNoChange(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	fields, level := resource.Services.Since(0, storetest.ServiceSettings(t, `{"outage":"6M","allow":{"api":{"accounts":["shop/api"]}}}`))
	n.Propose(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: storetest.OrdersName, Fields: stored.Encoded(fields, level)}})

	n.PutService(storetest.OrdersName, `{"outage":"6M","description":"without its rule"}`)
	if r, _ := n.State.Current().Record(fsm.ServiceKind, storetest.OrdersName); r.Outage != (6 * time.Minute).Milliseconds() {
		t.Errorf("the outage time is %d ms", r.Outage)
	}
	testkit.WantError(t, n.ServiceAs(storetest.Elastic, storetest.OrdersName, `{"outage":"7M"}`), "minutes or months")
}
