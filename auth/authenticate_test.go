package auth_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

func TestAnInvalidHeaderIsRefusedWithoutARoundUnlessItCouldBeAnImportedKey(t *testing.T) {
	unreadable := func(reason string) *auth.AuthenticationError {
		return &auth.AuthenticationError{Kind: auth.BadScheme, Reason: reason}
	}
	scheme := unreadable("invalid authentication header value: [Basic] or [Bearer], a space and the credentials are expected")
	long := unreadable("invalid authentication header value: it is longer than [8192] bytes")
	value := unreadable("invalid basic authentication header value")
	encoding := unreadable("invalid basic authentication header encoding")
	noToken := &auth.AuthenticationError{Kind: auth.BadBearer}
	for name, c := range map[string]struct {
		header string
		want   *auth.AuthenticationError
	}{
		"no header":                         {"", &auth.AuthenticationError{Kind: auth.MissingCredentials}},
		"a scheme alone":                    {"Bearer", scheme},
		"a scheme and an empty value":       {"Bearer ", scheme},
		"an empty scheme":                   {" x", scheme},
		"a credential without its scheme":   {storetest.Bearer(storetest.Fleet, "token1", "supersecret")[7:], scheme},
		"a tab for the space":               {"Bearer\tx", scheme},
		"another scheme":                    {"Digest username=elastic", scheme},
		"a scheme that begins with Bearer":  {"BearerToken x", scheme},
		"more than 8 KiB":                   {"Bearer " + strings.Repeat("A", 8<<10+1), long},
		"Basic with an empty value":         {"Basic ", value},
		"Basic that is not encoded":         {"Basic elastic:changeme", encoding},
		"Basic with half of its padding":    {"Basic ZWxhc3RpYzpjaA=", encoding},
		"Basic without a colon":             {"Basic ZWxhc3RpYw==", value},
		"ApiKey":                            {"ApiKey aWQ6a2V5", &auth.AuthenticationError{Kind: auth.BadAPIKey}},
		"apikey":                            {"apikey aWQ6a2V5", &auth.AuthenticationError{Kind: auth.BadAPIKey}},
		"Bearer of another kind":            {"Bearer dGhpcyBpcyBub3QgYSB0b2tlbg", noToken},
		"Bearer of an invalid name":         {storetest.Bearer(storetest.Fleet, "_token1", "supersecret"), noToken},
		"Bearer longer than any token":      {"Bearer " + strings.Repeat("A", 8<<10), noToken},
		"a service token as an ApiKey":      {"ApiKey " + storetest.Bearer(storetest.Fleet, "token1", "supersecret")[7:], &auth.AuthenticationError{Kind: auth.BadAPIKey}},
		"Basic whose decoded half is a NUL": {"Basic AA==", value},
	} {
		t.Run(name, func(t *testing.T) {
			n := storetest.OneNode(t)
			n.ExpectRefused(c.header, c.want)
			rounds := map[string]int{"a credential without its scheme": 1, "Bearer of another kind": 1, "Bearer of an invalid name": 1, "a service token as an ApiKey": 1}
			n.Log.ExpectTrips(0, rounds[name])
		})
	}
}

// As Elasticsearch reads it, and RFC 9110 allows any number of spaces.
func TestSpacesAndPaddingOfACredentialMeanNothing(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("bob", "watcher")
	for _, credential := range []string{storetest.Presented(n.CreateToken("token1")), storetest.Basic("bob", "secret of bob")} {
		scheme, value, _ := strings.Cut(credential, " ")
		for _, spaces := range []string{" ", "  ", " \t"} {
			n.ExpectAccepted(scheme + spaces + strings.TrimRight(value, "=") + " ")
		}
	}
}

func TestTheSchemeIsReadInAnyCase(t *testing.T) {
	n := storetest.OneNode(t)
	value := n.CreateToken("token1").Encode()
	for _, scheme := range []string{"Bearer", "bearer", "BEARER"} {
		n.ExpectAccepted(scheme + " " + value)
	}
	for _, scheme := range []string{"Basic", "basic", "BASIC"} {
		n.ExpectAccepted(scheme + " " + storetest.Basic(auth.ReservedUser, storetest.Password)[6:])
	}
}

