package oauth_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
	"jeton/store/oauth"
)

func expectInvalidated(n *storetest.Node, i oauth.Invalidation, want oauth.Invalidated) {
	n.World.T.Helper()
	got, err := n.InvalidateOAuthTokens(n.World.T.Context(), n.Native(storetest.Asker), i)
	if err != nil || got != want {
		n.World.T.Errorf("invalidated %+v, %v; want %+v", got, err, want)
	}
}

func thatAccess(text string) oauth.Invalidation {
	return oauth.Invalidation{AccessToken: new(token.SecretFrom(text))}
}

func thatRefresh(text string) oauth.Invalidation {
	return oauth.Invalidation{RefreshToken: new(token.SecretFrom(text))}
}

// noTokens are texts that are not tokens, and tokens that were never issued.
func noTokens() map[string]string {
	unknown := token.NewPair(time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC))
	return map[string]string{
		"garbage":                  "garbage",
		"a blank":                  " ",
		"garbage of base64":        "10we+might+assume+this+is+valid+old+token",
		"an unknown access token":  unknown.Access.Reveal(),
		"an unknown refresh token": unknown.Refresh.Reveal(),
		"very long":                strings.Repeat("A", 1<<20),
	}
}

func TestAnAccessTokenIsInvalidatedOnce(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	i := n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	expectInvalidated(n, thatAccess(i.AccessToken), oauth.Invalidated{Now: 1})
	n.ExpectRefused(storetest.AccessOf(i), storetest.Expired)
	expectInvalidated(n, thatAccess(i.AccessToken), oauth.Invalidated{Before: 1})
	n.Grant(client, storetest.RefreshGrant(i.RefreshToken)) // it has not been touched
}

func TestARefreshTokenIsInvalidatedOnce(t *testing.T) {
	n := storetest.TokenNode(t)
	i := n.Grant(n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	expectInvalidated(n, thatRefresh(i.RefreshToken), oauth.Invalidated{Now: 1})
	expectInvalidated(n, thatRefresh(i.RefreshToken), oauth.Invalidated{Before: 1})
	n.ExpectAccepted(storetest.AccessOf(i)) // it has not been touched
}

func TestAnUnknownTokenIsNotFoundIfThereWereTokens(t *testing.T) {
	for name, text := range noTokens() {
		t.Run(name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			n.Grant(n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
			expectInvalidated(n, thatAccess(text), oauth.Invalidated{Unknown: true})
			expectInvalidated(n, thatRefresh(text), oauth.Invalidated{Unknown: true})
			n.Log.ExpectTrips(1, 2)
		})
	}
}

func TestBeforeThereWasAnyTokenAnUnknownOneIsAnError(t *testing.T) {
	for name, text := range noTokens() {
		t.Run(name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			client := n.Native(storetest.Asker)
			for _, i := range []oauth.Invalidation{thatAccess(text), thatRefresh(text)} {
				if got, err := n.InvalidateOAuthTokens(t.Context(), client, i); !errors.Is(err, oauth.ErrNothingToInvalidate) || got != (oauth.Invalidated{}) {
					t.Errorf("%+v, %v", got, err)
				}
			}
			expectInvalidated(n, oauth.Invalidation{Username: storetest.Owner}, oauth.Invalidated{})
			expectInvalidated(n, oauth.Invalidation{Realm: "default_native"}, oauth.Invalidated{})
		})
	}
}

