package security

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

func basic(name, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(name+":"+password))
}

func bearer(account, name, secret string) string {
	namespace, service, _ := strings.Cut(account, "/")
	b := token.Bearer{Namespace: namespace, Service: service, Name: name, Secret: token.SecretFrom(secret)}
	return "Bearer " + b.Encode()
}

func presented(b token.Bearer) string { return "Bearer " + b.Encode() }

func badToken(account, name string) *AuthenticationError {
	return &AuthenticationError{Kind: BadServiceToken, Principal: account, TokenName: name}
}

// expectAccepted returns the identity for the header.
func (n *node) expectAccepted(authorization string) Identity {
	n.world.T.Helper()
	who, err := n.Authenticate(n.world.T.Context(), authorization, "")
	if err != nil {
		n.world.T.Fatalf("not authenticated: %v", err)
	}
	return who
}

func (n *node) expectRefused(authorization string, want *AuthenticationError) {
	n.world.T.Helper()
	who, err := n.Authenticate(n.world.T.Context(), authorization, "")
	if !reflect.DeepEqual(who, Identity{}) {
		n.world.T.Errorf("authenticated as %s", who.Username)
	}
	expectError(n.world.T, err, want)
}

// expectUndecided checks that the caller hears neither yes nor no.
func (n *node) expectUndecided(authorization string, want error) {
	n.world.T.Helper()
	who, err := n.Authenticate(n.world.T.Context(), authorization, "")
	if !errors.Is(err, want) || !reflect.DeepEqual(who, Identity{}) {
		n.world.T.Errorf("as [%s], %v; want %v", who.Username, err, want)
	}
}

func TestAnInvalidHeaderIsRefusedWithoutARoundUnlessItCouldBeAnImportedKey(t *testing.T) {
	unreadable := func(reason string) *AuthenticationError { return &AuthenticationError{Kind: BadScheme, Reason: reason} }
	scheme := unreadable("invalid authentication header value: [Basic] or [Bearer], a space and the credentials are expected")
	long := unreadable("invalid authentication header value: it is longer than [8192] bytes")
	value := unreadable("invalid basic authentication header value")
	encoding := unreadable("invalid basic authentication header encoding")
	noToken := &AuthenticationError{Kind: BadBearer}
	for name, c := range map[string]struct {
		header string
		want   *AuthenticationError
	}{
		"no header":                         {"", &AuthenticationError{Kind: MissingCredentials}},
		"a scheme alone":                    {"Bearer", scheme},
		"a scheme and an empty value":       {"Bearer ", scheme},
		"an empty scheme":                   {" x", scheme},
		"a credential without its scheme":   {bearer(fleet, "token1", "supersecret")[7:], scheme},
		"a tab for the space":               {"Bearer\tx", scheme},
		"another scheme":                    {"Digest username=elastic", scheme},
		"a scheme that begins with Bearer":  {"BearerToken x", scheme},
		"more than 8 KiB":                   {"Bearer " + strings.Repeat("A", 8<<10+1), long},
		"Basic with an empty value":         {"Basic ", value},
		"Basic that is not encoded":         {"Basic elastic:changeme", encoding},
		"Basic with half of its padding":    {"Basic ZWxhc3RpYzpjaA=", encoding},
		"Basic without a colon":             {"Basic ZWxhc3RpYw==", value},
		"ApiKey":                            {"ApiKey aWQ6a2V5", &AuthenticationError{Kind: BadAPIKey}},
		"apikey":                            {"apikey aWQ6a2V5", &AuthenticationError{Kind: BadAPIKey}},
		"Bearer of another kind":            {"Bearer dGhpcyBpcyBub3QgYSB0b2tlbg", noToken},
		"Bearer of an invalid name":         {bearer(fleet, "_token1", "supersecret"), noToken},
		"Bearer longer than any token":      {"Bearer " + strings.Repeat("A", 8<<10), noToken},
		"a service token as an ApiKey":      {"ApiKey " + bearer(fleet, "token1", "supersecret")[7:], &AuthenticationError{Kind: BadAPIKey}},
		"Basic whose decoded half is a NUL": {"Basic AA==", value},
	} {
		t.Run(name, func(t *testing.T) {
			n := oneNode(t)
			n.expectRefused(c.header, c.want)
			rounds := map[string]int{"a credential without its scheme": 1, "Bearer of another kind": 1, "Bearer of an invalid name": 1, "a service token as an ApiKey": 1}
			n.Log.ExpectTrips(0, rounds[name])
		})
	}
}