func TestAPaddedBearerValueIsTheSameToken(t *testing.T) {
	n := storetest.OneNode(t)
	value := n.CreateToken("token1").Encode()
	n.ExpectAccepted("Bearer " + value + strings.Repeat("=", -len(value)&3))
}

func TestAnIndexTokenIsAuthenticatedWithoutARound(t *testing.T) {
	n := storetest.OneNode(t)
	b := n.CreateToken("token1")
	n.Log.ExpectTrips(1, 0)

	who := n.ExpectAccepted(storetest.Presented(b))
	n.Log.ExpectTrips(0, 0)
	expectServiceIdentity(t, who, &auth.TokenRef{Name: "token1", Type: "_service_account_index"})
}

func TestAFileTokenNeedsNoOtherNode(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "token1", "the secret of the file"))
	n.Log.Failure = auth.ErrNoLeader

	who := n.ExpectAccepted(storetest.Bearer(storetest.Fleet, "token1", "the secret of the file"))
	n.Log.ExpectTrips(0, 0)
	expectServiceIdentity(t, who, &auth.TokenRef{Name: "token1", Type: "_service_account_file"})
}

func expectServiceIdentity(t *testing.T, who auth.Identity, ref *auth.TokenRef) {
	t.Helper()
	full := "Service account - elastic/fleet-server"
	realm := auth.Realm{Name: "_service_account", Type: "_service_account"}
	storetest.ExpectIdentity(t, who, auth.Identity{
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

func TestTheSecretsOfAFileTokenAndAnIndexTokenOfOneNameBothWork(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "token1", "the secret of the file"))
	n.Bootstrap()
	b := n.CreateTwin("token1")

	if who := n.ExpectAccepted(storetest.Bearer(storetest.Fleet, "token1", "the secret of the file")); who.Token.Type != auth.TokenTypeFile {
		t.Errorf("the file's token is a %s", who.Token.Type)
	}
	if who := n.ExpectAccepted(storetest.Presented(b)); who.Token.Type != auth.TokenTypeIndex {
		t.Errorf("the state's token is a %s", who.Token.Type)
	}
	n.Log.ExpectTrips(1, 0)
	n.ExpectRefused(storetest.Bearer(storetest.Fleet, "token1", "a third secret"), storetest.BadToken(storetest.Fleet, "token1"))
}

func TestTheErrorDoesNotRevealWhatIsWrongWithAToken(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "on-file", "the secret of the file"), "elastic/fleet/token1:"+storetest.Hashed(w, "unknown account").Text())
	n.Bootstrap()
	b := n.CreateToken("token1")
	for name, c := range map[string]struct{ account, token, secret string }{
		"wrong secret, index":                {storetest.Fleet, "token1", "a wrong secret"},
		"wrong secret, file":                 {storetest.Fleet, "on-file", "a wrong secret"},
		"the hash for a secret":              {storetest.Fleet, "token1", "{SSHA256}" + b.Secret.Reveal()},
		"the right secret with more behind":  {storetest.Fleet, "token1", b.Secret.Reveal() + "x"},
		"another token's secret":             {storetest.Fleet, "on-file", b.Secret.Reveal()},
		"unknown name":                       {storetest.Fleet, "token2", b.Secret.Reveal()},
		"another account's token":            {"elastic/kibana", "token1", b.Secret.Reveal()},
		"short secret":                       {storetest.Fleet, "token1", b.Secret.Reveal()[:9]},
		"empty secret":                       {storetest.Fleet, "token1", ""},
		"foreign namespace":                  {"apps/fleet-server", "token1", b.Secret.Reveal()},
		"unknown account":                    {"elastic/fleet", "token2", b.Secret.Reveal()},
		"unknown account that a file has":    {"elastic/fleet", "token1", "unknown account"},
		"an account's name in capitals":      {"Elastic/fleet-server", "token1", b.Secret.Reveal()},
		"namespace and service, cut shorter": {"elastic/fleet-serve", "r-token1", b.Secret.Reveal()},
	} {
		t.Run(name, func(t *testing.T) {
			n.ExpectRefused(storetest.Bearer(c.account, c.token, c.secret), storetest.BadToken(c.account, c.token))
		})
	}
}

