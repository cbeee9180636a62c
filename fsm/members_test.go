package fsm

import (
	"slices"
	"testing"
)

const hour = 3_600_000 // Unix milliseconds

// bootstrapped is a cluster of one, node0, with the join token "jt" that admits
// until one hour.
func bootstrapped(t *testing.T) *story {
	s := newStory(t)
	s.mustDo(bootstrap(), &CreateJoinToken{Token: JoinToken{ID: "jt", Hash: "hash", Expires: hour}})
	return s
}

func TestAClusterIsBootstrappedOnce(t *testing.T) {
	s := newStory(t)
	if s.Current().Cluster() != nil || s.Current().CA() != nil {
		t.Error("a new machine has a cluster already")
	}
	want(t, "found", s.do(bootstrap()), OK)
	another := bootstrap()
	another.Cluster.UUID, another.Member = "another", member("id9", "node9")
	want(t, "found again", s.do(another), Exists)

	now := s.Current()
	want(t, "cluster", now.Cluster().UUID, bootstrap().Cluster.UUID)
	want(t, "certificate", now.CA().Certificate, "certificate")
	if user, there := now.User("elastic"); !there || user.Password.Reveal() != "{bcrypt}hash" {
		t.Errorf("the bootstrapped user: %+v, found is %v", user, there)
	}
	if _, there := now.Member("id0"); !there {
		t.Error("the bootstrapping node is not a member")
	}
	if _, there := now.Member("id9"); there {
		t.Error("the second bootstrap left a member")
	}
}

func TestAJoinTokenAdmitsOneNode(t *testing.T) {
	s := bootstrapped(t)
	want(t, "admit", s.do(&AdmitMember{TokenID: "jt", Member: member("id1", "node1")}), OK)
	if m, there := s.Current().MemberByName("node1"); !there || *m != member("id1", "node1") {
		t.Errorf("the new member: %+v", m)
	}
	if used, _ := s.Current().JoinToken("jt"); used.UsedBy != "id1" {
		t.Errorf("the token is used by %q, want id1", used.UsedBy)
	}
	want(t, "another node", s.do(&AdmitMember{TokenID: "jt", Member: member("id2", "node2")}), TokenUsed)
	if _, there := s.Current().Member("id2"); there {
		t.Error("a used token admitted another node")
	}
}

func TestAnInterruptedJoinCanBeRepeatedByTheSameNode(t *testing.T) {
	s := bootstrapped(t)
	s.mustDo(&AdmitMember{TokenID: "jt", Member: member("id1", "node1")})
	moved := member("id1", "node1")
	moved.HTTPAddress = "elsewhere:9200"
	want(t, "repeat", s.do(&AdmitMember{TokenID: "jt", Member: moved}), OK)
	if m, _ := s.Current().Member("id1"); *m != moved {
		t.Errorf("the member is %+v, want the repeat's addresses", m)
	}
}

func withKey(m Member, key string) Member {
	m.Key = key
	return m
}

func TestAUsedJoinTokenAdmitsOnlyTheNodeWithTheSameKey(t *testing.T) {
	s := bootstrapped(t)
	node1 := member("id1", "node1")
	s.mustDo(&AdmitMember{TokenID: "jt", Member: withKey(node1, "its own")})
	want(t, "another key", s.do(&AdmitMember{TokenID: "jt", Member: withKey(node1, "another")}), TokenUsed)
	want(t, "no key", s.do(&AdmitMember{TokenID: "jt", Member: node1}), TokenUsed)
	want(t, "its own key", s.do(&AdmitMember{TokenID: "jt", Member: withKey(node1, "its own")}), OK)

	// A token that was used before keys were recorded.
	s.mustDo(&CreateJoinToken{Token: JoinToken{ID: "jt2", Expires: hour}}, &AdmitMember{TokenID: "jt2", Member: member("id2", "node2")})
	want(t, "a key that nobody has seen", s.do(&AdmitMember{TokenID: "jt2", Member: withKey(member("id2", "node2"), "another")}), TokenUsed)
}

