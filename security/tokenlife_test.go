package security

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/servicetest"
	"jeton/model/account"
	"jeton/model/lifetime"
	"jeton/model/token"
)

// rotateFleet rotates a token of elastic/fleet-server.
func (n *node) rotateFleet(name string, grace *time.Duration) (token.Bearer, CreatedToken) {
	n.world.T.Helper()
	rotated, err := n.RotateServiceToken(n.world.T.Context(), elastic, "elastic", "fleet-server", name, grace)
	if err != nil {
		n.world.T.Fatal(err)
	}
	return n.world.bearer(rotated), rotated
}

func lasting(d time.Duration) *time.Duration { return &d }

// credentials lists the index-backed tokens of an account.
func (n *node) credentials(principal string) map[string]TokenInfo {
	n.world.T.Helper()
	namespace, service, _ := strings.Cut(principal, "/")
	c, err := n.Credentials(n.world.T.Context(), elastic, namespace, service, false)
	if err != nil {
		n.world.T.Fatal(err)
	}
	tokens := map[string]TokenInfo{}
	for info := range c.Tokens {
		tokens[info.Name] = info
	}
	return tokens
}

func TestATokenStopsWhenItExpiresAndStaysListed(t *testing.T) {
	n := oneNode(t)
	ends := n.world.Now.Add(time.Hour)
	created, err := n.CreateServiceToken(t.Context(), elastic, "elastic", "fleet-server", "token1", TokenOptions{
		Expiration: time.Hour, Metadata: json.RawMessage(`{ "team": "search", "n": 12345678901234567890 }`),
	})
	if err != nil || created.Expires != ends.UnixMilli() {
		t.Fatalf("%+v, %v", created.Expires, err)
	}
	b := n.world.bearer(created)

	n.world.Now = ends.Add(-time.Millisecond)
	n.expectAccepted(presented(b))
	n.noteUses()
	n.world.Now = ends
	n.expectRefused(presented(b), badToken(fleet, "token1"))

	info := n.credentials(fleet)["token1"]
	want := TokenInfo{
		Account: fleet, Name: "token1", Created: ends.Add(-time.Hour).UnixMilli(), Creator: fsm.Creator{Principal: "elastic", Realm: "reserved"},
		Expires: ends.UnixMilli(), LastUsed: ends.Add(-time.Hour).UnixMilli(), Metadata: json.RawMessage(`{"team":"search","n":12345678901234567890}`),
		GivenTo: fsm.Creator{Principal: "elastic", Realm: "reserved"},
	}
	if got, want := asJSON(t, info), asJSON(t, want); got != want {
		t.Errorf("listed as %s, want %s", got, want)
	}
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestInvalidTokenOptionsAreRefused(t *testing.T) {
	n := oneNode(t)
	const expiration = "the expiration must be above 0 and at most 3650d"
	object := func(text string) TokenOptions { return TokenOptions{Metadata: json.RawMessage(text)} }
	for _, c := range []struct {
		name    string
		options TokenOptions
		want    string
	}{
		{"a past expiration", TokenOptions{Expiration: -1}, expiration},
		{"more than ten years", TokenOptions{Expiration: 3650*24*time.Hour + 1}, expiration},
		{"a list", object(`[]`), "metadata must be an object"},
		{"null", object(`null`), "metadata must be an object"},
		{"a cut object", object(`{"a":`), "metadata must be an object"},
		{"an object that is no UTF-8", object("{\"a\":\"\xff\"}"), "metadata must be an object"},
		{"a reserved key", object(`{"a":{},"_b":1}`), "metadata keys may not start with [_]"},
		{"a reserved key in disguise", object(`{"\u005fb":1}`), "metadata keys may not start with [_]"},
		{"too much", object(`{"a":"` + strings.Repeat("x", 16<<10) + `"}`), "metadata must have at most 16384 bytes"},
		{"all at once", TokenOptions{Expiration: -1, Metadata: json.RawMessage(`1`)}, expiration + "; metadata must be an object"},
	} {
		_, err := n.CreateServiceToken(t.Context(), elastic, "elastic", "fleet-server", "token1", c.options)
		invalid, ok := errors.AsType[*ValidationError](err)
		if !ok || invalid.Error() != c.want {
			t.Errorf("%s: %v, want %s", c.name, err, c.want)
		}
	}
	n.Log.ExpectTrips(0, 0)

	for _, fine := range []TokenOptions{object(`{"a":{"_b":1}}`), {Expiration: 3650 * 24 * time.Hour}} {
		if _, err := n.CreateServiceToken(t.Context(), elastic, "elastic", "fleet-server", "", fine); err != nil {
			t.Errorf("%+v: %v", fine, err)
		}
	}
}

func TestTokensOfBuiltInAccountsNeedOnlyTheirPrivilege(t *testing.T) {
	n := oneNode(t)
	n.role("manager", "manage_service_account")
	who := n.user("joe", "manager")
	if _, err := n.CreateServiceToken(t.Context(), who, "elastic", "kibana", "token1", TokenOptions{}); err != nil {
		t.Error(err)
	}
	if _, err := n.RotateServiceToken(t.Context(), who, "elastic", "kibana", "token1", nil); err != nil {
		t.Error(err)
	}
}

func TestATokenNeedsAnAccount(t *testing.T) {
	here, there, _ := threeNodes(t)
	expectPermitted(t, there.world.CatchUp(there.State))
	_, err := there.CreateServiceToken(t.Context(), elastic, "apps", "worker", "token1", TokenOptions{})
	expectError(t, err, &UnknownAccountError{worker})
	there.Log.ExpectTrips(1, 0)

	here.account(true)
	if _, err = there.CreateServiceToken(t.Context(), elastic, "apps", "worker", "token1", TokenOptions{}); err != nil {
		t.Errorf("the account was made elsewhere: %v", err)
	}
	there.Log.ExpectTrips(1, 0)
}

func TestAnAccountThatIsDeletedMeanwhileGetsNoToken(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.account(true)
	there.catchUpNow()
	here.world.BeforeCommit = func([]byte) {
		here.world.BeforeCommit = nil
		if _, err := here.DeleteServiceAccount(t.Context(), elastic, "apps", "worker", false); err != nil {
			t.Error(err)
		}
	}
	_, err := there.CreateServiceToken(t.Context(), elastic, "apps", "worker", "token1", TokenOptions{})
	expectError(t, err, &UnknownAccountError{worker})
	if len(there.credentials(worker)) != 0 {
		t.Error("the account has left a token")
	}
}

func TestATokenDeletesItselfAndNoOther(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.account(true)
	b := here.createOwn("token1", TokenOptions{})
	here.createOwn("token2", TokenOptions{})
	here.create("token1")
	who := there.expectAccepted(presented(b))
	for _, other := range [][3]string{
		{"apps", "worker", "token2"}, {"elastic", "fleet-server", "token1"}, {"apps", "worker", ""}, {"", "", ""},
	} {
		_, err := there.DeleteServiceToken(t.Context(), who, other[0], other[1], other[2])
		refused, ok := errors.AsType[*PermissionError](err)
		if !ok || refused.Action != account.TokenAction(other[0], account.ActionDeleteServiceToken) {
			t.Errorf("%v: %v", other, err)
		}
	}
	if found, err := there.DeleteServiceToken(t.Context(), who, "apps", "worker", "token1"); !found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
	there.expectRefused(presented(b), badToken(worker, "token1"))
	if len(there.credentials(worker)) != 1 || len(there.credentials(fleet)) != 1 {
		t.Error("another token is gone")
	}
}

func TestATokenDoesNotDeleteALaterOneWithItsName(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.create("token1")
	previous := there.expectAccepted(presented(here.remake("token1")))
	latter := here.remake("token1")

	if found, err := there.DeleteServiceToken(t.Context(), previous, "elastic", "fleet-server", "token1"); found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
	there.expectAccepted(presented(latter))
}

// remake deletes and recreates a token of elastic/fleet-server.
func (n *node) remake(name string) token.Bearer {
	n.world.T.Helper()
	n.expectDeleted("fleet-server", name, true)
	return n.create(name)
}

func TestAFileTokenDoesNotDeleteTheIndexTokenOfItsName(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "token1", "the secret of the file"))
	n.bootstrap()
	n.createTwin("token1")
	who := n.expectAccepted(bearer(fleet, "token1", "the secret of the file"))
	_, err := n.DeleteServiceToken(t.Context(), who, "elastic", "fleet-server", "token1")
	if refused, ok := errors.AsType[*PermissionError](err); !ok || refused.Action != account.ActionDeleteServiceToken {
		t.Errorf("%v", err)
	}
}

