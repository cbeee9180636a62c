package security

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

func (n *node) tryCreate(namespace, service, name string) (CreatedToken, error) {
	return n.CreateServiceToken(n.world.T.Context(), elastic, namespace, service, name, TokenOptions{})
}

func TestACreatedTokenIsRecordedCompletely(t *testing.T) {
	n := oneNode(t)
	b := n.create("token1")
	if b.Account() != fleet || b.Name != "token1" || len(b.Secret.Reveal()) != 22 {
		t.Errorf("the value is of %s, with a secret of %d characters", b.QualifiedName(), len(b.Secret.Reveal()))
	}

	record, ok := n.state.Current().ServiceToken(fleet, "token1")
	if !ok {
		t.Fatal("there is no record")
	}
	if hash := record.Hash.Reveal(); !strings.HasPrefix(hash, "{SSHA256}") || strings.Contains(hash, b.Secret.Reveal()) {
		t.Error("the record does not have a salted SHA-256 of the secret")
	}
	shown := *record
	if len(shown.ID) < 26 {
		t.Errorf("the id [%s] has fewer than 128 bits", shown.ID)
	}
	shown.ID, shown.Hash = "", ""
	want := fsm.ServiceToken{
		Account: fleet, Name: "token1", Created: n.world.Now.UnixMilli(),
		Creator: fsm.Creator{Principal: "elastic", Realm: "reserved"}, Tracked: true,
	}
	if !reflect.DeepEqual(shown, want) {
		t.Errorf("the record is %+v, want %+v", shown, want)
	}
}

func TestACreateWithoutANameGetsARandomOne(t *testing.T) {
	n := oneNode(t)
	first, second := n.create(""), n.create("")
	if first.Name == second.Name || !token.ValidName(first.Name) {
		t.Errorf("names %q and %q", first.Name, second.Name)
	}
	n.expectAccepted(presented(first))
}

func TestACreateIsCheckedFromTheNamespaceToTheAccount(t *testing.T) {
	n := oneNode(t)
	for _, c := range []struct {
		namespace, service, name string
		want                     error
	}{
		{"", "", "_bad", &EmptyPathError{"namespace"}},
		{"elastic", "", "_bad", &EmptyPathError{"service-name"}},
		{"elastic", "foo", "_bad", &TokenNameError{"_bad"}},
		{"elastic", "fleet-server", "no blanks", &TokenNameError{"no blanks"}},
		{"elastic", "fleet-server", strings.Repeat("x", 257), &TokenNameError{strings.Repeat("x", 257)}},
		{"elastic", "foo", "token1", &UnknownAccountError{"elastic/foo"}},
		{"Elastic", "fleet-server", "", &UnknownAccountError{"Elastic/fleet-server"}},
		{"foo", "_bar", "", &UnknownAccountError{"foo/_bar"}},
	} {
		_, err := n.tryCreate(c.namespace, c.service, c.name)
		expectError(t, err, c.want)
	}
	n.Log.ExpectTrips(0, 0)
}

func TestATakenNameIsRefusedAndItsTokenKeepsWorking(t *testing.T) {
	w := newWorld(t)
	here, there := w.node(), w.node()
	here.bootstrap()
	first := here.create("token1")
	_, err := there.tryCreate("elastic", "fleet-server", "token1")
	expectError(t, err, &TokenExistsError{Principal: fleet, Name: "token1"})
	there.expectAccepted(presented(first))

	if _, err := there.tryCreate("elastic", "kibana", "token1"); err != nil {
		t.Errorf("the name of another account's token: %v", err)
	}
}

func TestTheNameOfAFileTokenIsTaken(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "token1", "the secret of the file"))
	n.bootstrap()
	if _, err := n.tryCreate("elastic", "fleet-server", "token1"); !errors.As(err, new(*NameInFileError)) {
		t.Errorf("got %v, want a NameInFileError", err)
	}
	n.Log.ExpectTrips(0, 0)
}

func TestAFailedCreateReturnsItsError(t *testing.T) {
	n := oneNode(t)
	for _, failure := range []error{ErrNoLeader, ErrOutcomeUnknown, ErrNotMember} {
		n.Log.Failure = failure
		if created, err := n.tryCreate("elastic", "fleet-server", "token1"); !errors.Is(err, failure) || created != (CreatedToken{}) {
			t.Errorf("%+v, %v; want %v", created, err, failure)
		}
	}
	n.Log.ExpectTrips(3, 0)
}

