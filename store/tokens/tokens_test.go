package tokens_test

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/model/token"
	"jeton/store/tokens"
)

func TestACreatedTokenIsRecordedCompletely(t *testing.T) {
	n := storetest.OneNode(t)
	b := n.CreateToken("token1")
	if b.Account() != storetest.Fleet || b.Name != "token1" || len(b.Secret.Reveal()) != 22 {
		t.Errorf("the value is of %s, with a secret of %d characters", b.QualifiedName(), len(b.Secret.Reveal()))
	}

	record, ok := n.State.Current().ServiceToken(storetest.Fleet, "token1")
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
		Account: storetest.Fleet, Name: "token1", Created: n.World.Now.UnixMilli(),
		Creator: fsm.Creator{Principal: "elastic", Realm: "reserved"}, Tracked: true,
	}
	if !reflect.DeepEqual(shown, want) {
		t.Errorf("the record is %+v, want %+v", shown, want)
	}
}

func TestACreateWithoutANameGetsARandomOne(t *testing.T) {
	n := storetest.OneNode(t)
	first, second := n.CreateToken(""), n.CreateToken("")
	if first.Name == second.Name || !token.ValidName(first.Name) {
		t.Errorf("names %q and %q", first.Name, second.Name)
	}
	n.ExpectAccepted(storetest.Presented(first))
}

func TestACreateIsCheckedFromTheNamespaceToTheAccount(t *testing.T) {
	n := storetest.OneNode(t)
	for _, c := range []struct {
		namespace, service, name string
		want                     error
	}{
		{"", "", "_bad", &auth.EmptyPathError{Part: "namespace"}},
		{"elastic", "", "_bad", &auth.EmptyPathError{Part: "service-name"}},
		{"elastic", "foo", "_bad", &auth.TokenNameError{Name: "_bad"}},
		{"elastic", "fleet-server", "no blanks", &auth.TokenNameError{Name: "no blanks"}},
		{"elastic", "fleet-server", strings.Repeat("x", 257), &auth.TokenNameError{Name: strings.Repeat("x", 257)}},
		{"elastic", "foo", "token1", &auth.UnknownAccountError{Principal: "elastic/foo"}},
		{"Elastic", "fleet-server", "", &auth.UnknownAccountError{Principal: "Elastic/fleet-server"}},
		{"foo", "_bar", "", &auth.UnknownAccountError{Principal: "foo/_bar"}},
	} {
		_, err := n.TryCreate(c.namespace, c.service, c.name)
		storetest.ExpectError(t, err, c.want)
	}
	n.Log.ExpectTrips(0, 0)
}

func TestATakenNameIsRefusedAndItsTokenKeepsWorking(t *testing.T) {
	w := storetest.NewWorld(t)
	here, there := w.AddNode(), w.AddNode()
	here.Bootstrap()
	first := here.CreateToken("token1")
	_, err := there.TryCreate("elastic", "fleet-server", "token1")
	storetest.ExpectError(t, err, &tokens.TokenExistsError{Principal: storetest.Fleet, Name: "token1"})
	there.ExpectAccepted(storetest.Presented(first))

	if _, err := there.TryCreate("elastic", "kibana", "token1"); err != nil {
		t.Errorf("the name of another account's token: %v", err)
	}
}

func TestTheNameOfAFileTokenIsTaken(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "token1", "the secret of the file"))
	n.Bootstrap()
	if _, err := n.TryCreate("elastic", "fleet-server", "token1"); !errors.As(err, new(*auth.NameInFileError)) {
		t.Errorf("got %v, want a NameInFileError", err)
	}
	n.Log.ExpectTrips(0, 0)
}

func TestAFailedCreateReturnsItsError(t *testing.T) {
	n := storetest.OneNode(t)
	for _, failure := range []error{auth.ErrNoLeader, auth.ErrOutcomeUnknown, auth.ErrNotMember} {
		n.Log.Failure = failure
		if created, err := n.TryCreate("elastic", "fleet-server", "token1"); !errors.Is(err, failure) || created != (tokens.CreatedToken{}) {
			t.Errorf("%+v, %v; want %v", created, err, failure)
		}
	}
	n.Log.ExpectTrips(3, 0)
}

