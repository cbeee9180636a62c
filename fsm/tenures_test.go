package fsm

import (
	"slices"
	"testing"
)

var goldenTenureChanges = map[string]Command{
	"admit_seeded_member-now": &AdmitSeededMember{Member: Member{ID: "node-0", Name: "node0"}, Now: 1767225600000},
	"remove_member-now":       &RemoveMember{ID: "node-0", Now: 1767312000000},
}

func init() {
	for name, c := range goldenTenureChanges {
		goldenProposals[name] = Proposal{ID: "9f1c1802", Seen: 1802, Command: c}
	}
}

func TestTheTimeOfAMembershipChangeNeedsTheLevelOfTenures(t *testing.T) {
	for name, c := range goldenTenureChanges {
		want(t, "level of "+name, LevelOf(c), TenureLevel)
	}
}

func TestATenureLastsFromTheFirstAdmissionToTheRemoval(t *testing.T) {
	s := &State{cluster: &Cluster{UUID: "old"}, level: TenureLevel}
	for _, c := range []Command{
		&AdmitSeededMember{Member: member("id0", "node0")},
		&AdmitSeededMember{Member: member("id1", "node1"), Now: 10},
		&AdmitSeededMember{Member: member("id1", "node1"), Now: 20},
		&AdmitSeededMember{Member: member("id2", "node2"), Now: 30},
		&RemoveMember{ID: "id1", Now: 40},
		&RepairMember{Member: member("id3", "node2"), Replaces: "id2", At: 50},
		&RecoverCluster{UUID: "new", Member: member("id4", "node0"), Now: 60},
	} {
		want(t, NameOf(c), c.apply(s), OK)
	}
	var ended []Tenure
	for tenure := range s.EndedTenures() {
		ended = append(ended, *tenure)
	}
	if !slices.Equal(ended, []Tenure{{"id1", "node1", 10, 40}, {"id3", "node2", 30, 60}}) || s.tenures.Len() != 2 {
		t.Errorf("%+v", ended)
	}
}

// A node of 0.9.0 applies the same entry, and must reach the same state.
func TestAJoinBelowTheLevelOfTenuresRecordsNone(t *testing.T) {
	s := &State{level: TenureLevel - 1}
	want(t, "admit", s.admit(new(member("id1", "node1")), "", 10), OK)
	want(t, "tenures", s.tenures.Len(), 0)
}
