package admin

import (
	"testing"

	"jeton/cluster/peer"
	"jeton/internal/problem"
)

func TestANodeWithABadLinkBlamesNoHealthyMember(t *testing.T) {
	for name, c := range map[string]struct {
		slow, asked     string
		finding         problem.Kind
		diagnosis, want problem.Kind // of the member b
		silence         int64
	}{
		"the leader's polls are lost":     {"leader", "a", problem.LeaderSlow, problem.LeaderLink, problem.LeaderSlow, 2000},
		"this node's requests are lost":   {"a", "a", problem.Slow, problem.Unreachable, problem.Slow, 0},
		"the member's own link flaps":     {"b", "a", problem.Slow, problem.Unreachable, problem.Slow, 2000},
		"the member is really dead":       {"a", "a", problem.Slow, problem.Unreachable, problem.Unreachable, 20_000},
		"a third node is slow":            {"a", "leader", problem.Slow, problem.Unreachable, problem.Unreachable, 0},
		"a slow disk loses no message":    {"leader", "a", problem.DiskSlow, problem.LeaderLink, problem.LeaderLink, 2000},
		"a bad link stalls no other disk": {"leader", "a", problem.LeaderSlow, problem.DiskStalled, problem.DiskStalled, 0},
	} {
		info := NodesInfo{Nodes: make([]Node, 3)}
		leader, a, b := &info.Nodes[0], &info.Nodes[1], &info.Nodes[2]
		leader.ID, leader.Leader, a.ID, b.ID, b.diagnosis = "leader", true, "a", "b", c.diagnosis.At("b", "the cause", "")
		info.addSlowMembers(peer.Overview{
			Slow:    map[string]problem.Problem{c.slow: c.finding.At(c.slow, "the evidence", "")},
			Members: map[string]peer.MemberHealth{"b": {Silence: c.silence}},
		}, c.asked)
		if !b.diagnosis.Is(c.want) || len(info.Problems) != 1 {
			t.Errorf("%s: the diagnosis is %s beside %v, want %s", name, b.diagnosis.Code, info.Problems, c.want.Code)
		}
	}
}

func TestTheClusterIsNotGreenWhileItsLeaderCommitsNothing(t *testing.T) {
	n := newWorld(t).node()
	stalled := problem.CommitsStalled.At("node0", "no entry arrives", "")
	n.Peers.LeaderReport = &peer.Overview{Slow: map[string]problem.Problem{n.Peers.Self().ID: stalled}}
	if h, err := n.Health(t.Context(), n.operator); err != nil || h.Status != "yellow" || h.Reason != stalled.Cause {
		t.Errorf("%+v, %v", h, err)
	}
}