func TestACreateWithALostAnswerIsNeverReportedAsRefused(t *testing.T) {
	n := oneNode(t)
	n.Log.AnswersGetLost = true
	if _, err := n.tryCreate("elastic", "fleet-server", "token1"); !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("%v", err)
	}
	n.Log.ExpectTrips(1, 0)
}

func (n *node) expectDeleted(service, name string, want bool) {
	n.world.T.Helper()
	found, err := n.DeleteServiceToken(n.world.T.Context(), elastic, "elastic", service, name)
	if found != want || err != nil {
		n.world.T.Errorf("delete %s/%s: found %v, %v; want %v", service, name, found, err, want)
	}
}

func TestADeletedTokenIsRefused(t *testing.T) {
	n := oneNode(t)
	b := n.create("token1")
	n.expectAccepted(presented(b))
	n.expectDeleted("fleet-server", "token1", true)
	n.expectRefused(presented(b), badToken(fleet, "token1"))
	n.expectDeleted("fleet-server", "token1", false)
}

func TestADeleteIsProposedEvenIfTheNodeHasNoSuchToken(t *testing.T) {
	w := newWorld(t)
	here, there := w.node(), w.node()
	here.bootstrap()
	expectPermitted(t, w.CatchUp(there.State))
	here.create("token1")
	there.expectDeleted("fleet-server", "token1", true)
	there.expectDeleted("fleet-server", "token2", false)
	there.Log.ExpectTrips(2, 0)
}

func TestAnUnknownAccountHasNoTokens(t *testing.T) {
	n := oneNode(t)
	n.create("token1")
	n.expectDeleted("kibana", "token1", false)
	n.expectDeleted("foo", "token1", false)
	n.expectDeleted("_foo", "token1", false)
	n.Log.ExpectTrips(2, 0) // the create and kibana's
}

func TestAFileTokenIsNotDeleted(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "token1", "the secret of the file"))
	n.bootstrap()
	n.expectDeleted("fleet-server", "token1", false)
	n.expectAccepted(bearer(fleet, "token1", "the secret of the file"))
}

func TestADeleteIsCheckedFromTheNamespaceToTheName(t *testing.T) {
	n := oneNode(t)
	for _, c := range []struct {
		namespace, service, name string
		want                     error
	}{
		{"", "", "_bad", &EmptyPathError{"namespace"}},
		{"elastic", "", "_bad", &EmptyPathError{"service-name"}},
		{"elastic", "foo", "_bad", &TokenNameError{"_bad"}},
		{"elastic", "fleet-server", "", &TokenNameError{""}},
	} {
		_, err := n.DeleteServiceToken(t.Context(), elastic, c.namespace, c.service, c.name)
		expectError(t, err, c.want)
	}
	n.Log.ExpectTrips(0, 0)
}

func TestADeleteWithAnUnknownOutcomeIsNotReportedAsNotFound(t *testing.T) {
	n := oneNode(t)
	n.create("token1")
	for _, failure := range []error{ErrNoLeader, ErrOutcomeUnknown} {
		n.Log.Failure = failure
		if found, err := n.DeleteServiceToken(t.Context(), elastic, "elastic", "fleet-server", "token1"); found || !errors.Is(err, failure) {
			t.Errorf("found %v, %v; want %v", found, err, failure)
		}
	}
}

// twoNodes is two founded nodes. Both files have "both"; "here" and "there" are
// in one each.
func twoNodes(t *testing.T) (here, there *node) {
	t.Helper()
	w := newWorld(t)
	here = w.node(fileLine(w, "here", "the secret of here"), fileLine(w, "both", "the secret of both"))
	there = w.node(fileLine(w, "there", "the secret of there"), fileLine(w, "both", "the secret of both"))
	here.bootstrap()
	return here, there
}

// fleetTokens returns what listings show of tokens that node.create has just created.
func (w *world) fleetTokens(names ...string) []TokenInfo {
	var list []TokenInfo
	for _, name := range names {
		list = append(list, TokenInfo{Account: fleet, Name: name, Created: w.Now.UnixMilli(), Creator: fsm.Creator{Principal: "elastic", Realm: "reserved"}, GivenTo: fsm.Creator{Principal: "elastic", Realm: "reserved"}, Metadata: json.RawMessage("{}")})
	}
	return list
}

// expectCredentials takes the tokens apart from the rest of the listing.
func (n *node) expectCredentials(service string, allNodes bool, want Credentials, tokens ...TokenInfo) {
	n.world.T.Helper()
	got, err := n.Credentials(n.world.T.Context(), elastic, "elastic", service, allNodes)
	if err != nil {
		n.world.T.Fatal(err)
	}
	if listed := slices.Collect(got.Tokens); !reflect.DeepEqual(listed, tokens) || got.Count != len(tokens) {
		n.world.T.Errorf("%d tokens\n%+v, want\n%+v", got.Count, listed, tokens)
	}
	got.Count, got.Tokens = 0, nil
	if !reflect.DeepEqual(got, want) {
		n.world.T.Errorf("credentials\n%+v, want\n%+v", got, want)
	}
}