func TestAnImpossibleTokenIsRefusedWithoutARound(t *testing.T) {
	n := storetest.OneNode(t)
	b := n.CreateToken("token1")
	n.Log.ExpectTrips(1, 0)
	n.Log.Failure = auth.ErrNoLeader
	n.ExpectRefused(storetest.Bearer(storetest.Fleet, "token1", b.Secret.Reveal()[:9]), storetest.BadToken(storetest.Fleet, "token1"))
	n.ExpectRefused(storetest.Bearer("elastic/fleet", "token1", b.Secret.Reveal()), storetest.BadToken("elastic/fleet", "token1"))
	n.Log.ExpectTrips(0, 0)
}

func TestAMissCostsExactlyOneRoundWithTheLeader(t *testing.T) {
	n := storetest.OneNode(t)
	n.CreateToken("token1")
	n.Log.ExpectTrips(1, 0)
	n.ExpectRefused(storetest.Bearer(storetest.Fleet, "token1", "a wrong secret"), storetest.BadToken(storetest.Fleet, "token1"))
	n.Log.ExpectTrips(0, 1)
	n.ExpectRefused(storetest.Bearer(storetest.Fleet, "token2", "a wrong secret"), storetest.BadToken(storetest.Fleet, "token2"))
	n.Log.ExpectTrips(0, 1)
}

func TestATokenFromAnotherNodeIsAcceptedAtOnce(t *testing.T) {
	w := storetest.NewWorld(t)
	here, there := w.AddNode(), w.AddNode()
	here.Bootstrap()
	b := here.CreateToken("token1")

	there.ExpectAccepted(storetest.Presented(b))
	there.Log.ExpectTrips(0, 1)
	there.ExpectAccepted(storetest.Presented(b))
	there.Log.ExpectTrips(0, 0)
}

// The old secret of a name is as good as none: a miss.
func TestATokenRecreatedOnAnotherNodeIsAcceptedAtOnce(t *testing.T) {
	w := storetest.NewWorld(t)
	here, there := w.AddNode(), w.AddNode()
	here.Bootstrap()
	old := here.CreateToken("token1")
	there.ExpectAccepted(storetest.Presented(old))
	there.Log.ExpectTrips(0, 1)
	if found, err := here.DeleteServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "token1"); !found || err != nil {
		t.Fatal(found, err)
	}
	renewed := here.CreateToken("token1")

	there.ExpectAccepted(storetest.Presented(renewed))
	there.Log.ExpectTrips(0, 1)
	there.ExpectRefused(storetest.Presented(old), storetest.BadToken(storetest.Fleet, "token1"))
}

func TestWithoutALeaderAnUnknownTokenIsNotRefused(t *testing.T) {
	t.Parallel()
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "on-file", "the secret of the file"))
	n.Bootstrap()
	b := n.CreateToken("token1")
	for _, failure := range []error{auth.ErrNoLeader, auth.ErrOverloaded, auth.ErrNotMember} {
		n.Log.Failure = failure
		n.ExpectUndecided(storetest.Bearer(storetest.Fleet, "token2", "a secret of ten"), failure)
		n.ExpectUndecided(storetest.Bearer(storetest.Fleet, "token1", "a wrong secret"), failure)
		n.ExpectUndecided(storetest.Bearer(storetest.Fleet, "on-file", "a wrong secret"), failure)
		n.ExpectUndecided(storetest.Basic(auth.ReservedUser, "wrong"), failure)
		n.ExpectUndecided(storetest.Basic("bob", "wrong"), failure)

		n.ExpectAccepted(storetest.Presented(b))
		n.ExpectAccepted(storetest.Bearer(storetest.Fleet, "on-file", "the secret of the file"))
		n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
	}
}