// As Elasticsearch reads it, and RFC 9110 allows any number of spaces.
func TestSpacesAndPaddingOfACredentialMeanNothing(t *testing.T) {
	n := oneNode(t)
	n.user("bob", "watcher")
	for _, credential := range []string{presented(n.create("token1")), basic("bob", "secret of bob")} {
		scheme, value, _ := strings.Cut(credential, " ")
		for _, spaces := range []string{" ", "  ", " \t"} {
			n.expectAccepted(scheme + spaces + strings.TrimRight(value, "=") + " ")
		}
	}
}

func TestTheSchemeIsReadInAnyCase(t *testing.T) {
	n := oneNode(t)
	value := n.create("token1").Encode()
	for _, scheme := range []string{"Bearer", "bearer", "BEARER"} {
		n.expectAccepted(scheme + " " + value)
	}
	for _, scheme := range []string{"Basic", "basic", "BASIC"} {
		n.expectAccepted(scheme + " " + basic(ReservedUser, password)[6:])
	}
}

func TestAPaddedBearerValueIsTheSameToken(t *testing.T) {
	n := oneNode(t)
	value := n.create("token1").Encode()
	n.expectAccepted("Bearer " + value + strings.Repeat("=", -len(value)&3))
}

func TestAnIndexTokenIsAuthenticatedWithoutARound(t *testing.T) {
	n := oneNode(t)
	b := n.create("token1")
	n.Log.ExpectTrips(1, 0)

	who := n.expectAccepted(presented(b))
	n.Log.ExpectTrips(0, 0)
	expectServiceIdentity(t, who, &TokenRef{Name: "token1", Type: "_service_account_index"})
}

func TestAFileTokenNeedsNoOtherNode(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "token1", "the secret of the file"))
	n.Log.Failure = ErrNoLeader

	who := n.expectAccepted(bearer(fleet, "token1", "the secret of the file"))
	n.Log.ExpectTrips(0, 0)
	expectServiceIdentity(t, who, &TokenRef{Name: "token1", Type: "_service_account_file"})
}

func expectServiceIdentity(t *testing.T, who Identity, ref *TokenRef) {
	t.Helper()
	full := "Service account - elastic/fleet-server"
	realm := Realm{Name: "_service_account", Type: "_service_account"}
	expectIdentity(t, who, Identity{
		Username:       "elastic/fleet-server",
		Roles:          []string{},
		FullName:       &full,
		Token:          ref,
		Metadata:       json.RawMessage(`{"_elastic_service_account":true}`),
		Realm:          realm,
		Type:           "token",
		ServiceAccount: true,
	})
	if !who.May("cluster:monitor/health") || who.May("cluster:admin/xpack/security/user/delete") {
		t.Error("the caller does not have the privileges of its account")
	}
}

// expectIdentity compares what callers see of two identities, apart from Issued.
func expectIdentity(t *testing.T, got, want Identity) {
	t.Helper()
	got.Issued = 0
	for field, value := range reflect.ValueOf(got).Fields() {
		if wanted := reflect.ValueOf(want).FieldByIndex(field.Index); field.IsExported() && !reflect.DeepEqual(value.Interface(), wanted.Interface()) {
			t.Errorf("the identity's %s is %+v, want %+v", field.Name, value, wanted)
		}
	}
	if got.RoleLimit() != nil {
		t.Errorf("the identity is limited to the roles %v", got.RoleLimit())
	}
}

func TestTheSecretsOfAFileTokenAndAnIndexTokenOfOneNameBothWork(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "token1", "the secret of the file"))
	n.bootstrap()
	b := n.createTwin("token1")

	if who := n.expectAccepted(bearer(fleet, "token1", "the secret of the file")); who.Token.Type != TokenTypeFile {
		t.Errorf("the file's token is a %s", who.Token.Type)
	}
	if who := n.expectAccepted(presented(b)); who.Token.Type != TokenTypeIndex {
		t.Errorf("the state's token is a %s", who.Token.Type)
	}
	n.Log.ExpectTrips(1, 0)
	n.expectRefused(bearer(fleet, "token1", "a third secret"), badToken(fleet, "token1"))
}