func TestCredentialsOfOneNodeAreTheStatesAndThatNodesFile(t *testing.T) {
	here, there := twoNodes(t)
	here.create("token-b")
	here.create("token-a")
	there.Log.ExpectTrips(0, 0)
	there.expectCredentials("fleet-server", false, Credentials{
		Account:  fleet,
		NodeName: "node-1",
		FileTokens: []FileToken{
			{Name: "both", Nodes: []string{"node-1"}},
			{Name: "there", Nodes: []string{"node-1"}},
		},
		Nodes: NodesHeader{Total: 1, Successful: 1},
	}, here.world.fleetTokens("token-a", "token-b")...)
	there.Log.ExpectTrips(0, 1)
	if there.Peers.Asked.Load() != 0 {
		t.Error("other nodes were asked")
	}
}

func TestCredentialsOfAllNodesNameTheNodesOfEachFileToken(t *testing.T) {
	here, there := twoNodes(t)
	here.create("token1")
	here.Member.Name = "zebra" // asked first, listed last
	want := Credentials{
		Account:  fleet,
		NodeName: "node-1",
		FileTokens: []FileToken{
			{Name: "both", Nodes: []string{"node-1", "zebra"}},
			{Name: "here", Nodes: []string{"zebra"}},
			{Name: "there", Nodes: []string{"node-1"}},
		},
		Nodes: NodesHeader{Total: 2, Successful: 2},
	}
	for range 20 { // never in the order of a map
		there.expectCredentials("fleet-server", true, want, here.world.fleetTokens("token1")...)
	}
}

func TestCredentialsNameTheNodesThatDoNotAnswer(t *testing.T) {
	here, there := twoNodes(t)
	there.Dead = true
	want := Credentials{
		Account:  fleet,
		NodeName: "node-0",
		FileTokens: []FileToken{
			{Name: "both", Nodes: []string{"node-0"}},
			{Name: "here", Nodes: []string{"node-0"}},
		},
		Nodes: NodesHeader{Total: 2, Successful: 1, Failed: 1, Failures: []NodeFailure{
			{NodeID: "id-1", Name: "node-1", Reason: "connection refused"},
		}},
	}
	here.expectCredentials("fleet-server", true, want)

	there.Dead, there.Garbled = false, true
	want.Nodes.Failures[0].Reason = "invalid character '<' looking for beginning of value"
	here.expectCredentials("fleet-server", true, want)
}

func TestAnAccountWithoutTokensHasNoCredentials(t *testing.T) {
	here, _ := twoNodes(t)
	here.create("token1")
	for _, service := range []string{"kibana", "fleet", "fleet-server/", ""} {
		here.expectCredentials(service, true, Credentials{
			Account:    "elastic/" + service,
			NodeName:   "node-0",
			FileTokens: []FileToken{},
			Nodes:      NodesHeader{Total: 2, Successful: 2},
		})
	}
}

func TestOutdatedCredentialsAreNotListed(t *testing.T) {
	n := oneNode(t)
	n.create("token1")
	n.Log.Failure = ErrNoLeader
	got, err := n.Credentials(t.Context(), elastic, "elastic", "fleet-server", false)
	if !errors.Is(err, ErrNoLeader) || !reflect.DeepEqual(got, Credentials{}) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestServiceAccountsAreFilteredByNamespaceAndService(t *testing.T) {
	n := oneNode(t)
	var all []string
	for _, a := range account.All() {
		all = append(all, a.Principal())
	}
	for _, c := range []struct {
		namespace, service string
		want               []string
	}{
		{"", "", all},
		{"elastic", "", all},
		{"elastic", "kibana", []string{"elastic/kibana"}},
		{"", "kibana", []string{"elastic/kibana"}},
		{"elastic", "foo", nil},
		{"foo", "", nil},
		{"foo", "kibana", nil},
	} {
		list, err := n.ServiceAccounts(t.Context(), elastic, c.namespace, c.service, nil)
		if list == nil || err != nil {
			t.Fatalf("%v, %v", list, err)
		}
		var got []string
		for _, a := range list {
			got = append(got, a.Principal)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("[%s] [%s]: %v, want %v", c.namespace, c.service, got, c.want)
		}
	}
}
