package ops

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/model/token"
)

// joinToken is what a new node presents.
type joinToken struct {
	id     string
	secret token.Secret
}

func (n *node) joinToken(ttl time.Duration) joinToken {
	n.world.T.Helper()
	created, err := n.CreateJoinToken(n.world.T.Context(), n.operator, ttl)
	if err != nil {
		n.world.T.Fatal(err)
	}
	return n.world.joinToken(created)
}

func (w *world) joinToken(created JoinToken) joinToken {
	w.T.Helper()
	id, secret, _ := strings.Cut(created.Value, " ")
	return joinToken{id, w.Secret(secret)}
}

// joining returns a node that wants to join.
func joining(id, name string) peer.Node {
	return peer.Node{ID: id, Name: name, TransportAddress: "127.0.0.1:9400", HTTPAddress: "127.0.0.1:9500"}
}

// admit calls AdmitNode with the token while Raft's configuration has the nodes of the
// world and the given ids.
func (n *node) admit(j joinToken, m peer.Node, inRaft ...string) error {
	for _, other := range n.world.Nodes {
		inRaft = append(inRaft, other.Member.ID)
	}
	inCluster := func(id string) bool { return slices.Contains(inRaft, id) }
	return n.AdmitNode(n.world.T.Context(), j.id, j.secret, m, inCluster)
}

func (n *node) mustAdmit(j joinToken, m peer.Node, inRaft ...string) {
	n.world.T.Helper()
	if err := n.admit(j, m, inRaft...); err != nil {
		n.world.T.Fatalf("%s is not admitted: %v", m.Name, err)
	}
	if got, ok := n.state.Current().Member(m.ID); !ok || *got != fsm.Member(m) {
		n.world.T.Errorf("the state has %+v, want %+v", got, fsm.Member(m))
	}
}

// runningAs returns the identity of a user that runs as another one.
func (n *node) runningAs(name string) auth.Identity {
	n.world.T.Helper()
	n.propose(&fsm.PutRole{Role: fsm.Role{Name: "runners", Descriptor: []byte(`{"run_as":["` + name + `"]}`)}})
	n.user("runner", "runners")
	who, err := n.core.Service.Authenticate(n.world.T.Context(), basic("runner", "the password of runner"), name)
	n.must(err)
	return who
}