func TestBothSecretsOfARotatedTokenAreValidForAWhile(t *testing.T) {
	here, there, elsewhere := threeNodes(t)
	first := here.create("token1")
	second, rotated := there.rotateFleet("token1", nil)
	until := here.world.Now.Add(24 * time.Hour)
	if second.Name != "token1" || rotated.PreviousUntil != until.UnixMilli() || rotated.Expires != 0 {
		t.Errorf("%+v until %v", rotated, rotated.PreviousUntil)
	}
	if info := elsewhere.credentials(fleet)["token1"]; info.PreviousUntil != until.UnixMilli() {
		t.Errorf("listed until %v", info.PreviousUntil)
	}
	here.world.Now = until.Add(-time.Millisecond)
	for _, n := range []*node{here, there, elsewhere} {
		n.expectAccepted(presented(first))
		n.expectAccepted(presented(second))
	}
	here.world.Now = until
	for _, n := range []*node{here, there, elsewhere} {
		n.expectRefused(presented(first), badToken(fleet, "token1"))
		n.expectAccepted(presented(second))
	}
	if info := elsewhere.credentials(fleet)["token1"]; info.PreviousUntil != 0 {
		t.Errorf("the previous secret is listed as valid until %v", info.PreviousUntil)
	}
}

func TestARotationWithoutGraceEndsThePreviousSecretAtOnce(t *testing.T) {
	n := oneNode(t)
	first := n.create("token1")
	second, rotated := n.rotateFleet("token1", lasting(0))
	if rotated.PreviousUntil != 0 {
		t.Errorf("good until %v", rotated.PreviousUntil)
	}
	n.expectRefused(presented(first), badToken(fleet, "token1"))
	n.expectAccepted(presented(second))
}

