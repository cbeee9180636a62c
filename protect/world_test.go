package protect

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/model/service"
	"jeton/protect/lending"
	"jeton/store"
)

// node is a node of the store's tests that also protects services.
type node struct {
	*storetest.Node
	*Local
}

// protected adds this package to a node.
func protected(n *storetest.Node) *node {
	local := New(n.Core, Config{Lending: lending.Node{
		Clock:  func() time.Duration { return time.Duration(n.World.Clock().UnixNano()) },
		Lease:  func() (time.Duration, uint64) { return time.Minute, n.State.Current().Epoch() },
		Record: func(bool) error { return nil },
	}})
	n.Reopen(store.Config{Protection: local})
	maps.Copy(n.Answers, local.Topics())
	return &node{n, local}
}

func oneNode(t testing.TB, fileLines ...string) *node {
	return protected(storetest.OneNode(t, fileLines...))
}

func threeNodes(t *testing.T) (here, there, elsewhere *node) {
	a, b, c := storetest.ThreeNodes(t)
	return protected(a), protected(b), protected(c)
}

func shop(t *testing.T) (*node, auth.Identity) {
	n, ann := storetest.Shop(t)
	return protected(n), ann
}

// Callers says who has called a service, NAMESPACE/NAME. Errors include *NotFoundError.
func (n *node) Callers(ctx context.Context, who auth.Identity, name string) (service.Callers, error) {
	all, list, err := n.CallersSeq(ctx, who, name)
	if err == nil {
		all.Callers = slices.AppendSeq([]service.Calls{}, list)
	}
	return all, err
}