func TestTheErrorDoesNotRevealWhatIsWrongWithAToken(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "on-file", "the secret of the file"), "elastic/fleet/token1:"+hashed(w, "unknown account").Text())
	n.bootstrap()
	b := n.create("token1")
	for name, c := range map[string]struct{ account, token, secret string }{
		"wrong secret, index":                {fleet, "token1", "a wrong secret"},
		"wrong secret, file":                 {fleet, "on-file", "a wrong secret"},
		"the hash for a secret":              {fleet, "token1", "{SSHA256}" + b.Secret.Reveal()},
		"the right secret with more behind":  {fleet, "token1", b.Secret.Reveal() + "x"},
		"another token's secret":             {fleet, "on-file", b.Secret.Reveal()},
		"unknown name":                       {fleet, "token2", b.Secret.Reveal()},
		"another account's token":            {"elastic/kibana", "token1", b.Secret.Reveal()},
		"short secret":                       {fleet, "token1", b.Secret.Reveal()[:9]},
		"empty secret":                       {fleet, "token1", ""},
		"foreign namespace":                  {"apps/fleet-server", "token1", b.Secret.Reveal()},
		"unknown account":                    {"elastic/fleet", "token2", b.Secret.Reveal()},
		"unknown account that a file has":    {"elastic/fleet", "token1", "unknown account"},
		"an account's name in capitals":      {"Elastic/fleet-server", "token1", b.Secret.Reveal()},
		"namespace and service, cut shorter": {"elastic/fleet-serve", "r-token1", b.Secret.Reveal()},
	} {
		t.Run(name, func(t *testing.T) {
			n.expectRefused(bearer(c.account, c.token, c.secret), badToken(c.account, c.token))
		})
	}
}

func TestAnImpossibleTokenIsRefusedWithoutARound(t *testing.T) {
	n := oneNode(t)
	b := n.create("token1")
	n.Log.ExpectTrips(1, 0)
	n.Log.Failure = ErrNoLeader
	n.expectRefused(bearer(fleet, "token1", b.Secret.Reveal()[:9]), badToken(fleet, "token1"))
	n.expectRefused(bearer("elastic/fleet", "token1", b.Secret.Reveal()), badToken("elastic/fleet", "token1"))
	n.Log.ExpectTrips(0, 0)
}

func TestAMissCostsExactlyOneRoundWithTheLeader(t *testing.T) {
	n := oneNode(t)
	n.create("token1")
	n.Log.ExpectTrips(1, 0)
	n.expectRefused(bearer(fleet, "token1", "a wrong secret"), badToken(fleet, "token1"))
	n.Log.ExpectTrips(0, 1)
	n.expectRefused(bearer(fleet, "token2", "a wrong secret"), badToken(fleet, "token2"))
	n.Log.ExpectTrips(0, 1)
}

func TestATokenFromAnotherNodeIsAcceptedAtOnce(t *testing.T) {
	w := newWorld(t)
	here, there := w.node(), w.node()
	here.bootstrap()
	b := here.create("token1")

	there.expectAccepted(presented(b))
	there.Log.ExpectTrips(0, 1)
	there.expectAccepted(presented(b))
	there.Log.ExpectTrips(0, 0)
}

// The old secret of a name is as good as none: a miss.
func TestATokenRecreatedOnAnotherNodeIsAcceptedAtOnce(t *testing.T) {
	w := newWorld(t)
	here, there := w.node(), w.node()
	here.bootstrap()
	old := here.create("token1")
	there.expectAccepted(presented(old))
	there.Log.ExpectTrips(0, 1)
	if found, err := here.DeleteServiceToken(t.Context(), elastic, "elastic", "fleet-server", "token1"); !found || err != nil {
		t.Fatal(found, err)
	}
	renewed := here.create("token1")

	there.expectAccepted(presented(renewed))
	there.Log.ExpectTrips(0, 1)
	there.expectRefused(presented(old), badToken(fleet, "token1"))
}