func TestATokenOfTheOtherKindOrWithAnotherSecretIsUnknown(t *testing.T) {
	n := storetest.TokenNode(t)
	i := n.Grant(n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	expectInvalidated(n, thatAccess(i.RefreshToken), oauth.Invalidated{Unknown: true})
	expectInvalidated(n, thatRefresh(i.AccessToken), oauth.Invalidated{Unknown: true})
	expectInvalidated(n, thatAccess(storetest.WithAnotherSecret(t, i.AccessToken)), oauth.Invalidated{Unknown: true})
	expectInvalidated(n, thatRefresh(storetest.WithAnotherSecret(t, i.RefreshToken)), oauth.Invalidated{Unknown: true})
	n.ExpectAccepted(storetest.AccessOf(i))
}

func TestATokenFromAnotherNodeIsInvalidated(t *testing.T) {
	nodes := storetest.TokenNodes(t, 2)
	client := nodes[1].Native(storetest.Asker) // before there is a token
	i := nodes[0].Grant(nodes[0].Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	if got, err := nodes[1].InvalidateOAuthTokens(t.Context(), client, thatAccess(i.AccessToken)); err != nil || got != (oauth.Invalidated{Now: 1}) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestTokensAreInvalidatedByUserAndRealm(t *testing.T) {
	for _, c := range []struct {
		name string
		i    oauth.Invalidation
		want oauth.Invalidated
	}{
		{"a user", oauth.Invalidation{Username: storetest.Owner}, oauth.Invalidated{Now: 4}},
		{"a user whose token cannot be refreshed", oauth.Invalidation{Username: storetest.Asker}, oauth.Invalidated{Now: 1}},
		{"a realm", oauth.Invalidation{Realm: "default_native"}, oauth.Invalidated{Now: 5}},
		{"another realm", oauth.Invalidation{Realm: "reserved"}, oauth.Invalidated{Now: 1}},
		{"a user and the realm", oauth.Invalidation{Username: storetest.Owner, Realm: "default_native"}, oauth.Invalidated{Now: 4}},
		{"a user and another realm", oauth.Invalidation{Username: storetest.Owner, Realm: "reserved"}, oauth.Invalidated{}},
		{"a blank realm", oauth.Invalidation{Username: storetest.Owner, Realm: " "}, oauth.Invalidated{Now: 4}},
		{"a blank user", oauth.Invalidation{Username: " ", Realm: "default_native"}, oauth.Invalidated{Now: 5}},
		{"an unknown user", oauth.Invalidation{Username: "own"}, oauth.Invalidated{}},
		{"an unknown realm", oauth.Invalidation{Realm: "default"}, oauth.Invalidated{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			client := n.Native(storetest.Asker)
			n.Grant(client, storetest.PasswordGrant(storetest.Owner))
			n.Grant(client, storetest.PasswordGrant(storetest.Owner))
			n.Grant(client, storetest.ClientCredentials())
			elastic := n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
			n.Grant(elastic, storetest.ClientCredentials())
			expectInvalidated(n, c.i, c.want)
			expectInvalidated(n, c.i, oauth.Invalidated{})
		})
	}
}

func TestOnlyValidTokensAreInvalidatedByUser(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	expectInvalidated(n, thatAccess(n.Grant(client, storetest.PasswordGrant(storetest.Owner)).AccessToken), oauth.Invalidated{Now: 1})
	n.Grant(client, storetest.RefreshGrant(n.Grant(client, storetest.PasswordGrant(storetest.Owner)).RefreshToken))
	// good: a refresh token, an access token, and a new pair
	n.World.Later(time.Minute)
	expectInvalidated(n, oauth.Invalidation{Username: storetest.Owner}, oauth.Invalidated{Now: 4})

	n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	n.World.Later(storetest.AccessLife)
	expectInvalidated(n, oauth.Invalidation{Username: storetest.Owner}, oauth.Invalidated{Now: 1})
	n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	n.World.Later(oauth.RefreshLife)
	expectInvalidated(n, oauth.Invalidation{Username: storetest.Owner}, oauth.Invalidated{})
}

func TestContradictoryFieldsAreRefused(t *testing.T) {
	const text = "token string must not be provided when realm name or username is specified"
	const kind = "token type must not be provided when realm name or username is specified"
	const nothing = "token string must be provided when not specifying a realm name or a username"
	some, empty := new(token.SecretFrom("x")), new(token.SecretFrom(""))
	for _, c := range []struct {
		name string
		i    oauth.Invalidation
		want error
	}{
		{"nothing", oauth.Invalidation{}, &auth.ValidationError{Reasons: []string{nothing}}},
		{"an empty token", oauth.Invalidation{AccessToken: empty}, &auth.ValidationError{Reasons: []string{nothing}}},
		{"an empty refresh token", oauth.Invalidation{RefreshToken: empty}, &auth.ValidationError{Reasons: []string{nothing}}},
		{"blank names", oauth.Invalidation{Username: " ", Realm: " "}, &auth.ValidationError{Reasons: []string{nothing}}},
		{"a token and a user", oauth.Invalidation{AccessToken: some, Username: storetest.Owner}, &auth.ValidationError{Reasons: []string{text, kind}}},
		{"a token and a realm", oauth.Invalidation{AccessToken: some, Realm: "reserved"}, &auth.ValidationError{Reasons: []string{text, kind}}},
		{"a refresh token and both", oauth.Invalidation{RefreshToken: some, Username: storetest.Owner, Realm: "reserved"}, &auth.ValidationError{Reasons: []string{text, kind}}},
		{"an empty token and a user", oauth.Invalidation{AccessToken: empty, Username: storetest.Owner}, &auth.ValidationError{Reasons: []string{kind}}},
		{"both tokens", oauth.Invalidation{AccessToken: some, RefreshToken: some}, &auth.ArgumentError{Reason: "only one of [token, refresh_token] may be sent per request"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			_, err := n.InvalidateOAuthTokens(t.Context(), n.Native(storetest.Asker), c.i)
			if !reflect.DeepEqual(err, c.want) {
				t.Errorf("%#v, want %#v", err, c.want)
			}
			n.Log.ExpectTrips(0, 0)
		})
	}
}

func TestARepeatedInvalidationCountsItsTokens(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	i := n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	n.World.ForgetNext(clustertest.AlreadyCommitted)
	expectInvalidated(n, thatAccess(i.AccessToken), oauth.Invalidated{Now: 1})
	n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	n.World.ForgetNext(clustertest.AlreadyCommitted)
	expectInvalidated(n, oauth.Invalidation{Username: storetest.Owner}, oauth.Invalidated{Now: 3})
}