func TestAMembersKeyNeverChanges(t *testing.T) {
	s := bootstrapped(t)
	node0 := member("id0", "node0")
	wantKey := func(about, key string) {
		t.Helper()
		m, _ := s.Current().Member("id0")
		want(t, about, m.Key, key)
	}
	want(t, "the first key", s.do(&UpdateMember{withKey(node0, "its own")}), OK)
	wantKey("the first key", "its own")
	s.mustDo(&UpdateMember{withKey(node0, "another")}, &UpdateMember{node0})
	wantKey("after an update with another key, and one with none", "its own")
	want(t, "a join token with another key", s.do(&AdmitMember{TokenID: "jt", Member: withKey(node0, "another")}), Exists)
	want(t, "the join secret with another key", s.do(&AdmitSeededMember{Member: withKey(node0, "another")}), Exists)
	want(t, "the join secret with its key", s.do(&AdmitSeededMember{Member: withKey(node0, "its own")}), OK)
	wantKey("in the end", "its own")
}

func TestAnUnknownJoinTokenAdmitsNoNode(t *testing.T) {
	s := bootstrapped(t)
	want(t, "admit", s.do(&AdmitMember{TokenID: "none", Member: member("id1", "node1")}), NotFound)
}

func TestAJoinTokenExpiresAtItsTime(t *testing.T) {
	s := bootstrapped(t)
	admit := func(now int64) Code {
		return s.do(&AdmitMember{TokenID: "jt", Now: now, Member: member("id1", "node1")})
	}
	want(t, "at its time", admit(hour), TokenExpired)
	want(t, "just before its time", admit(hour-1), OK)
	want(t, "repeat after its time", admit(hour+1), TokenExpired)
	if _, there := s.Current().Member("id1"); !there {
		t.Error("the expired repeat cost the member its place")
	}
}

func TestTheNextJoinTokenPurgesTheExpiredOnes(t *testing.T) {
	s := bootstrapped(t)
	s.mustDo(&CreateJoinToken{Token: JoinToken{ID: "later", Expires: 2 * hour}, Now: hour - 1})
	wantFound(t, "a millisecond before its time", func() (*JoinToken, bool) { return s.Current().JoinToken("jt") }, true)
	s.mustDo(&CreateJoinToken{Token: JoinToken{ID: "last", Expires: 3 * hour}, Now: hour})
	wantFound(t, "at its time", func() (*JoinToken, bool) { return s.Current().JoinToken("jt") }, false)
	wantFound(t, "the one still good", func() (*JoinToken, bool) { return s.Current().JoinToken("later") }, true)
}

func TestAJoinTokenIdIsUsedOnce(t *testing.T) {
	s := bootstrapped(t)
	want(t, "create", s.do(&CreateJoinToken{Token: JoinToken{ID: "jt", Expires: 9 * hour}}), Exists)
	if kept, _ := s.Current().JoinToken("jt"); kept.Expires != hour {
		t.Error("the second create prolonged the first token")
	}
}

func TestANodeNameBelongsToOneLiveMember(t *testing.T) {
	s := bootstrapped(t)
	want(t, "admit under a taken name", s.do(&AdmitMember{TokenID: "jt", Member: member("id1", "node0")}), NameTaken)
	if unused, _ := s.Current().JoinToken("jt"); unused.UsedBy != "" {
		t.Error("the refusal spent the join token")
	}
	s.mustDo(&AdmitMember{TokenID: "jt", Member: member("id1", "node1")})
	want(t, "rename to a taken name", s.do(&UpdateMember{Member: member("id1", "node0")}), NameTaken)
	want(t, "rename to a free name", s.do(&UpdateMember{Member: member("id1", "node2")}), OK)
	s.mustDo(&RemoveMember{ID: "id0"})
	want(t, "rename to the name of a removed member", s.do(&UpdateMember{Member: member("id1", "node0")}), OK)
}

