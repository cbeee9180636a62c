package protect

import (
	"bytes"
	"context"
	"testing"

	"jeton/internal/testing/storetest"
	"jeton/model/resource"
	"jeton/model/service"
)

func TestNodesListOnlyTheGuardsOfTheTeamThatAsks(t *testing.T) {
	n, ann := shop(t)
	n.StoreRole("apps-admin", storetest.Delegating(`"apps/*"`, ``))
	bob := n.User("bob", "apps-admin")
	n.putOrders(t, `{}`)
	_, _, err := n.Put(t.Context(), bob, resource.Services, resource.Name{"apps", "web"}, &service.Service{Mode: service.Enforce})
	storetest.ExpectPermitted(t, err)
	n.guardOrders(t)
	var sent []byte
	n.Answers[topicGuards] = func(ctx context.Context, scope []byte) (_ []byte, err error) {
		sent, err = n.localGuards(ctx, scope)
		return sent, err
	}

	if list, err := n.ListGuards(t.Context(), ann); err != nil || len(list.Guards) != 1 || !bytes.Contains(sent, []byte(storetest.OrdersName)) {
		t.Errorf("the owner gets %+v, %v", list, err)
	}
	if _, err := n.ListGuards(t.Context(), bob); err != nil || bytes.Contains(sent, []byte(storetest.OrdersName)) {
		t.Errorf("for another team, the node sends %s, %v", sent, err)
	}
}
