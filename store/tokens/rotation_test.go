package tokens_test

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/model/lifetime"
	"jeton/model/token"
	"jeton/store/tokens"
)

// rotateFleet rotates a token of elastic/fleet-server.
func rotateFleet(n *storetest.Node, name string, grace *time.Duration) (token.Bearer, tokens.CreatedToken) {
	n.World.T.Helper()
	rotated, err := n.RotateServiceToken(n.World.T.Context(), storetest.Elastic, "elastic", "fleet-server", name, grace)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return n.World.BearerOf(rotated), rotated
}

func TestATokenStopsWhenItExpiresAndStaysListed(t *testing.T) {
	n := storetest.OneNode(t)
	ends := n.World.Now.Add(time.Hour)
	created, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "token1", tokens.TokenOptions{
		Expiration: time.Hour, Metadata: json.RawMessage(`{ "team": "search", "n": 12345678901234567890 }`),
	})
	if err != nil || created.Expires != ends.UnixMilli() {
		t.Fatalf("%+v, %v", created.Expires, err)
	}
	b := n.World.BearerOf(created)

	n.World.Now = ends.Add(-time.Millisecond)
	n.ExpectAccepted(storetest.Presented(b))
	n.RecordUses()
	n.World.Now = ends
	n.ExpectRefused(storetest.Presented(b), storetest.BadToken(storetest.Fleet, "token1"))

	info := n.CredentialsOf(storetest.Fleet)["token1"]
	want := tokens.TokenInfo{
		Account: storetest.Fleet, Name: "token1", Created: ends.Add(-time.Hour).UnixMilli(), Creator: fsm.Creator{Principal: "elastic", Realm: "reserved"},
		Expires: ends.UnixMilli(), LastUsed: ends.Add(-time.Hour).UnixMilli(), Metadata: json.RawMessage(`{"team":"search","n":12345678901234567890}`),
		GivenTo: fsm.Creator{Principal: "elastic", Realm: "reserved"},
	}
	if got, want := storetest.AsJSON(t, info), storetest.AsJSON(t, want); got != want {
		t.Errorf("listed as %s, want %s", got, want)
	}
}

func TestInvalidTokenOptionsAreRefused(t *testing.T) {
	n := storetest.OneNode(t)
	const expiration = "the expiration must be above 0 and at most 3650d"
	object := func(text string) tokens.TokenOptions { return tokens.TokenOptions{Metadata: json.RawMessage(text)} }
	for _, c := range []struct {
		name    string
		options tokens.TokenOptions
		want    string
	}{
		{"a past expiration", tokens.TokenOptions{Expiration: -1}, expiration},
		{"more than ten years", tokens.TokenOptions{Expiration: 3650*24*time.Hour + 1}, expiration},
		{"a list", object(`[]`), "metadata must be an object"},
		{"null", object(`null`), "metadata must be an object"},
		{"a cut object", object(`{"a":`), "metadata must be an object"},
		{"an object that is no UTF-8", object("{\"a\":\"\xff\"}"), "metadata must be an object"},
		{"a reserved key", object(`{"a":{},"_b":1}`), "metadata keys may not start with [_]"},
		{"a reserved key in disguise", object(`{"\u005fb":1}`), "metadata keys may not start with [_]"},
		{"too much", object(`{"a":"` + strings.Repeat("x", 16<<10) + `"}`), "metadata must have at most 16384 bytes"},
		{"all at once", tokens.TokenOptions{Expiration: -1, Metadata: json.RawMessage(`1`)}, expiration + "; metadata must be an object"},
	} {
		_, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "token1", c.options)
		invalid, ok := errors.AsType[*auth.ValidationError](err)
		if !ok || invalid.Error() != c.want {
			t.Errorf("%s: %v, want %s", c.name, err, c.want)
		}
	}
	n.Log.ExpectTrips(0, 0)

	for _, fine := range []tokens.TokenOptions{object(`{"a":{"_b":1}}`), {Expiration: 3650 * 24 * time.Hour}} {
		if _, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "", fine); err != nil {
			t.Errorf("%+v: %v", fine, err)
		}
	}
}