func TestWithoutALeaderAnUnknownTokenIsNotRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	n := w.node(fileLine(w, "on-file", "the secret of the file"))
	n.bootstrap()
	b := n.create("token1")
	for _, failure := range []error{ErrNoLeader, ErrOverloaded, ErrNotMember} {
		n.Log.Failure = failure
		n.expectUndecided(bearer(fleet, "token2", "a secret of ten"), failure)
		n.expectUndecided(bearer(fleet, "token1", "a wrong secret"), failure)
		n.expectUndecided(bearer(fleet, "on-file", "a wrong secret"), failure)
		n.expectUndecided(basic(ReservedUser, "wrong"), failure)
		n.expectUndecided(basic("bob", "wrong"), failure)

		n.expectAccepted(presented(b))
		n.expectAccepted(bearer(fleet, "on-file", "the secret of the file"))
		n.expectAccepted(basic(ReservedUser, password))
	}
}

func TestTheRoundWithTheLeaderIsBoundedByAuthTimeout(t *testing.T) {
	n := oneNode(t)
	n.Log.BeforeCatchUp = func(ctx context.Context) {
		deadline, ok := ctx.Deadline()
		if left := time.Until(deadline); !ok || left > time.Second {
			t.Errorf("a deadline in %v; auth.timeout is 1 s", left)
		}
	}
	n.expectRefused(bearer(fleet, "token1", "a wrong secret"), badToken(fleet, "token1"))
	n.Log.ExpectTrips(0, 1)
}

func TestAFileTokenWithAFastHashWorks(t *testing.T) {
	w := newWorld(t)
	w.Secret("the secret of the file")
	n := w.node(fleet + "/token1:" + token.HashFast(token.SecretFrom("the secret of the file")).Text())
	n.expectAccepted(bearer(fleet, "token1", "the secret of the file"))
	n.Log.ExpectTrips(0, 0)
}

func TestAFileTokenIsHashedOnce(t *testing.T) {
	here, _ := twoNodes(t)
	header := bearer(fleet, "here", "the secret of here")
	here.expectHashNeeded(header)
	here.expectAccepted(header)
	here.expectNoHashNeeded(header)
}

func TestATimedOutVerificationIsNotARefusal(t *testing.T) {
	here, _ := twoNodes(t)
	b := here.createTwin("both")
	here.expectHashNeeded(bearer(fleet, "both", "the secret of both"))
	here.expectHashNeeded(bearer(fleet, "both", "a wrong secret"))
	here.expectHashNeeded(basic(ReservedUser, "wrong"))

	// The state can accept a token while the file's hashes are overloaded.
	here.expectNoHashNeeded(presented(b))
}

// Guessing secrets for a name in the file must not delay the index-backed token with that
// name. Without a lease the file comes first, because it needs no leader.
func TestAnIndexTokenOfAFileTokensNameIsNotHashedUnderALease(t *testing.T) {
	here, _ := twoNodes(t)
	b := here.createTwin("both")
	for _, c := range []struct {
		withoutLease bool
		hashes       int // so far
	}{{false, 0}, {true, 1}, {true, 1}} {
		here.Log.WithoutLease = c.withoutLease
		here.expectAccepted(presented(b))
		if n := here.wrongSecrets(); n != c.hashes {
			t.Errorf("without a lease %v: %d hashes so far, want %d", c.withoutLease, n, c.hashes)
		}
	}
}

func TestAChangedFileDecidesByItsNewHash(t *testing.T) {
	t.Parallel()
	here, _ := twoNodes(t)
	old, renewed := bearer(fleet, "here", "the secret of here"), bearer(fleet, "here", "the renewed secret")
	here.expectAccepted(old)
	here.expectRefused(renewed, badToken(fleet, "here"))

	changed := hashed(here.world, "the renewed secret")
	here.write(fleet + "/here:" + changed.Text())
	testkit.EventuallyWithin(t, 5*time.Second, "the changed file", func() bool {
		h, _ := here.tokenFile.Current().Lookup(fleet, "here")
		return h.Text() == changed.Text()
	})
	here.expectAccepted(renewed)
	here.expectRefused(old, badToken(fleet, "here"))
}

func (n *node) eventually(condition func() bool) {
	n.world.T.Helper()
	testkit.Eventually(n.world.T, "the condition", condition)
}