func TestACreateWithALostAnswerIsNeverReportedAsRefused(t *testing.T) {
	n := storetest.OneNode(t)
	n.Log.AnswersGetLost = true
	if _, err := n.TryCreate("elastic", "fleet-server", "token1"); !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("%v", err)
	}
	n.Log.ExpectTrips(1, 0)
}

func TestADeletedTokenIsRefused(t *testing.T) {
	n := storetest.OneNode(t)
	b := n.CreateToken("token1")
	n.ExpectAccepted(storetest.Presented(b))
	n.ExpectDeleted("fleet-server", "token1", true)
	n.ExpectRefused(storetest.Presented(b), storetest.BadToken(storetest.Fleet, "token1"))
	n.ExpectDeleted("fleet-server", "token1", false)
}

func TestADeleteIsProposedEvenIfTheNodeHasNoSuchToken(t *testing.T) {
	w := storetest.NewWorld(t)
	here, there := w.AddNode(), w.AddNode()
	here.Bootstrap()
	storetest.ExpectPermitted(t, w.CatchUp(there.State))
	here.CreateToken("token1")
	there.ExpectDeleted("fleet-server", "token1", true)
	there.ExpectDeleted("fleet-server", "token2", false)
	there.Log.ExpectTrips(2, 0)
}

func TestAnUnknownAccountHasNoTokens(t *testing.T) {
	n := storetest.OneNode(t)
	n.CreateToken("token1")
	n.ExpectDeleted("kibana", "token1", false)
	n.ExpectDeleted("foo", "token1", false)
	n.ExpectDeleted("_foo", "token1", false)
	n.Log.ExpectTrips(2, 0) // the create and kibana's
}

func TestAFileTokenIsNotDeleted(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "token1", "the secret of the file"))
	n.Bootstrap()
	n.ExpectDeleted("fleet-server", "token1", false)
	n.ExpectAccepted(storetest.Bearer(storetest.Fleet, "token1", "the secret of the file"))
}

func TestADeleteIsCheckedFromTheNamespaceToTheName(t *testing.T) {
	n := storetest.OneNode(t)
	for _, c := range []struct {
		namespace, service, name string
		want                     error
	}{
		{"", "", "_bad", &auth.EmptyPathError{Part: "namespace"}},
		{"elastic", "", "_bad", &auth.EmptyPathError{Part: "service-name"}},
		{"elastic", "foo", "_bad", &auth.TokenNameError{Name: "_bad"}},
		{"elastic", "fleet-server", "", &auth.TokenNameError{Name: ""}},
	} {
		_, err := n.DeleteServiceToken(t.Context(), storetest.Elastic, c.namespace, c.service, c.name)
		storetest.ExpectError(t, err, c.want)
	}
	n.Log.ExpectTrips(0, 0)
}

func TestADeleteWithAnUnknownOutcomeIsNotReportedAsNotFound(t *testing.T) {
	n := storetest.OneNode(t)
	n.CreateToken("token1")
	for _, failure := range []error{auth.ErrNoLeader, auth.ErrOutcomeUnknown} {
		n.Log.Failure = failure
		if found, err := n.DeleteServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "token1"); found || !errors.Is(err, failure) {
			t.Errorf("found %v, %v; want %v", found, err, failure)
		}
	}
}

// fleetTokens returns what listings show of tokens that node.create has just created.
func fleetTokens(w *storetest.World, names ...string) []tokens.TokenInfo {
	var list []tokens.TokenInfo
	for _, name := range names {
		list = append(list, tokens.TokenInfo{Account: storetest.Fleet, Name: name, Created: w.Now.UnixMilli(), Creator: fsm.Creator{Principal: "elastic", Realm: "reserved"}, GivenTo: fsm.Creator{Principal: "elastic", Realm: "reserved"}, Metadata: json.RawMessage("{}")})
	}
	return list
}

// expectCredentials takes the tokens apart from the rest of the listing.
func expectCredentials(n *storetest.Node, service string, allNodes bool, want tokens.Credentials, tokens ...tokens.TokenInfo) {
	n.World.T.Helper()
	got, err := n.Credentials(n.World.T.Context(), storetest.Elastic, "elastic", service, allNodes)
	if err != nil {
		n.World.T.Fatal(err)
	}
	if listed := slices.Collect(got.Tokens); !reflect.DeepEqual(listed, tokens) || got.Count != len(tokens) {
		n.World.T.Errorf("%d tokens\n%+v, want\n%+v", got.Count, listed, tokens)
	}
	got.Count, got.Tokens = 0, nil
	if !reflect.DeepEqual(got, want) {
		n.World.T.Errorf("credentials\n%+v, want\n%+v", got, want)
	}
}

