package security

import (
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
