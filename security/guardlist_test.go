package security

import (
	"bytes"
	"context"
	"testing"

	"jeton/model/resource"
	"jeton/model/service"
)

func TestNodesListOnlyTheGuardsOfTheTeamThatAsks(t *testing.T) {
	n, ann := shop(t)
	n.putRole("apps-admin", delegating(`"apps/*"`, ``))
	bob := n.user("bob", "apps-admin")
	n.putOrders(t, `{}`)
	_, _, err := n.Put(t.Context(), bob, resource.Services, resource.Name{"apps", "web"}, &service.Service{Mode: service.Enforce})
	expectPermitted(t, err)
	n.guardOrders(t)
	var sent []byte
	n.Answers[topicGuards] = func(ctx context.Context, scope []byte) (_ []byte, err error) {
		sent, err = n.localGuards(ctx, scope)
		return sent, err
	}

	if list, err := n.ListGuards(t.Context(), ann); err != nil || len(list.Guards) != 1 || !bytes.Contains(sent, []byte(ordersName)) {
		t.Errorf("the owner gets %+v, %v", list, err)
	}
	if _, err := n.ListGuards(t.Context(), bob); err != nil || bytes.Contains(sent, []byte(ordersName)) {
		t.Errorf("for another team, the node sends %s, %v", sent, err)
	}
}