func TestASecondRotationEndsTheFirstSecret(t *testing.T) {
	n := oneNode(t)
	first := n.create("token1")
	second, _ := n.rotateFleet("token1", lasting(time.Hour))
	third, _ := n.rotateFleet("token1", lasting(time.Hour))
	n.expectRefused(presented(first), badToken(fleet, "token1"))
	n.expectAccepted(presented(second))
	n.expectAccepted(presented(third))
}

func TestARotationDoesNotExtendTheExpiration(t *testing.T) {
	n := oneNode(t)
	ends := n.world.Now.Add(time.Hour)
	if _, err := n.CreateServiceToken(t.Context(), elastic, "elastic", "fleet-server", "token1", TokenOptions{Expiration: time.Hour}); err != nil {
		t.Fatal(err)
	}
	b, rotated := n.rotateFleet("token1", nil)
	if rotated.Expires != ends.UnixMilli() || rotated.PreviousUntil != ends.UnixMilli() {
		t.Errorf("expires %v, the previous secret %v; want %v", rotated.Expires, rotated.PreviousUntil, ends)
	}
	n.world.Now = ends
	n.expectRefused(presented(b), badToken(fleet, "token1"))
	_, err := n.RotateServiceToken(t.Context(), elastic, "elastic", "fleet-server", "token1", nil)
	expectError(t, err, &ArgumentError{"service account token [elastic/fleet-server/token1] has expired, so its new value needs an expiration: jeton token rotate elastic/fleet-server/token1 --expires 90d"})
}

