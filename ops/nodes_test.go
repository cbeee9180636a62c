package ops

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/clustersettings"
)

func TestTheNodesAreListedByNameWithWhatTheyAnswer(t *testing.T) {
	w := newWorld(t)
	first, second, third := w.node(), w.node(), w.node()
	first.bootstrap()
	first.Member.Name = "zebra"
	second.Dead = true
	third.Garbled, third.Member.Voter = true, false

	got, err := third.Nodes(t.Context(), third.operator)
	if err != nil {
		t.Fatal(err)
	}
	unknown := NodeStats{CPUPercent: -1, RAMPercent: -1, HeapPercent: -1}
	refused := peer.ExplainUnreachable("node-1", "127.0.0.1:9301", errors.New("connection refused"))
	garbled := peer.ExplainUnreachable("node-2", "127.0.0.1:9302", errors.New("invalid character '<' looking for beginning of value"))
	want := NodesInfo{
		Health:      third.LocalHealth(t.Context()),
		Problems:    []codes.Problem{codes.ProblemNoLeader.New("this node cannot reach a leader and a majority of the voters", ""), refused, garbled},
		ClusterName: "", // the third node has not heard of the founding
		Consistency: clustersettings.Lease,
		Level:       1, // nor of what came after it
		Header: auth.NodesHeader{Total: 3, Successful: 1, Failed: 2, Failures: []auth.NodeFailure{
			{NodeID: "id-1", Name: "node-1", Reason: "connection refused"},
			{NodeID: "id-2", Name: "node-2", Reason: "invalid character '<' looking for beginning of value"},
		}},
		Nodes: []Node{
			{
				Member: second.Member, NodeStats: unknown, State: StateSilent, Lag: -1, LastContact: -1,
				Unreachable: refused.String(), diagnosis: refused,
			},
			{
				Member: third.Member, NodeStats: unknown, State: StateSilent, Lag: -1, LastContact: -1,
				Unreachable: garbled.String(), diagnosis: garbled,
			},
			{
				Member: first.Member, NodeStats: NodeStats{Version: "1.2.3", CPUPercent: 7, LeaseMillis: 4900},
				Index: 2, Level: fsm.Level, Answers: true, State: StateLeader, LastContact: -1,
			},
		},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("nodes\n%+v, want\n%+v", got, want)
	}
}

func TestProblemsReachOtherNodesWhateverTheirWords(t *testing.T) {
	w := newWorld(t)
	leader, sick := w.node(), w.node()
	stalled, later := codes.ProblemDiskStalled.At("node-1", "reworded", ""), codes.Problem{Code: "of_a_later_release", Node: "node-1", Cause: "a; b. c"}
	sick.report = func() NodeReport {
		return NodeReport{Problems: []codes.Problem{later}}
	}
	leader.Peers.LeaderReport = &peer.Overview{Members: map[string]peer.MemberHealth{"id-1": {Problem: stalled}}}
	if got := leader.nodes(t.Context()).Problems; !slices.Equal(got, []codes.Problem{stalled, later}) {
		t.Errorf("got %#v", got)
	}
}

func TestANodeReportsItsCluster(t *testing.T) {
	n := newWorld(t).node()
	expectInfo := func(want Info) {
		t.Helper()
		if got, err := n.Info(t.Context(), n.operator); got != want || err != nil {
			t.Errorf("%+v, %v; want %+v", got, err, want)
		}
	}
	expectInfo(Info{NodeName: "node-0", ClusterUUID: "_na_"})
	n.bootstrap()
	expectInfo(Info{NodeName: "node-0", ClusterName: "the-cluster", ClusterUUID: "the-uuid"})
}
