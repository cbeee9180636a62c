package ops

import (
	"testing"

	"jeton/cluster/peer"
	"jeton/internal/codes"
)

func TestANodeWithABadLinkBlamesNoHealthyMember(t *testing.T) {
	for name, c := range map[string]struct {
		slow, asked     string
		finding         codes.ProblemKind
		diagnosis, want codes.ProblemKind // of the member b
		silence         int64
	}{
		"the leader's polls are lost":     {"leader", "a", codes.ProblemLeaderSlow, codes.ProblemLeaderLink, codes.ProblemLeaderSlow, 2000},
		"this node's requests are lost":   {"a", "a", codes.ProblemSlow, codes.ProblemUnreachable, codes.ProblemSlow, 0},
		"the member's own link flaps":     {"b", "a", codes.ProblemSlow, codes.ProblemUnreachable, codes.ProblemSlow, 2000},
		"the member is really dead":       {"a", "a", codes.ProblemSlow, codes.ProblemUnreachable, codes.ProblemUnreachable, 20_000},
		"a third node is slow":            {"a", "leader", codes.ProblemSlow, codes.ProblemUnreachable, codes.ProblemUnreachable, 0},
		"a slow disk loses no message":    {"leader", "a", codes.ProblemDiskSlow, codes.ProblemLeaderLink, codes.ProblemLeaderLink, 2000},
		"a bad link stalls no other disk": {"leader", "a", codes.ProblemLeaderSlow, codes.ProblemDiskStalled, codes.ProblemDiskStalled, 0},
	} {
		info := NodesInfo{Nodes: make([]Node, 3)}
		leader, a, b := &info.Nodes[0], &info.Nodes[1], &info.Nodes[2]
		leader.ID, leader.Leader, a.ID, b.ID, b.diagnosis = "leader", true, "a", "b", c.diagnosis.At("b", "the cause", "")
		info.addSlowMembers(peer.Overview{
			Slow:    map[string]codes.Problem{c.slow: c.finding.At(c.slow, "the evidence", "")},
			Members: map[string]peer.MemberHealth{"b": {Silence: c.silence}},
		}, c.asked)
		if !b.diagnosis.Is(c.want) || len(info.Problems) != 1 {
			t.Errorf("%s: the diagnosis is %s beside %v, want %s", name, b.diagnosis.Code, info.Problems, c.want.Code)
		}
	}
}

func TestTheClusterIsNotGreenWhileItsLeaderCommitsNothing(t *testing.T) {
	n := newWorld(t).node()
	stalled := codes.ProblemCommitsStalled.At("node0", "no entry arrives", "")
	n.Peers.LeaderReport = &peer.Overview{Slow: map[string]codes.Problem{n.Peers.Self().ID: stalled}}
	if h, err := n.Health(t.Context(), n.operator); err != nil || h.Status != "yellow" || h.Reason != stalled.Cause {
		t.Errorf("%+v, %v", h, err)
	}
}
