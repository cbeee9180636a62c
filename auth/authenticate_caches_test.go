package auth_test

import (
	"reflect"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/storetest"
)

// proveAll has both nodes remember the secrets of their file tokens.
func proveAll(here, there *storetest.Node) {
	here.ExpectAccepted(storetest.Bearer(storetest.Fleet, "here", "the secret of here"))
	for _, n := range []*storetest.Node{here, there} {
		n.ExpectAccepted(storetest.Bearer(storetest.Fleet, "both", "the secret of both"))
	}
}

func clearCache(n *storetest.Node, service string, names ...string) auth.ClearedCache {
	n.World.T.Helper()
	cleared, err := n.ClearTokenCache(n.World.T.Context(), storetest.Elastic, "elastic", service, names)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return cleared
}

func TestClearingANameMakesEveryNodeForgetItsSecret(t *testing.T) {
	here, there := storetest.TwoNodes(t)
	proveAll(here, there)
	clearCache(there, "fleet-server", "both", "unknown")
	for _, n := range []*storetest.Node{here, there} {
		n.ExpectHashNeeded(storetest.Bearer(storetest.Fleet, "both", "the secret of both"))
		n.ExpectAccepted(storetest.Bearer(storetest.Fleet, "both", "the secret of both"))
	}
	here.ExpectNoHashNeeded(storetest.Bearer(storetest.Fleet, "here", "the secret of here"))
}

func TestClearingWithoutANameForgetsTheWholeAccount(t *testing.T) {
	for _, names := range [][]string{nil, {"*"}, {"_all"}, {"both", "*"}} {
		here, there := storetest.TwoNodes(t)
		proveAll(here, there)
		clearCache(there, "fleet-server", names...)
		here.ExpectHashNeeded(storetest.Bearer(storetest.Fleet, "both", "the secret of both"))
		here.ExpectHashNeeded(storetest.Bearer(storetest.Fleet, "here", "the secret of here"))
	}
}

func TestClearingAnotherAccountForgetsNothing(t *testing.T) {
	here, there := storetest.TwoNodes(t)
	proveAll(here, there)
	clearCache(here, "kibana")
	clearCache(here, "foo", "both")
	here.ExpectNoHashNeeded(storetest.Bearer(storetest.Fleet, "both", "the secret of both"))
}

func TestClearingReportsWhichNodesHaveDoneIt(t *testing.T) {
	here, there := storetest.TwoNodes(t)
	want := auth.ClearedCache{
		Nodes:       auth.NodesHeader{Total: 2, Successful: 2},
		ClusterName: "the-cluster",
		Names:       map[string]string{"id-0": "node-0", "id-1": "node-1"},
	}
	if got := clearCache(here, "fleet-server"); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}

	there.Dead = true
	want.Nodes = auth.NodesHeader{Total: 2, Successful: 1, Failed: 1, Failures: []auth.NodeFailure{
		{NodeID: "id-1", Name: "node-1", Reason: "connection refused"},
	}}
	delete(want.Names, "id-1")
	if got := clearCache(here, "fleet-server"); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestClearingAnInvalidNameAsksNoNode(t *testing.T) {
	n := storetest.OneNode(t)
	_, err := n.ClearTokenCache(t.Context(), storetest.Elastic, "elastic", "fleet-server", []string{"token1", "_token2"})
	storetest.ExpectError(t, err, &auth.TokenNameError{"_token2"})
	if n.Peers.Asked.Load() != 0 {
		t.Error("other nodes were asked")
	}
}

func TestAMalformedRequestOfAnotherNodeIsAnError(t *testing.T) {
	n := storetest.OneNode(t)
	if _, err := n.Topics()[auth.TopicClearCache](t.Context(), []byte("<html>")); err == nil {
		t.Error("it was answered")
	}
}