func TestAnAdmissionReplacesAMemberThatNeverJoined(t *testing.T) {
	s := bootstrapped(t)
	s.mustDo(&AdmitMember{TokenID: "jt", Member: member("id1", "node1")},
		&CreateJoinToken{Token: JoinToken{ID: "jt2", Expires: hour}})
	admit := func(replaces string) Code {
		return s.do(&AdmitMember{TokenID: "jt2", Member: member("id2", "node1"), Replaces: replaces})
	}
	want(t, "replacing somebody else than the holder", admit("id0"), NameTaken)
	want(t, "replacing the holder", admit("id1"), OK)
	if m, _ := s.Current().MemberByName("node1"); m.ID != "id2" {
		t.Errorf("node1 is %s, want id2", m.ID)
	}
	if _, there := s.Current().Member("id1"); there {
		t.Error("the replaced member is still there")
	}
	if _, there := s.Current().Member("id0"); !there {
		t.Error("a member of another name was replaced")
	}
}

func TestOnlyMembersAreUpdated(t *testing.T) {
	s := bootstrapped(t)
	want(t, "update", s.do(&UpdateMember{Member: member("id1", "node1")}), NotFound)
	moved := member("id0", "node0")
	moved.TransportAddress = "elsewhere:9300"
	want(t, "update under its own name", s.do(&UpdateMember{Member: moved}), OK)
	if m, _ := s.Current().Member("id0"); *m != moved {
		t.Errorf("the member is %+v", m)
	}
}

func TestARemovedIdIsNeverUsedAgain(t *testing.T) {
	s := bootstrapped(t)
	s.mustDo(&AdmitMember{TokenID: "jt", Member: member("id1", "node1")})
	want(t, "remove", s.do(&RemoveMember{ID: "id1"}), OK)
	if _, there := s.Current().Member("id1"); there || !s.Current().Removed("id1") {
		t.Error("the member was not removed")
	}
	want(t, "remove again", s.do(&RemoveMember{ID: "id1"}), NotFound)
	want(t, "admit", s.do(&AdmitMember{TokenID: "jt", Member: member("id1", "node1")}), Removed)
	want(t, "update", s.do(&UpdateMember{Member: member("id1", "node1")}), Removed)
}

func TestAnIdCanBeRetiredBeforeItWasAdmitted(t *testing.T) {
	s := bootstrapped(t)
	want(t, "remove", s.do(&RemoveMember{ID: "id1"}), OK)
	want(t, "admit", s.do(&AdmitMember{TokenID: "jt", Member: member("id1", "node1")}), Removed)
}

func TestMembersAreListedByTheirIds(t *testing.T) {
	s := bootstrapped(t)
	s.mustDo(&CreateJoinToken{Token: JoinToken{ID: "jt2", Expires: hour}},
		&AdmitMember{TokenID: "jt", Member: member("id2", "a")},
		&AdmitMember{TokenID: "jt2", Member: member("id1", "b")})
	var ids string
	for m := range s.Current().Members() {
		ids += m.ID + " "
	}
	want(t, "ids", ids, "id0 id1 id2 ")
}

func TestAMemberStaysAReplicaUntilItMayVote(t *testing.T) {
	s := bootstrapped(t)
	s.mustDo(&AdmitMember{TokenID: "jt", Member: member("id1", "node1")})
	want(t, "demote", s.do(&SetMemberVoting{ID: "id1"}), OK)
	want(t, "demote again", s.do(&SetMemberVoting{ID: "id1"}), Unchanged)
	moved := member("id1", "node1")
	moved.TransportAddress = "elsewhere:9300"
	s.mustDo(&UpdateMember{Member: moved}, &AdmitMember{TokenID: "jt", Member: moved})
	want(t, "a replica after it has moved", s.Current().Replica("id1"), true)
	want(t, "the founder is a replica", s.Current().Replica("id0"), false)
	want(t, "promote", s.do(&SetMemberVoting{ID: "id1", Voting: true}), OK)
	want(t, "promote again", s.do(&SetMemberVoting{ID: "id1", Voting: true}), Unchanged)
	want(t, "a replica", s.Current().Replica("id1"), false)
}

