package security

import (
	"bytes"
	"context"
	"slices"
	"testing"

	"jeton/cluster/peer"
	"jeton/internal/resource"
	"jeton/security/service"
)

func TestANodeOfAnOlderReleaseIsNotMissingFromTheListOfGuards(t *testing.T) {
	here, older, dead := threeNodes(t)
	older.Answers[topicGuards] = func(context.Context, []byte) ([]byte, error) {
		return nil, &peer.Refusal{Reason: "unknown topic: this node runs an older release"}
	}
	if _, _, err := here.Put(t.Context(), elastic, resource.Services, resource.Name{"shop", "orders"}, &service.Service{Mode: service.Enforce}); err != nil {
		t.Fatal(err)
	}
	dead.Dead = true
	list, err := here.ListGuards(t.Context(), elastic)
	if err != nil || list.Complete || !slices.Equal(list.MissingNodes, []string{dead.Peers.Self().Name}) {
		t.Errorf("%+v, %v", list, err)
	}
}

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
