package ops

import (
	"slices"
	"testing"

	"jeton/cluster/peer"
	"jeton/fsm"
)

func TestAnUnchangedMemberIsNotProposed(t *testing.T) {
	n := oneNode(t)
	if err := n.UpdateNode(t.Context(), n.Member.Node); err != nil {
		t.Fatal(err)
	}
	n.Log.ExpectTrips(0, 0)
}

func TestAMembersNewNameAndAddressesAreRecorded(t *testing.T) {
	n := oneNode(t)
	m := n.Member.Node
	m.Name, m.TransportAddress, m.HTTPAddress = "renamed", "[::1]:9301", "node.example:443"
	if err := n.UpdateNode(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	if got, _ := n.state.Current().Member(m.ID); *got != fsm.Member(m) {
		t.Errorf("the state has %+v, want %+v", got, fsm.Member(m))
	}
}

func TestAMemberDoesNotTakeTheNameOfAnother(t *testing.T) {
	n := oneNode(t)
	m := joining("id-9", "node-9")
	n.mustAdmit(n.joinToken(0), m)
	expectNodeError(t, n.UpdateNode(t.Context(), renamed(m, "node-0")), NodeConflict, "named [node-0]")
}

func TestANodeWithoutARecordIsAskedToJoin(t *testing.T) {
	n := oneNode(t)
	expectNodeError(t, n.UpdateNode(t.Context(), joining("id-9", "node-9")), NodeUnknown, "empty path.data")
}

func TestALevelThatIsReachedIsNotRaisedAgain(t *testing.T) {
	n := oneNode(t)
	if err := n.RaiseLevel(t.Context(), fsm.Level, []string{n.Member.ID}); err != nil {
		t.Fatal(err)
	}
	n.Log.ExpectTrips(0, 0)
}

// The bootstrapping node is the only member.
func TestANewClusterIsAtTheLevelOfItsRelease(t *testing.T) {
	w := newWorld(t)
	n := w.node()
	n.bootstrapWith(w.Secret(password))
	if level := n.state.Current().Level(); level != fsm.Level {
		t.Errorf("level %d, want %d", level, fsm.Level)
	}
}

func TestANodeIsPromotedAndDemotedByItsName(t *testing.T) {
	n := oneNode(t)
	if err := n.DemoteNode(t.Context(), n.operator, "node-0"); err != nil {
		t.Fatal(err)
	}
	if err := n.PromoteNode(t.Context(), n.operator, "id-0"); err != nil {
		t.Fatal(err)
	}
	if got := n.Peers.Votes; len(got) != 2 || got[0] != "-id-0" || got[1] != "id-0" {
		t.Errorf("asked for %q", got)
	}
	expectNodeError(t, n.DemoteNode(t.Context(), n.operator, "nobody"), NodeUnknown, "no node [nobody]")
}

func TestWhetherAMemberVotesIsRecordedOnceAndForMembersOnly(t *testing.T) {
	n := oneNode(t)
	for range 2 {
		if err := n.RecordVoting(t.Context(), peer.AnyTerm, "id-0", false); err != nil {
			t.Fatal(err)
		}
	}
	if !n.state.Current().Replica("id-0") {
		t.Error("no replica")
	}
	expectNodeError(t, n.RecordVoting(t.Context(), peer.AnyTerm, "nobody", false), NodeUnknown, "no longer a member")
}

func TestANodeIsRemovedByItsNameOrItsID(t *testing.T) {
	w := newWorld(t)
	n := w.node()
	w.node()
	for _, name := range []string{"node-1", "id-1"} {
		if err := n.RemoveNode(t.Context(), n.operator, name); err != nil {
			t.Error(err)
		}
	}
	expectNodeError(t, n.RemoveNode(t.Context(), n.operator, "node-2"), NodeUnknown, "no node [node-2]")
	expectNodeError(t, n.RemoveNode(t.Context(), n.operator, ""), NodeUnknown, "no node []")
	if want := []string{"id-1", "id-1"}; !slices.Equal(n.Peers.Removed, want) {
		t.Errorf("removed were %v, want %v", n.Peers.Removed, want)
	}
}

func TestLeaveRemovesTheAnsweringNode(t *testing.T) {
	w := newWorld(t)
	w.node()
	n := w.node()
	if err := n.Leave(t.Context(), n.operator); err != nil || !slices.Equal(n.Peers.Removed, []string{"id-1"}) {
		t.Errorf("removed were %v, %v", n.Peers.Removed, err)
	}
}

func TestLeadershipGoesToTheNamedNodeOrToTheBestOne(t *testing.T) {
	w := newWorld(t)
	n := w.node()
	w.node()
	for _, name := range []string{"node-1", ""} {
		if err := n.TransferLeadership(t.Context(), n.operator, name); err != nil {
			t.Error(err)
		}
	}
	expectNodeError(t, n.TransferLeadership(t.Context(), n.operator, "node-2"), NodeUnknown, "no node [node-2]")
	if want := []string{"id-1", ""}; !slices.Equal(n.Peers.Leadership, want) {
		t.Errorf("handed to %v, want %v", n.Peers.Leadership, want)
	}
}