func TestOnlyAMemberCanBeAReplica(t *testing.T) {
	s := bootstrapped(t)
	want(t, "nobody", s.do(&SetMemberVoting{ID: "id1"}), NotFound)
	s.mustDo(&AdmitMember{TokenID: "jt", Member: member("id1", "node1")}, &SetMemberVoting{ID: "id1"}, &RemoveMember{ID: "id1"})
	want(t, "one that is gone", s.do(&SetMemberVoting{ID: "id1"}), Removed)
	want(t, "still a replica", s.Current().Replica("id1"), false)
}

func TestAReplacedReplicaLeavesNothingBehind(t *testing.T) {
	s := bootstrapped(t)
	s.mustDo(&AdmitMember{TokenID: "jt", Member: member("id1", "node1")}, &SetMemberVoting{ID: "id1"},
		&CreateJoinToken{Token: JoinToken{ID: "jt2", Expires: hour}},
		&AdmitMember{TokenID: "jt2", Member: member("id2", "node1"), Replaces: "id1"})
	want(t, "the one that is gone is a replica", s.Current().Replica("id1"), false)
	want(t, "its successor is a replica", s.Current().Replica("id2"), false)
}

func TestSettingsOfOneRequestAreAppliedTogether(t *testing.T) {
	s := newStory(t)
	s.mustDo(&PutSettings{Lease: new(int64(3000))})
	late := &PutAutopilotSettings{MinQuorum: new(int64(5)), Settings: &PutSettings{Lease: new(int64(1000))}}
	want(t, "of other settings than the maker saw", s.do(late), Changed)
	want(t, "autopilot", s.Current().Autopilot(), AutopilotSettings{})
	late.Settings.Was = 1
	want(t, "once it has looked", s.do(late), OK)
	want(t, "autopilot", s.Current().Autopilot(), AutopilotSettings{MinQuorum: 5})
	wantSettings(t, s, Settings{Lease: 1000, Version: 3})
	want(t, "the same", s.do(&PutAutopilotSettings{MinQuorum: new(int64(5))}), Unchanged)
	want(t, "a reset", s.do(&PutAutopilotSettings{MinQuorum: new(int64(0))}), OK)
	want(t, "autopilot", s.Current().Autopilot(), AutopilotSettings{})
	wantSettings(t, s, Settings{Lease: 1000, Version: 3})
}

func recovery() *RecoverCluster {
	return &RecoverCluster{UUID: "new", Member: member("id9", "node1"), Retired: []string{"id2"}, Level: Level}
}

func TestARecoveredClusterIsNewAndHasOnlyTheSurvivor(t *testing.T) {
	s := newStory(t)
	bootstrapped := bootstrap()
	s.mustDo(bootstrapped, &CreateJoinToken{Token: JoinToken{ID: "jt", Expires: 9}},
		&AdmitMember{TokenID: "jt", Member: member("id1", "node1")},
		&CreateServiceToken{Token: token(fleet, "t1")},
		&SetMemberVoting{ID: "id1"},
		&PutSettings{Lease: new(int64(3000)), Outstanding: 5000})
	s.mustDo(recovery())
	now := s.Current()
	want(t, "uuid", now.Cluster().UUID, "new")
	if previous := []string{bootstrapped.Cluster.UUID}; !slices.Equal(now.Cluster().Lineage, previous) {
		t.Errorf("lineage %q, want %q", now.Cluster().Lineage, previous)
	}
	want(t, "name", now.Cluster().Name, bootstrapped.Cluster.Name)
	for _, id := range []string{bootstrapped.Member.ID, "id1", "id2"} {
		if _, there := now.Member(id); there || !now.Removed(id) {
			t.Errorf("%s may come back", id)
		}
	}
	want(t, "members that are not to vote", now.replicas.Len(), 0)
	if m, there := now.MemberByName("node1"); !there || m.ID != "id9" {
		t.Errorf("the survivor is %+v", m)
	}
	if _, there := now.JoinToken("jt"); there {
		t.Error("a join token of the previous cluster is valid")
	}
	wantNames(t, now, fleet, "t1")
	want(t, "what is outstanding", now.Settings().Outstanding, 0)
	want(t, "lease", now.Settings().Lease, 3000)
	want(t, "level", now.Level(), Level)
}

