package storetest

import (
	"encoding/json"
	"fmt"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/store/records"
)

const Worker = "apps/worker"

// PutWorker puts apps/worker.
func (n *Node) PutWorker(enabled bool, roles ...string) (created bool) {
	n.World.T.Helper()
	created, err := n.PutServiceAccount(n.World.T.Context(), Elastic, "apps", "worker", records.AccountSettings{Roles: roles, Enabled: enabled})
	if err != nil {
		n.World.T.Fatal(err)
	}
	return created
}

// Requires returns a gateway's requirement with one condition.
func Requires(kind auth.GatewayConditionKind, values ...string) auth.GatewayRequirement {
	return auth.GatewayRequirement{Conditions: []auth.GatewayCondition{{Kind: kind, Values: values}}}
}

// Numbered formats the first count numbers.
func Numbered(format string, count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprintf(format, i))
	}
	return names
}

// DryRun begins a rehearsal.
func (n *Node) DryRun(who auth.Identity) *records.Rehearsal {
	n.World.T.Helper()
	r, err := n.Rehearse(n.World.T.Context(), who)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return r
}

const OrdersName = "shop/orders"

// ServiceSettings parses the JSON of a service.
func ServiceSettings(t testing.TB, text string) *service.Service {
	t.Helper()
	settings := &service.Service{Mode: service.Enforce}
	if err := json.Unmarshal([]byte(text), settings); err != nil {
		t.Fatal(err)
	}
	return settings
}

// ServiceAs puts a service as that caller.
func (n *Node) ServiceAs(who auth.Identity, name, text string) error {
	_, _, err := n.Put(n.World.T.Context(), who, resource.Services, resource.Services.Split(name), ServiceSettings(n.World.T, text))
	return err
}

// PutService puts a service as the superuser.
func (n *Node) PutService(name, text string) {
	n.World.T.Helper()
	if err := n.ServiceAs(Elastic, name, text); err != nil {
		n.World.T.Fatal(err)
	}
}

// StoreService stores settings without checking them, which is quicker for large ones.
func (n *Node) StoreService(name, settings string) {
	n.World.T.Helper()
	n.Propose(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: name, Fields: fsm.Fields{Level: fsm.GenericLevel, JSON: []byte(settings)}}})
}

// PutOrdersAt puts a service with that url, which admits every account.
func (n *Node) PutOrdersAt(url string) {
	n.World.T.Helper()
	n.PutService(OrdersName, `{"url": "`+url+`", "allow": {"all": {"accounts": ["*/*"]}}}`)
}