func TestTokensOfBuiltInAccountsNeedOnlyTheirPrivilege(t *testing.T) {
	n := storetest.OneNode(t)
	n.Role("manager", "manage_service_account")
	who := n.User("joe", "manager")
	if _, err := n.CreateServiceToken(t.Context(), who, "elastic", "kibana", "token1", tokens.TokenOptions{}); err != nil {
		t.Error(err)
	}
	if _, err := n.RotateServiceToken(t.Context(), who, "elastic", "kibana", "token1", nil); err != nil {
		t.Error(err)
	}
}

func TestATokenNeedsAnAccount(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	storetest.ExpectPermitted(t, there.World.CatchUp(there.State))
	_, err := there.CreateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "token1", tokens.TokenOptions{})
	storetest.ExpectError(t, err, &auth.UnknownAccountError{Principal: storetest.Worker})
	there.Log.ExpectTrips(1, 0)

	here.PutWorker(true)
	if _, err = there.CreateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "token1", tokens.TokenOptions{}); err != nil {
		t.Errorf("the account was made elsewhere: %v", err)
	}
	there.Log.ExpectTrips(1, 0)
}

func TestAnAccountThatIsDeletedMeanwhileGetsNoToken(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.PutWorker(true)
	there.CatchUpNow()
	here.World.BeforeCommit = func([]byte) {
		here.World.BeforeCommit = nil
		if _, err := here.DeleteServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", false); err != nil {
			t.Error(err)
		}
	}
	_, err := there.CreateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "token1", tokens.TokenOptions{})
	storetest.ExpectError(t, err, &auth.UnknownAccountError{Principal: storetest.Worker})
	if len(there.CredentialsOf(storetest.Worker)) != 0 {
		t.Error("the account has left a token")
	}
}

func TestATokenDeletesItselfAndNoOther(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.PutWorker(true)
	b := here.CreateOwn("token1", tokens.TokenOptions{})
	here.CreateOwn("token2", tokens.TokenOptions{})
	here.CreateToken("token1")
	who := there.ExpectAccepted(storetest.Presented(b))
	for _, other := range [][3]string{
		{"apps", "worker", "token2"}, {"elastic", "fleet-server", "token1"}, {"apps", "worker", ""}, {"", "", ""},
	} {
		_, err := there.DeleteServiceToken(t.Context(), who, other[0], other[1], other[2])
		refused, ok := errors.AsType[*auth.PermissionError](err)
		if !ok || refused.Action != account.TokenAction(other[0], account.ActionDeleteServiceToken) {
			t.Errorf("%v: %v", other, err)
		}
	}
	if found, err := there.DeleteServiceToken(t.Context(), who, "apps", "worker", "token1"); !found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
	there.ExpectRefused(storetest.Presented(b), storetest.BadToken(storetest.Worker, "token1"))
	if len(there.CredentialsOf(storetest.Worker)) != 1 || len(there.CredentialsOf(storetest.Fleet)) != 1 {
		t.Error("another token is gone")
	}
}

func TestATokenDoesNotDeleteALaterOneWithItsName(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.CreateToken("token1")
	previous := there.ExpectAccepted(storetest.Presented(remake(here, "token1")))
	latter := remake(here, "token1")

	if found, err := there.DeleteServiceToken(t.Context(), previous, "elastic", "fleet-server", "token1"); found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
	there.ExpectAccepted(storetest.Presented(latter))
}

// remake deletes and recreates a token of elastic/fleet-server.
func remake(n *storetest.Node, name string) token.Bearer {
	n.World.T.Helper()
	n.ExpectDeleted("fleet-server", name, true)
	return n.CreateToken(name)
}