func TestARotationIsCheckedFromTheNamespaceToTheToken(t *testing.T) {
	n := oneNode(t)
	tooLong := "the previous secret of a token can stay valid for 0 to 30d"
	for _, c := range []struct {
		namespace, service, name string
		grace                    *time.Duration
		want                     error
	}{
		{"", "", "_bad", lasting(-1), &EmptyPathError{"namespace"}},
		{"elastic", "", "_bad", lasting(-1), &EmptyPathError{"service-name"}},
		{"elastic", "foo", "_bad", lasting(-1), &TokenNameError{"_bad"}},
		{"elastic", "foo", "", lasting(-1), &TokenNameError{""}},
		{"elastic", "foo", "token1", lasting(-1), &ArgumentError{tooLong}},
		{"elastic", "foo", "token1", lasting(lifetime.MaxGrace + 1), &ArgumentError{tooLong}},
		{"elastic", "foo", "token1", lasting(lifetime.MaxGrace), &UnknownAccountError{"elastic/foo"}},
		{"apps", "worker", "token1", nil, &UnknownAccountError{worker}},
		{"elastic", "fleet-server", "token1", nil, &TokenUnknownError{fleet, "token1"}},
	} {
		_, err := n.RotateServiceToken(t.Context(), elastic, c.namespace, c.service, c.name, c.grace)
		expectSame(t, err, c.want)
	}
	if text := (&TokenUnknownError{worker, "token1"}).Error(); text != "service account token [apps/worker/token1] does not exist" {
		t.Error(text)
	}
}

func TestATokenThatWasRecreatedMeanwhileIsNotRotated(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.create("token1")
	var latter token.Bearer
	here.world.BeforeCommit = func([]byte) {
		here.world.BeforeCommit = nil
		latter = here.remake("token1")
	}
	_, err := there.RotateServiceToken(t.Context(), elastic, "elastic", "fleet-server", "token1", lasting(0))
	expectError(t, err, &TokenUnknownError{fleet, "token1"})
	there.expectAccepted(presented(latter))
}

func TestARepeatedRotationKeepsThePreviousSecretsGrace(t *testing.T) {
	n := oneNode(t)
	first := n.create("token1")
	n.world.ForgetNext(servicetest.AlreadyCommitted)
	second, _ := n.rotateFleet("token1", nil)
	n.expectAccepted(presented(second))
	n.expectAccepted(presented(first))
}

func TestAllCredentialsAreListed(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.account(true)
	made := here.world.Now
	here.createOwn("never-used", TokenOptions{})
	used := here.create("used")
	here.world.Now = made.Add(30 * 24 * time.Hour)
	here.create("new")
	here.expectAccepted(presented(used))
	here.noteUses()

	here.world.Now = made.Add(90 * 24 * time.Hour)
	for unusedFor, want := range map[time.Duration]string{
		0:                             "apps/worker/never-used elastic/fleet-server/new elastic/fleet-server/used",
		90*24*time.Hour + 1:           "",
		90 * 24 * time.Hour:           "apps/worker/never-used",
		60*24*time.Hour + 1:           "apps/worker/never-used",
		60 * 24 * time.Hour:           "apps/worker/never-used elastic/fleet-server/new",
		60*24*time.Hour - time.Hour:   "apps/worker/never-used elastic/fleet-server/new elastic/fleet-server/used",
		60*24*time.Hour - time.Minute: "apps/worker/never-used elastic/fleet-server/new",
	} {
		list, err := there.AllCredentials(t.Context(), elastic, unusedFor)
		if list == nil || err != nil {
			t.Fatalf("%v, %v", list, err)
		}
		var names []string
		for _, info := range list {
			names = append(names, info.Account+"/"+info.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("unused for %v: %s, want %s", unusedFor, got, want)
		}
	}
	for _, short := range []time.Duration{-time.Hour, time.Hour - 1} {
		_, err := there.AllCredentials(t.Context(), elastic, short)
		expectError(t, err, &ArgumentError{"[unused_for] must be at least 1h: uses are recorded by the hour"})
	}
}

func TestAnAccessTokenDoesNotDeleteTheServiceTokenThatItWasMadeWith(t *testing.T) {
	n := oneNode(t)
	n.tokenService = TokenService{Enabled: true, Timeout: time.Hour}
	n.role("tokens", "manage_token")
	n.account(true, "tokens")
	b := n.createOwn("token1", TokenOptions{})
	who := n.expectAccepted(n.issueTo(n.expectAccepted(presented(b))))
	if _, err := n.DeleteServiceToken(t.Context(), who, "apps", "worker", "token1"); !isDenied(err) {
		t.Errorf("as %s: %v", who.Username, err)
	}
	n.expectAccepted(presented(b))
}

func isDenied(err error) bool {
	_, denied := errors.AsType[*PermissionError](err)
	return denied
}