func TestCredentialsOfOneNodeAreTheStatesAndThatNodesFile(t *testing.T) {
	here, there := storetest.TwoNodes(t)
	here.CreateToken("token-b")
	here.CreateToken("token-a")
	there.Log.ExpectTrips(0, 0)
	expectCredentials(there, "fleet-server", false, tokens.Credentials{
		Account:  storetest.Fleet,
		NodeName: "node-1",
		FileTokens: []tokens.FileToken{
			{Name: "both", Nodes: []string{"node-1"}},
			{Name: "there", Nodes: []string{"node-1"}},
		},
		Nodes: auth.NodesHeader{Total: 1, Successful: 1},
	}, fleetTokens(here.World, "token-a", "token-b")...)
	there.Log.ExpectTrips(0, 1)
	if there.Peers.Asked.Load() != 0 {
		t.Error("other nodes were asked")
	}
}

func TestCredentialsOfAllNodesNameTheNodesOfEachFileToken(t *testing.T) {
	here, there := storetest.TwoNodes(t)
	here.CreateToken("token1")
	here.Member.Name = "zebra" // asked first, listed last
	want := tokens.Credentials{
		Account:  storetest.Fleet,
		NodeName: "node-1",
		FileTokens: []tokens.FileToken{
			{Name: "both", Nodes: []string{"node-1", "zebra"}},
			{Name: "here", Nodes: []string{"zebra"}},
			{Name: "there", Nodes: []string{"node-1"}},
		},
		Nodes: auth.NodesHeader{Total: 2, Successful: 2},
	}
	for range 20 { // never in the order of a map
		expectCredentials(there, "fleet-server", true, want, fleetTokens(here.World, "token1")...)
	}
}

func TestCredentialsNameTheNodesThatDoNotAnswer(t *testing.T) {
	here, there := storetest.TwoNodes(t)
	there.Dead = true
	want := tokens.Credentials{
		Account:  storetest.Fleet,
		NodeName: "node-0",
		FileTokens: []tokens.FileToken{
			{Name: "both", Nodes: []string{"node-0"}},
			{Name: "here", Nodes: []string{"node-0"}},
		},
		Nodes: auth.NodesHeader{Total: 2, Successful: 1, Failed: 1, Failures: []auth.NodeFailure{
			{NodeID: "id-1", Name: "node-1", Reason: "connection refused"},
		}},
	}
	expectCredentials(here, "fleet-server", true, want)

	there.Dead, there.Garbled = false, true
	want.Nodes.Failures[0].Reason = "invalid character '<' looking for beginning of value"
	expectCredentials(here, "fleet-server", true, want)
}

func TestAnAccountWithoutTokensHasNoCredentials(t *testing.T) {
	here, _ := storetest.TwoNodes(t)
	here.CreateToken("token1")
	for _, service := range []string{"kibana", "fleet", "fleet-server/", ""} {
		expectCredentials(here, service, true, tokens.Credentials{
			Account:    "elastic/" + service,
			NodeName:   "node-0",
			FileTokens: []tokens.FileToken{},
			Nodes:      auth.NodesHeader{Total: 2, Successful: 2},
		})
	}
}

func TestOutdatedCredentialsAreNotListed(t *testing.T) {
	n := storetest.OneNode(t)
	n.CreateToken("token1")
	n.Log.Failure = auth.ErrNoLeader
	got, err := n.Credentials(t.Context(), storetest.Elastic, "elastic", "fleet-server", false)
	if !errors.Is(err, auth.ErrNoLeader) || !reflect.DeepEqual(got, tokens.Credentials{}) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestServiceAccountsAreFilteredByNamespaceAndService(t *testing.T) {
	n := storetest.OneNode(t)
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
		list, err := n.ServiceAccounts(t.Context(), storetest.Elastic, c.namespace, c.service, nil)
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