func TestAFileTokenDoesNotDeleteTheIndexTokenOfItsName(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "token1", "the secret of the file"))
	n.Bootstrap()
	n.CreateTwin("token1")
	who := n.ExpectAccepted(storetest.Bearer(storetest.Fleet, "token1", "the secret of the file"))
	_, err := n.DeleteServiceToken(t.Context(), who, "elastic", "fleet-server", "token1")
	if refused, ok := errors.AsType[*auth.PermissionError](err); !ok || refused.Action != account.ActionDeleteServiceToken {
		t.Errorf("%v", err)
	}
}

func TestBothSecretsOfARotatedTokenAreValidForAWhile(t *testing.T) {
	here, there, elsewhere := storetest.ThreeNodes(t)
	first := here.CreateToken("token1")
	second, rotated := rotateFleet(there, "token1", nil)
	until := here.World.Now.Add(24 * time.Hour)
	if second.Name != "token1" || rotated.PreviousUntil != until.UnixMilli() || rotated.Expires != 0 {
		t.Errorf("%+v until %v", rotated, rotated.PreviousUntil)
	}
	if info := elsewhere.CredentialsOf(storetest.Fleet)["token1"]; info.PreviousUntil != until.UnixMilli() {
		t.Errorf("listed until %v", info.PreviousUntil)
	}
	here.World.Now = until.Add(-time.Millisecond)
	for _, n := range []*storetest.Node{here, there, elsewhere} {
		n.ExpectAccepted(storetest.Presented(first))
		n.ExpectAccepted(storetest.Presented(second))
	}
	here.World.Now = until
	for _, n := range []*storetest.Node{here, there, elsewhere} {
		n.ExpectRefused(storetest.Presented(first), storetest.BadToken(storetest.Fleet, "token1"))
		n.ExpectAccepted(storetest.Presented(second))
	}
	if info := elsewhere.CredentialsOf(storetest.Fleet)["token1"]; info.PreviousUntil != 0 {
		t.Errorf("the previous secret is listed as valid until %v", info.PreviousUntil)
	}
}

func TestARotationWithoutGraceEndsThePreviousSecretAtOnce(t *testing.T) {
	n := storetest.OneNode(t)
	first := n.CreateToken("token1")
	second, rotated := rotateFleet(n, "token1", storetest.Lasting(0))
	if rotated.PreviousUntil != 0 {
		t.Errorf("good until %v", rotated.PreviousUntil)
	}
	n.ExpectRefused(storetest.Presented(first), storetest.BadToken(storetest.Fleet, "token1"))
	n.ExpectAccepted(storetest.Presented(second))
}

func TestASecondRotationEndsTheFirstSecret(t *testing.T) {
	n := storetest.OneNode(t)
	first := n.CreateToken("token1")
	second, _ := rotateFleet(n, "token1", storetest.Lasting(time.Hour))
	third, _ := rotateFleet(n, "token1", storetest.Lasting(time.Hour))
	n.ExpectRefused(storetest.Presented(first), storetest.BadToken(storetest.Fleet, "token1"))
	n.ExpectAccepted(storetest.Presented(second))
	n.ExpectAccepted(storetest.Presented(third))
}

func TestARotationDoesNotExtendTheExpiration(t *testing.T) {
	n := storetest.OneNode(t)
	ends := n.World.Now.Add(time.Hour)
	if _, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "token1", tokens.TokenOptions{Expiration: time.Hour}); err != nil {
		t.Fatal(err)
	}
	b, rotated := rotateFleet(n, "token1", nil)
	if rotated.Expires != ends.UnixMilli() || rotated.PreviousUntil != ends.UnixMilli() {
		t.Errorf("expires %v, the previous secret %v; want %v", rotated.Expires, rotated.PreviousUntil, ends)
	}
	n.World.Now = ends
	n.ExpectRefused(storetest.Presented(b), storetest.BadToken(storetest.Fleet, "token1"))
	_, err := n.RotateServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "token1", nil)
	storetest.ExpectError(t, err, &auth.ArgumentError{Reason: "service account token [elastic/fleet-server/token1] has expired, so its new value needs an expiration: jeton token rotate elastic/fleet-server/token1 --expires 90d"})
}