func TestARecoveredClusterIsRecoveredAgainByAnotherId(t *testing.T) {
	s := newStory(t)
	want(t, "before there is a cluster", s.do(recovery()), NotFound)
	s.mustDo(bootstrap(), recovery())
	want(t, "the same again", s.do(recovery()), NotFound)
	again := recovery()
	again.UUID, again.Member.ID = "newer", "id10"
	s.mustDo(again)
	if previous := s.Current().Cluster().Lineage; !slices.Equal(previous, []string{bootstrap().Cluster.UUID, "new"}) {
		t.Errorf("lineage %q", previous)
	}
}

func TestOutstandingAnswersStillCountAfterARecovery(t *testing.T) {
	for outstanding, left := range map[int64]int64{0: 0, 5000: 5000, 9000: 5000} {
		s := newStory(t)
		s.mustDo(bootstrap(), &PutSettings{Lease: new(int64(3000)), Outstanding: 5000})
		c := recovery()
		c.Outstanding = outstanding
		s.mustDo(c)
		want(t, "what is outstanding", s.Current().Settings().Outstanding, left)
	}
}

func TestARecoveryDoesNotLowerTheLevel(t *testing.T) {
	s, c := bootstrapped(t), recovery()
	c.Level = 1
	s.mustDo(s.everybody(), c)
	want(t, "level", s.Current().Level(), Level)
}

func TestTheJoinSecretAdmitsByTheSameRulesAsAJoinToken(t *testing.T) {
	s := bootstrapped(t)
	s.mustDo(&AdmitSeededMember{Member: member("id1", "node1")}, &RemoveMember{ID: "id3"})
	want(t, "a removed id", s.do(&AdmitSeededMember{Member: member("id3", "node3")}), Removed)
	want(t, "a taken name", s.do(&AdmitSeededMember{Member: member("id2", "node1"), Replaces: "id0"}), NameTaken)
	want(t, "replacing the holder", s.do(&AdmitSeededMember{Member: member("id2", "node1"), Replaces: "id1"}), OK)
	if got := values(s.Current().members); !slices.Equal(got, []Member{member("id0", "node0"), member("id2", "node1")}) {
		t.Errorf("the members are %+v", got)
	}
}

func TestAnAutopilotSettingStaysUntilItIsSetAgain(t *testing.T) {
	s := newStory(t)
	s.mustDo(&PutAutopilotSettings{CleanupDeadServers: new("true"), DeadServerThreshold: new(int64(1)), LastContact: new(int64(2))},
		&PutAutopilotSettings{Stabilization: new(int64(3)), MaxTrailingLogs: new(int64(4)), MinQuorum: new(int64(5))},
		&PutAutopilotSettings{Settings: &PutSettings{Lease: new(int64(3000))}})
	want(t, "autopilot", s.Current().Autopilot(), AutopilotSettings{
		CleanupDeadServers: "true", DeadServerThreshold: 1, LastContact: 2, Stabilization: 3, MaxTrailingLogs: 4, MinQuorum: 5,
	})
}