func TestTheRoundWithTheLeaderIsBoundedByAuthTimeout(t *testing.T) {
	n := storetest.OneNode(t)
	n.Log.BeforeCatchUp = func(ctx context.Context) {
		deadline, ok := ctx.Deadline()
		if left := time.Until(deadline); !ok || left > time.Second {
			t.Errorf("a deadline in %v; auth.timeout is 1 s", left)
		}
	}
	n.ExpectRefused(storetest.Bearer(storetest.Fleet, "token1", "a wrong secret"), storetest.BadToken(storetest.Fleet, "token1"))
	n.Log.ExpectTrips(0, 1)
}

func TestAFileTokenWithAFastHashWorks(t *testing.T) {
	w := storetest.NewWorld(t)
	w.Secret("the secret of the file")
	n := w.AddNode(storetest.Fleet + "/token1:" + token.HashFast(token.SecretFrom("the secret of the file")).Text())
	n.ExpectAccepted(storetest.Bearer(storetest.Fleet, "token1", "the secret of the file"))
	n.Log.ExpectTrips(0, 0)
}

func TestAFileTokenIsHashedOnce(t *testing.T) {
	here, _ := storetest.TwoNodes(t)
	header := storetest.Bearer(storetest.Fleet, "here", "the secret of here")
	here.ExpectHashNeeded(header)
	here.ExpectAccepted(header)
	here.ExpectNoHashNeeded(header)
}

func TestATimedOutVerificationIsNotARefusal(t *testing.T) {
	here, _ := storetest.TwoNodes(t)
	b := here.CreateTwin("both")
	here.ExpectHashNeeded(storetest.Bearer(storetest.Fleet, "both", "the secret of both"))
	here.ExpectHashNeeded(storetest.Bearer(storetest.Fleet, "both", "a wrong secret"))
	here.ExpectHashNeeded(storetest.Basic(auth.ReservedUser, "wrong"))

	// The state can accept a token while the file's hashes are overloaded.
	here.ExpectNoHashNeeded(storetest.Presented(b))
}

// Guessing secrets for a name in the file must not delay the index-backed token with that
// name. Without a lease the file comes first, because it needs no leader.
func TestAnIndexTokenOfAFileTokensNameIsNotHashedUnderALease(t *testing.T) {
	here, _ := storetest.TwoNodes(t)
	b := here.CreateTwin("both")
	for _, c := range []struct {
		withoutLease bool
		hashes       int // so far
	}{{false, 0}, {true, 1}, {true, 1}} {
		here.Log.WithoutLease = c.withoutLease
		here.ExpectAccepted(storetest.Presented(b))
		if n := here.WrongSecrets(); n != c.hashes {
			t.Errorf("without a lease %v: %d hashes so far, want %d", c.withoutLease, n, c.hashes)
		}
	}
}

func TestAChangedFileDecidesByItsNewHash(t *testing.T) {
	t.Parallel()
	here, _ := storetest.TwoNodes(t)
	old, renewed := storetest.Bearer(storetest.Fleet, "here", "the secret of here"), storetest.Bearer(storetest.Fleet, "here", "the renewed secret")
	here.ExpectAccepted(old)
	here.ExpectRefused(renewed, storetest.BadToken(storetest.Fleet, "here"))

	changed := storetest.Hashed(here.World, "the renewed secret")
	here.WriteTokenFile(storetest.Fleet + "/here:" + changed.Text())
	testkit.EventuallyWithin(t, 5*time.Second, "the changed file", func() bool {
		h, _ := here.TokenFile.Current().Lookup(storetest.Fleet, "here")
		return h.Text() == changed.Text()
	})
	here.ExpectAccepted(renewed)
	here.ExpectRefused(old, storetest.BadToken(storetest.Fleet, "here"))
}

func TestTheHashForUnknownUsersIsOfTheConfiguredKind(t *testing.T) {
	t.Parallel()
	n := storetest.NewWorld(t).AddNode()
	n.BootstrapWith(n.World.Secret("the password of the new cluster"))
	user, _ := n.State.Current().User(auth.ReservedUser)

	if !n.Decoy().Slow() {
		t.Error("it is not slow")
	}
	const kind = len("{PBKDF2}1000$")
	if got, want := n.Decoy().Text()[:kind], user.Password.Reveal()[:kind]; got != want {
		t.Errorf("an unknown user costs %s, a known one %s", got, want)
	}
}