func TestARotationIsCheckedFromTheNamespaceToTheToken(t *testing.T) {
	n := storetest.OneNode(t)
	tooLong := "the previous secret of a token can stay valid for 0 to 30d"
	for _, c := range []struct {
		namespace, service, name string
		grace                    *time.Duration
		want                     error
	}{
		{"", "", "_bad", storetest.Lasting(-1), &auth.EmptyPathError{Part: "namespace"}},
		{"elastic", "", "_bad", storetest.Lasting(-1), &auth.EmptyPathError{Part: "service-name"}},
		{"elastic", "foo", "_bad", storetest.Lasting(-1), &auth.TokenNameError{Name: "_bad"}},
		{"elastic", "foo", "", storetest.Lasting(-1), &auth.TokenNameError{Name: ""}},
		{"elastic", "foo", "token1", storetest.Lasting(-1), &auth.ArgumentError{Reason: tooLong}},
		{"elastic", "foo", "token1", storetest.Lasting(lifetime.MaxGrace + 1), &auth.ArgumentError{Reason: tooLong}},
		{"elastic", "foo", "token1", storetest.Lasting(lifetime.MaxGrace), &auth.UnknownAccountError{Principal: "elastic/foo"}},
		{"apps", "worker", "token1", nil, &auth.UnknownAccountError{Principal: storetest.Worker}},
		{"elastic", "fleet-server", "token1", nil, &tokens.TokenUnknownError{storetest.Fleet, "token1"}},
	} {
		_, err := n.RotateServiceToken(t.Context(), storetest.Elastic, c.namespace, c.service, c.name, c.grace)
		expectSame(t, err, c.want)
	}
	if text := (&tokens.TokenUnknownError{storetest.Worker, "token1"}).Error(); text != "service account token [apps/worker/token1] does not exist" {
		t.Error(text)
	}
}

func TestATokenThatWasRecreatedMeanwhileIsNotRotated(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.CreateToken("token1")
	var latter token.Bearer
	here.World.BeforeCommit = func([]byte) {
		here.World.BeforeCommit = nil
		latter = remake(here, "token1")
	}
	_, err := there.RotateServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "token1", storetest.Lasting(0))
	storetest.ExpectError(t, err, &tokens.TokenUnknownError{storetest.Fleet, "token1"})
	there.ExpectAccepted(storetest.Presented(latter))
}

func TestARepeatedRotationKeepsThePreviousSecretsGrace(t *testing.T) {
	n := storetest.OneNode(t)
	first := n.CreateToken("token1")
	n.World.ForgetNext(clustertest.AlreadyCommitted)
	second, _ := rotateFleet(n, "token1", nil)
	n.ExpectAccepted(storetest.Presented(second))
	n.ExpectAccepted(storetest.Presented(first))
}

func TestAllCredentialsAreListed(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.PutWorker(true)
	made := here.World.Now
	here.CreateOwn("never-used", tokens.TokenOptions{})
	used := here.CreateToken("used")
	here.World.Now = made.Add(30 * 24 * time.Hour)
	here.CreateToken("new")
	here.ExpectAccepted(storetest.Presented(used))
	here.RecordUses()

	here.World.Now = made.Add(90 * 24 * time.Hour)
	for unusedFor, want := range map[time.Duration]string{
		0:                             "apps/worker/never-used elastic/fleet-server/new elastic/fleet-server/used",
		90*24*time.Hour + 1:           "",
		90 * 24 * time.Hour:           "apps/worker/never-used",
		60*24*time.Hour + 1:           "apps/worker/never-used",
		60 * 24 * time.Hour:           "apps/worker/never-used elastic/fleet-server/new",
		60*24*time.Hour - time.Hour:   "apps/worker/never-used elastic/fleet-server/new elastic/fleet-server/used",
		60*24*time.Hour - time.Minute: "apps/worker/never-used elastic/fleet-server/new",
	} {
		list, err := there.AllCredentials(t.Context(), storetest.Elastic, unusedFor)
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
		_, err := there.AllCredentials(t.Context(), storetest.Elastic, short)
		storetest.ExpectError(t, err, &auth.ArgumentError{Reason: "[unused_for] must be at least 1h: uses are recorded by the hour"})
	}
}