func TestAJoinTokenIsRecordedWithoutItsSecret(t *testing.T) {
	n := oneNode(t)
	created, err := n.CreateJoinToken(t.Context(), n.operator, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	if in := n.world.Now.Add(time.Hour); !created.Expires.Equal(in) {
		t.Errorf("it expires at %v, want %v", created.Expires, in)
	}
	j := n.world.joinToken(created)
	record, ok := n.state.Current().JoinToken(j.id)
	if !ok || strings.Contains(record.Hash.Reveal(), j.secret.Reveal()) || !token.VerifyText(record.Hash.Reveal(), j.secret) {
		t.Fatal("the record does not have a hash of the secret")
	}
	shown := *record
	shown.Hash = ""
	want := fsm.JoinToken{
		ID: j.id, Expires: created.Expires.UnixMilli(),
		Creator: fsm.Creator{Principal: "operator", Realm: "default_file"},
	}
	if shown != want {
		t.Errorf("the record is %+v, want %+v", shown, want)
	}
}

func TestAJoinTokenIsValidFromASecondToThirtyDays(t *testing.T) {
	n := oneNode(t)
	const day = 24 * time.Hour
	for ttl, want := range map[time.Duration]time.Duration{0: day, time.Second: time.Second, 30 * day: 30 * day} {
		created, err := n.CreateJoinToken(t.Context(), n.operator, ttl)
		if err != nil || created.Expires.Sub(n.world.Now) != want {
			t.Errorf("asked for %v: lives for %v, %v", ttl, created.Expires.Sub(n.world.Now), err)
		}
	}
	n.Log.ExpectTrips(3, 0)
	for _, ttl := range []time.Duration{-time.Hour, 1, time.Second - 1, 30*day + 1} {
		_, err := n.CreateJoinToken(t.Context(), n.operator, ttl)
		expectNodeError(t, err, NodeInvalid, "between 1s and 30d")
	}
	n.Log.ExpectTrips(0, 0)
}

func TestTheProgramThatRunsTheNodeCanCreateJoinTokens(t *testing.T) {
	n := oneNode(t)
	created, err := n.CreateLocalJoinToken(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	n.mustAdmit(n.world.joinToken(created), joining("id-9", "node-9"))
}

func TestAJoinTokenThatCannotBeEncodedIsAnError(t *testing.T) {
	n := oneNode(t)
	n.Peers.JoinTokenError = errors.New("no CA")
	if _, err := n.CreateJoinToken(t.Context(), n.operator, 0); !errors.Is(err, n.Peers.JoinTokenError) {
		t.Errorf("%v", err)
	}
	n.Log.Failure = peer.ErrNoLeader
	if created, err := n.CreateJoinToken(t.Context(), n.operator, 0); !errors.Is(err, peer.ErrNoLeader) || created != (JoinToken{}) {
		t.Errorf("%+v, %v", created, err)
	}
}

func TestAJoinTokenEndsWithItsCreator(t *testing.T) {
	remove := func(name string) func(n *node) {
		return func(n *node) { n.propose(&fsm.DeleteUser{Name: name}) }
	}
	alice := func(n *node) auth.Identity { return n.user("alice", "superuser") }
	runner := func(n *node) auth.Identity {
		n.user("alice", "superuser")
		return n.runningAs("alice")
	}
	for name, c := range map[string]struct {
		maker  func(n *node) auth.Identity
		change func(n *node)
	}{
		"deleted":  {alice, remove("alice")},
		"disabled": {alice, func(n *node) { n.propose(&fsm.SetUserEnabled{Name: "alice"}) }},
		"replaced by another of the same name": {alice, func(n *node) {
			remove("alice")(n)
			n.propose(&fsm.PutUser{User: fsm.User{Name: "alice", ID: "another", Password: "hash", Roles: []string{"superuser"}}})
		}},
		"who ran as the user is deleted":            {runner, remove("runner")},
		"who ran as the user may no longer do it":   {runner, func(n *node) { n.propose(&fsm.DeleteRole{Name: "runners"}) }},
		"somebody ran as the user, who was deleted": {runner, remove("alice")},
	} {
		t.Run(name, func(t *testing.T) {
			n := oneNode(t)
			maker := c.maker(n)
			made := func() joinToken {
				created, err := n.CreateJoinToken(t.Context(), maker, 0)
				if err != nil {
					t.Fatal(err)
				}
				return n.world.joinToken(created)
			}
			n.mustAdmit(made(), joining("id-7", "node-7"))
			theirs, ours := made(), n.joinToken(0)
			c.change(n)
			expectNodeError(t, n.admit(theirs, joining("id-9", "node-9")), NodeDenied, "create a new one")
			n.mustAdmit(ours, joining("id-8", "node-8"))
		})
	}
}

func TestAJoinTokenLetsOneNodeIn(t *testing.T) {
	n := oneNode(t)
	j := n.joinToken(0)
	n.mustAdmit(j, joining("id-9", "node-9"))
	expectNodeError(t, n.admit(j, joining("id-10", "node-10")), NodeDenied, "each node needs its own")
	if _, ok := n.state.Current().Member("id-10"); ok {
		t.Error("the other node is a member")
	}
}

func TestAnInterruptedJoinCanBeRepeatedByTheSameNode(t *testing.T) {
	n := oneNode(t)
	j := n.joinToken(0)
	m := joining("id-9", "node-9")
	n.mustAdmit(j, m)
	n.mustAdmit(j, m)
	m.Name, m.HTTPAddress = "node-90", "127.0.0.1:9999"
	n.mustAdmit(j, m)
}

// An attacker who reads the token in the process list knows the node's id too. Each log entry
// and each call back would cost the leader more than the request.
func TestAUsedJoinTokenIsRefusedWithoutTheLog(t *testing.T) {
	n := oneNode(t)
	j := n.joinToken(0)
	m := joining("id-9", "node-9")
	m.Key = "the key of node-9"
	n.mustAdmit(j, m)
	n.Log.ExpectTrips(2, 0)
	if err := n.CheckJoinToken(t.Context(), j.id, j.secret, m); err != nil {
		t.Errorf("the node itself: %v", err)
	}
	m.Key = "another key"
	expectNodeError(t, n.CheckJoinToken(t.Context(), j.id, j.secret, m), NodeDenied, "already used")
	n.Log.ExpectTrips(0, 0)
}

func TestAJoinTokenExpires(t *testing.T) {
	n := oneNode(t)
	j := n.joinToken(time.Minute)
	n.world.Now = n.world.Now.Add(time.Minute - 1)
	n.mustAdmit(j, joining("id-9", "node-9"))

	j = n.joinToken(time.Minute)
	n.world.Now = n.world.Now.Add(time.Minute)
	expectNodeError(t, n.admit(j, joining("id-10", "node-10")), NodeDenied, "has expired")

	n.joinToken(0) // deletes the expired token
	expectNodeError(t, n.admit(j, joining("id-10", "node-10")), NodeDenied, "has expired")
}

func TestAWrongJoinTokenIsDeniedWithoutTheLog(t *testing.T) {
	n := oneNode(t)
	j, other := n.joinToken(0), n.joinToken(0)
	n.Log.ExpectTrips(2, 0)
	m := joining("id-9", "node-9")
	refusals := []error{
		n.admit(joinToken{j.id, other.secret}, m),
		n.admit(joinToken{j.id, token.Secret{}}, m),
		n.admit(joinToken{"unknown", j.secret}, m),
		n.admit(joinToken{}, m),
	}
	for _, err := range refusals {
		expectNodeError(t, err, NodeDenied, "unknown or has expired")
	}
	n.Log.ExpectTrips(0, 0)
}

func TestANodesNameIsUniqueAmongTheMembers(t *testing.T) {
	n := oneNode(t)
	err := n.admit(n.joinToken(0), joining("id-9", "node-0"))
	expectNodeError(t, err, NodeConflict, "named [node-0]")

	n.mustAdmit(n.joinToken(0), joining("id-10", "node-10"))
	err = n.admit(n.joinToken(0), joining("id-11", "node-10"), "id-10")
	expectNodeError(t, err, NodeConflict, "named [node-10]")
}

// If two nodes voted with one id, acknowledged changes could be lost.
func TestACopyOfAMembersDirectoryIsNotAdmitted(t *testing.T) {
	n := oneNode(t)
	used := n.joinToken(0)
	n.mustAdmit(used, joining("id-9", "node-9"))
	expectNodeError(t, n.admit(n.joinToken(0), joining("id-9", "copy"), "id-9"), NodeConflict, "never with a copy")
	n.mustAdmit(used, joining("id-9", "node-9"), "id-9") // the same join, repeated
}

// A node that was admitted and never came into Raft's configuration, or was
// taken out of it, has no claim to its name.
func TestTheNameOfANodeThatRaftDoesNotKnowIsFree(t *testing.T) {
	n := oneNode(t)
	n.mustAdmit(n.joinToken(0), joining("id-9", "node-9"))
	n.mustAdmit(n.joinToken(0), joining("id-10", "node-9"))
	if _, ok := n.state.Current().Member("id-9"); ok {
		t.Error("the previous member with this name is still a member")
	}
}

func TestARemovedNodeDoesNotComeBack(t *testing.T) {
	n := oneNode(t)
	m := joining("id-9", "node-9")
	n.mustAdmit(n.joinToken(0), m)
	for range 2 { // to record it again is harmless
		if err := n.RetireNode(t.Context(), peer.AnyTerm, "id-9"); err != nil {
			t.Fatal(err)
		}
	}
	expectNodeError(t, n.admit(n.joinToken(0), m), NodeDenied, "empty path.data")
	expectNodeError(t, n.UpdateNode(t.Context(), renamed(m, "node-90")), NodeDenied, "empty path.data")

	m.ID = "id-10"
	n.mustAdmit(n.joinToken(0), m)
}

func renamed(m peer.Node, name string) peer.Node {
	m.Name = name
	return m
}

func TestAJoinTokenWithADroppedOutcomeIsUnknown(t *testing.T) {
	n := oneNode(t)
	n.world.ForgetNext(clustertest.AlreadyCommitted)
	if created, err := n.CreateJoinToken(t.Context(), n.operator, 0); !errors.Is(err, peer.ErrOutcomeUnknown) || created != (JoinToken{}) {
		t.Errorf("%+v, %v", created, err)
	}
}

func TestASeededNodeIsCheckedBeforeAnythingIsDone(t *testing.T) {
	w := newWorld(t)
	n := w.node()
	if err := n.CheckSeededNode(t.Context(), joining("id-9", "node-9")); !errors.Is(err, peer.ErrNoLeader) {
		t.Errorf("before the founding: %v, want %v", err, peer.ErrNoLeader)
	}
	n.bootstrapWith(w.Secret(password))
	expectNodeError(t, n.CheckSeededNode(t.Context(), joining("id-9", "two words")), NodeInvalid, "name")
	if err := n.RetireNode(t.Context(), peer.AnyTerm, "id-8"); err != nil {
		t.Fatal(err)
	}
	expectNodeError(t, n.CheckSeededNode(t.Context(), joining("id-8", "node-8")), NodeDenied, "was removed")
	if err := n.CheckSeededNode(t.Context(), joining("id-9", n.Member.Name)); err != nil {
		t.Errorf("a name that is taken: %v", err)
	}
}

func TestANewClusterHasTheBootstrapContent(t *testing.T) {
	t.Parallel()
	n := newWorld(t).node()
	n.bootstrapWith(n.world.Secret("the password of the new cluster"))
	s := n.state.Current()
	if !reflect.DeepEqual(*s.Cluster(), fsm.Cluster{UUID: "the-uuid", Name: "the-cluster"}) || s.CA().Certificate != "the certificate" {
		t.Errorf("%+v, %+v", s.Cluster(), s.CA())
	}
	if m, ok := s.Member("id-0"); !ok || *m != fsm.Member(n.Member.Node) {
		t.Errorf("the bootstrapping node is %+v", m)
	}
	n.login(auth.ReservedUser, "the password of the new cluster")
}

func TestASecondBootstrapChangesNothing(t *testing.T) {
	t.Parallel()
	n := newWorld(t).node()
	n.bootstrapWith(n.world.Secret("the password of the new cluster"))
	n.bootstrapWith(n.world.Secret("another password"))
	n.login(auth.ReservedUser, "the password of the new cluster")
	if _, err := n.core.Service.Authenticate(t.Context(), basic(auth.ReservedUser, "another password"), ""); err == nil {
		t.Error("the second password is accepted")
	}
}

func TestAClusterIsNotBootstrappedWithoutALeader(t *testing.T) {
	t.Parallel()
	n := newWorld(t).node()
	n.Log.Failure = peer.ErrNoLeader
	if _, err := n.BootstrapCluster(t.Context(), Bootstrap{Node: n.Member.Node}); !errors.Is(err, peer.ErrNoLeader) {
		t.Errorf("%v", err)
	}
}

func TestTheReportedNameAndAddressesAreChecked(t *testing.T) {
	n := oneNode(t)
	j := n.joinToken(0)
	n.Log.ExpectTrips(1, 0)
	for name, c := range map[string]struct {
		about  string
		change func(*peer.Node)
	}{
		"no id":                      {"id", func(m *peer.Node) { m.ID = "" }},
		"a long id":                  {"id", func(m *peer.Node) { m.ID = strings.Repeat("x", 65) }},
		"no name":                    {"name", func(m *peer.Node) { m.Name = "" }},
		"a long name":                {"name", func(m *peer.Node) { m.Name = strings.Repeat("x", 256) }},
		"a name with a blank":        {"name", func(m *peer.Node) { m.Name = "node 9" }},
		"a name with a line end":     {"name", func(m *peer.Node) { m.Name = "node\n9" }},
		"a name with an escape":      {"name", func(m *peer.Node) { m.Name = "node\x1b[2J" }},
		"a name that shows nothing":  {"name", func(m *peer.Node) { m.Name = "node\u200b9" }},
		"a name that is not UTF-8":   {"name", func(m *peer.Node) { m.Name = "node\xff9" }},
		"no transport address":       {"address", func(m *peer.Node) { m.TransportAddress = "" }},
		"no HTTP address":            {"address", func(m *peer.Node) { m.HTTPAddress = "" }},
		"an address without a port":  {"address", func(m *peer.Node) { m.HTTPAddress = "127.0.0.1" }},
		"an address, an empty port":  {"address", func(m *peer.Node) { m.HTTPAddress = "127.0.0.1:" }},
		"an address without a host":  {"address", func(m *peer.Node) { m.TransportAddress = ":9300" }},
		"IPv6 without brackets":      {"address", func(m *peer.Node) { m.TransportAddress = "::1:9300" }},
		"an address of 300 and more": {"address", func(m *peer.Node) { m.HTTPAddress = strings.Repeat("x", 300) + ":1" }},
	} {
		t.Run(name, func(t *testing.T) {
			m := joining("id-9", "node-9")
			c.change(&m)
			expectNodeError(t, n.admit(j, m), NodeInvalid, "the node's "+c.about)
			expectNodeError(t, n.UpdateNode(t.Context(), m), NodeInvalid, "the node's "+c.about)
			n.Log.ExpectTrips(0, 0)
		})
	}
	n.mustAdmit(j, joining(strings.Repeat("x", 64), strings.Repeat("ü", 127)))
}