// expectSame is expectError for a wanted error whose type is not known.
func expectSame(t testing.TB, err, want error) {
	t.Helper()
	if !reflect.DeepEqual(storetest.AsTold(err), storetest.AsTold(want)) {
		t.Errorf("error %#v, want %#v", err, want)
	}
}

const aDay = 24 * time.Hour

func renew(n *storetest.Node, name string, r tokens.Rotation) tokens.CreatedToken {
	n.World.T.Helper()
	renewed, err := n.RenewServiceToken(n.World.T.Context(), storetest.Elastic, "apps", "worker", name, r)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return renewed
}

func expectEnd(n *storetest.Node, what string, got int64, after time.Duration) {
	n.World.T.Helper()
	if want := n.World.Now.Add(after); got != want.UnixMilli() {
		n.World.T.Errorf("%s ends at %v, want %v", what, time.UnixMilli(got), want)
	}
}

func TestARotationRenewsOnlyTheNewSecret(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true)
	old := n.CreateOwn("token1", tokens.TokenOptions{Expiration: 90 * aDay})
	n.World.Later(89 * aDay)
	renewed := renew(n, "token1", tokens.Rotation{Grace: storetest.Lasting(7 * aDay), Expiration: 90 * aDay})
	expectEnd(n, "the new secret", renewed.Expires, 90*aDay)
	expectEnd(n, "the old secret", renewed.PreviousUntil, aDay)
	n.ExpectAccepted(storetest.Presented(old))
	n.World.Later(aDay)
	n.ExpectRefused(storetest.Presented(old), &auth.AuthenticationError{Kind: auth.BadServiceToken, Principal: old.Account(), TokenName: old.Name})
	expectEnd(n, "the accepted secret", n.ExpectAccepted("Bearer "+renewed.Value).Expires, 89*aDay)

	shortened := renew(n, "token1", tokens.Rotation{Expiration: time.Hour})
	expectEnd(n, "the old secret of a shortened token", shortened.PreviousUntil, time.Hour)
	expectEnd(n, "a token that is rotated without an expiration", renew(n, "token1", tokens.Rotation{}).Expires, time.Hour)
}

func TestNoNewSecretOutlastsTheLongestLifetime(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true)
	eternal := n.CreateOwn("eternal", tokens.TokenOptions{})
	n.CreateOwn("long", tokens.TokenOptions{Expiration: 365 * aDay})
	n.Propose(&fsm.PutSettings{MaxLifetime: new((90 * aDay).Milliseconds())})
	if who := n.ExpectAccepted(storetest.Presented(eternal)); who.Expires != 0 {
		t.Error("the setting has changed an existing token")
	}
	n.CreateOwn("default", tokens.TokenOptions{})
	n.CreateOwn("longest", tokens.TokenOptions{Expiration: 90 * aDay})
	n.CreateOwn("short", tokens.TokenOptions{Expiration: aDay})
	expectEnd(n, "a token without an expiration", n.CredentialsOf("apps/worker")["default"].Expires, 90*aDay)
	for name, lifetime := range map[string]time.Duration{"eternal": 90 * aDay, "long": 90 * aDay, "short": aDay} {
		expectEnd(n, "the rotated token "+name, renew(n, name, tokens.Rotation{}).Expires, lifetime)
		expectEnd(n, "the listed token "+name, n.CredentialsOf("apps/worker")[name].Expires, lifetime)
	}
	for _, err := range []error{
		storetest.Second(n.CreateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "", tokens.TokenOptions{Expiration: 91 * aDay})),
		storetest.Second(n.RenewServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "short", tokens.Rotation{Expiration: 91 * aDay})),
	} {
		if e, ok := errors.AsType[*auth.ArgumentError](err); !ok || !strings.Contains(e.Reason, "at most 90d") {
			t.Error(err)
		}
	}
}
