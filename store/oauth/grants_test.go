package oauth_test

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/model/token"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

// expectNoGrant asks for a token that is not given.
func expectNoGrant[E error](n *storetest.Node, who auth.Identity, r oauth.TokenRequest, want E) {
	n.World.T.Helper()
	i, err := n.CreateOAuthToken(n.World.T.Context(), who, r)
	if !reflect.DeepEqual(i, oauth.IssuedToken{}) {
		n.World.T.Error("a token was given")
	}
	storetest.ExpectError(n.World.T, err, want)
}

// issueTo returns an access token that was created with the caller's secret.
func issueTo(n *storetest.Node, who auth.Identity) (authorization string) {
	n.World.T.Helper()
	i, err := n.Issue(n.World.T.Context(), who)
	if err != nil {
		n.World.T.Fatal(err)
	}
	n.World.Keep(i)
	return storetest.AccessOf(i)
}

func TestTheWholeLifeOfATokenOnThreeNodes(t *testing.T) {
	nodes := storetest.TokenNodes(t, 3)
	client := nodes[0].Native(storetest.Asker)

	first := nodes[0].Grant(client, storetest.PasswordGrant(storetest.Owner))
	if first.ExpiresIn != storetest.AccessLife || first.Scope != "" || first.Authentication.Type != auth.TypeRealm || first.Authentication.Username != storetest.Owner {
		t.Errorf("issued for %v, scope %q, %+v", first.ExpiresIn, first.Scope, first.Authentication)
	}
	who := nodes[1].ExpectAccepted(storetest.AccessOf(first)) // it has never heard of it
	if who.Username != storetest.Owner || who.Type != auth.TypeToken || who.Realm != auth.RealmNative || who.Token != nil || who.RunBy != nil {
		t.Errorf("%+v", who)
	}
	nodes[1].Log.ExpectTrips(0, 1)
	nodes[1].ExpectAccepted(storetest.AccessOf(first))
	nodes[1].Log.ExpectTrips(0, 0)

	second := nodes[2].Grant(nodes[2].Native(storetest.Asker), storetest.RefreshGrant(first.RefreshToken))
	if second.AccessToken == first.AccessToken || second.RefreshToken == first.RefreshToken || second.ExpiresIn != storetest.AccessLife {
		t.Error("the refresh gave nothing new")
	}
	nodes[0].ExpectAccepted(storetest.AccessOf(first))
	nodes[0].ExpectAccepted(storetest.AccessOf(second))

	expectInvalidated(nodes[1], oauth.Invalidation{Username: storetest.Owner}, oauth.Invalidated{Now: 3}) // the first refresh token is spent
	nodes[1].ExpectRefused(storetest.AccessOf(first), storetest.Expired)
	nodes[1].ExpectRefused(storetest.AccessOf(second), storetest.Expired)
	expectNoGrant(nodes[0], client, storetest.RefreshGrant(second.RefreshToken), &oauth.GrantError{"invalid_grant", "token has been invalidated"})
}

// The exact text for each invalid request.
func TestEveryInvalidRequestHasItsOwnText(t *testing.T) {
	const unsupported, invalid = "unsupported_grant_type", "invalid_request"
	const grants = "Validation Failed: 1: grant_type only supports the values: [password, _kerberos, refresh_token, client_credentials, _user_managed_service_account];"
	text, empty := new("x"), new("")
	secret, emptySecret := new(token.SecretFrom("x")), new(token.SecretFrom(""))
	for _, c := range []struct {
		name    string
		request oauth.TokenRequest
		code    string
		reason  string
	}{
		{"no grant_type", oauth.TokenRequest{}, unsupported, grants},
		{"an empty grant_type", oauth.TokenRequest{GrantType: empty}, unsupported, grants},
		{"an unknown grant_type", oauth.TokenRequest{GrantType: text, Username: text}, unsupported, grants},
		{"a grant_type in capitals", oauth.TokenRequest{GrantType: new("PASSWORD")}, unsupported, grants},
		{"a grant_type without a meaning here", oauth.TokenRequest{GrantType: new("authorization_code")}, unsupported, grants},

		{"password: nothing", oauth.TokenRequest{GrantType: new("password")}, invalid,
			"Validation Failed: 1: username is missing;2: password is missing;"},
		{"password: empty", oauth.TokenRequest{GrantType: new("password"), Username: empty, Password: emptySecret}, invalid,
			"Validation Failed: 1: username is missing;2: password is missing;"},
		{"password: no username", oauth.TokenRequest{GrantType: new("password"), Password: secret}, invalid,
			"Validation Failed: 1: username is missing;"},
		{"password: no password", oauth.TokenRequest{GrantType: new("password"), Username: text}, invalid,
			"Validation Failed: 1: password is missing;"},
		{"password: a refresh token", oauth.TokenRequest{GrantType: new("password"), Username: text, Password: secret, RefreshToken: secret}, unsupported,
			"Validation Failed: 1: refresh_token is not supported with the password grant_type;"},
		{"password: an empty refresh token", oauth.TokenRequest{GrantType: new("password"), Username: text, Password: secret, RefreshToken: emptySecret}, unsupported,
			"Validation Failed: 1: refresh_token is not supported with the password grant_type;"},
		{"password: too much and too little", oauth.TokenRequest{GrantType: new("password"), KerberosTicket: secret, RefreshToken: secret}, unsupported,
			"Validation Failed: 1: kerberos_ticket is not supported with the password grant_type;" +
				"2: refresh_token is not supported with the password grant_type;3: username is missing;4: password is missing;"},

		{"client_credentials: everything", oauth.TokenRequest{GrantType: new("client_credentials"), Username: text, Password: secret, KerberosTicket: secret, RefreshToken: secret}, unsupported,
			"Validation Failed: 1: username is not supported with the client_credentials grant_type;" +
				"2: password is not supported with the client_credentials grant_type;" +
				"3: kerberos_ticket is not supported with the client_credentials grant_type;" +
				"4: refresh_token is not supported with the client_credentials grant_type;"},

		{"refresh_token: nothing", oauth.TokenRequest{GrantType: new("refresh_token")}, invalid,
			"Validation Failed: 1: refresh_token is missing;"},
		{"refresh_token: empty", oauth.TokenRequest{GrantType: new("refresh_token"), RefreshToken: emptySecret}, invalid,
			"Validation Failed: 1: refresh_token is missing;"},
		{"refresh_token: everything else", oauth.TokenRequest{GrantType: new("refresh_token"), Username: text, Password: secret, KerberosTicket: secret}, unsupported,
			"Validation Failed: 1: username is not supported with the refresh_token grant_type;" +
				"2: password is not supported with the refresh_token grant_type;" +
				"3: kerberos_ticket is not supported with the refresh_token grant_type;4: refresh_token is missing;"},

		{"_kerberos: nothing", oauth.TokenRequest{GrantType: new("_kerberos")}, invalid,
			"Validation Failed: 1: kerberos_ticket is missing;"},
		{"_kerberos: everything else", oauth.TokenRequest{GrantType: new("_kerberos"), Username: text, Password: secret, RefreshToken: secret}, unsupported,
			"Validation Failed: 1: username is not supported with the _kerberos grant_type;" +
				"2: password is not supported with the _kerberos grant_type;" +
				"3: refresh_token is not supported with the _kerberos grant_type;4: kerberos_ticket is missing;"},

		{"a service token with another grant", oauth.TokenRequest{GrantType: new("client_credentials"), ServiceToken: secret}, unsupported,
			"Validation Failed: 1: service_account_token is not supported with the client_credentials grant_type;"},
		{"_user_managed_service_account: no token", oauth.TokenRequest{GrantType: new("_user_managed_service_account"), ServiceToken: emptySecret}, invalid,
			"Validation Failed: 1: service_account_token is missing;"},
		{"_user_managed_service_account: a password", oauth.TokenRequest{GrantType: new("_user_managed_service_account"), ServiceToken: secret, Password: secret}, unsupported,
			"Validation Failed: 1: password is not supported with the _user_managed_service_account grant_type;"},
		{"_user_managed_service_account: another text", oauth.TokenRequest{GrantType: new("_user_managed_service_account"), ServiceToken: secret}, "invalid_grant",
			"service_account_token is not a valid service account token"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			expectNoGrant(n, n.Native(storetest.Asker), c.request, &oauth.GrantError{c.code, c.reason})
			n.Log.ExpectTrips(0, 0)
		})
	}
}

func TestAWrongPasswordIsRefusedForTheActionAndNotAsAGrant(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	for _, name := range []string{storetest.Owner, "stranger"} {
		r := storetest.PasswordGrant(name)
		r.Password = new(token.SecretFrom("wrong"))
		expectNoGrant(n, client, r, &auth.AuthenticationError{Kind: auth.BadUser, Principal: name, Action: "cluster:admin/xpack/security/token/create"})
	}
}

func TestADisabledUserGetsNoToken(t *testing.T) {
	n := storetest.TokenNode(t)
	n.Propose(&fsm.SetUserEnabled{Name: storetest.Owner})
	expectNoGrant(n, n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner),
		&auth.AuthenticationError{Kind: auth.BadUser, Principal: storetest.Owner, Action: account.ActionCreateToken})
}

func TestAKerberosTicketIsRefused(t *testing.T) {
	n := storetest.TokenNode(t)
	r := oauth.TokenRequest{GrantType: new("_kerberos"), KerberosTicket: new(token.SecretFrom("YIIChgYGKwYBBQUC"))}
	expectNoGrant(n, n.Native(storetest.Asker), r,
		&auth.AuthenticationError{Kind: auth.BadUser, Principal: "<Kerberos Token>", Action: account.ActionCreateToken})
	n.Log.ExpectTrips(0, 0)
}

func TestTheScopeIsFullAndReturnedOnlyIfRequested(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	for asked, want := range map[*string]string{nil: "", new(""): "full", new("full"): "full", new("read write"): "full"} {
		r := storetest.PasswordGrant(storetest.Owner)
		r.Scope = asked
		first := n.Grant(client, r)
		r = storetest.RefreshGrant(first.RefreshToken)
		r.Scope = asked
		if second := n.Grant(client, r); first.Scope != want || second.Scope != want {
			t.Errorf("asked %v: %q and %q, want %q", asked, first.Scope, second.Scope, want)
		}
	}
}

func TestClientCredentialsHaveNoRefreshToken(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	i := n.Grant(client, storetest.ClientCredentials())
	if i.RefreshToken != "" || i.ExpiresIn != storetest.AccessLife || !reflect.DeepEqual(i.Authentication.Username, storetest.Asker) || i.Authentication.Type != auth.TypeRealm {
		t.Errorf("refresh token %v, %v, %+v", i.RefreshToken != "", i.ExpiresIn, i.Authentication)
	}
	who := n.ExpectAccepted(storetest.AccessOf(i))
	if who.Username != storetest.Asker || !reflect.DeepEqual(who.Roles, client.Roles) || who.Type != auth.TypeToken || !who.May(account.ActionCreateToken) {
		t.Errorf("%+v", who)
	}
}

// Otherwise an access token could be renewed after its secret was revoked. This also
// applies to a token for another user.
func TestClientCredentialsNeedAPassword(t *testing.T) {
	n := storetest.TokenNode(t)
	want := &oauth.GrantError{"unauthorized_client", "an access token cannot create another one: authenticate with the username and the password"}
	byRunning := storetest.AccessOf(n.Grant(n.RunningAs(storetest.Asker), storetest.ClientCredentials()))
	for _, access := range []string{storetest.AccessOf(n.Grant(n.Native(storetest.Asker), storetest.ClientCredentials())), byRunning} {
		expectNoGrant(n, n.ExpectAccepted(access), storetest.ClientCredentials(), want)
	}
	made, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "kibana", "token1", tokens.TokenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	kibana := n.ExpectAccepted(storetest.Presented(n.World.BearerOf(made)))
	for _, who := range []auth.Identity{kibana, n.ExpectAccepted(issueTo(n, kibana))} {
		if i, err := n.CreateOAuthToken(t.Context(), who, storetest.ClientCredentials()); !errors.Is(err, oauth.ErrServiceAccountGrant) || i.AccessToken != "" {
			t.Errorf("%v", err)
		}
	}
}

func TestABrokerGetsAnAccessTokenForAServiceAccount(t *testing.T) {
	n := storetest.TokenNode(t)
	n.PutWorker(true, "tokens")
	b := n.CreateOwn("token1", tokens.TokenOptions{Expiration: 5 * time.Minute})
	request := func(b token.Bearer) oauth.TokenRequest {
		return oauth.TokenRequest{GrantType: new("_user_managed_service_account"), ServiceToken: new(token.SecretFrom(b.Encode()))}
	}
	broker := n.Native(storetest.Asker)
	issued := n.Grant(broker, request(b))
	if issued.RefreshToken != "" || issued.Authentication.Username != storetest.Worker || issued.ExpiresIn != 5*time.Minute {
		t.Errorf("granted %+v for %v", issued, issued.ExpiresIn)
	}
	access := storetest.AccessOf(issued)
	if who := n.ExpectAccepted(access); who.Username != storetest.Worker || !reflect.DeepEqual(who.Roles, []string{"tokens"}) || who.Token.Name != "token1" {
		t.Errorf("the access token is %+v", who)
	}
	if _, err := n.CreateOAuthToken(t.Context(), n.ExpectAccepted(access), storetest.ClientCredentials()); !errors.Is(err, oauth.ErrServiceAccountGrant) {
		t.Errorf("it created another one: %v", err)
	}

	expectNoGrant(n, broker, request(n.CreateToken("token1")), &oauth.GrantError{oauth.InvalidGrant, "service_account_token must belong to a user-managed service account"})
	n.PutWorker(false, "tokens")
	expectNoGrant(n, broker, request(b), &auth.AuthenticationError{Kind: auth.BadServiceToken, Principal: storetest.Worker, TokenName: "token1", Action: account.ActionCreateToken})
	n.ExpectRefused(access, storetest.OwnerDisabled)
}

func TestAnAccessTokenOfAServiceAccountKeepsItsTokensName(t *testing.T) {
	n := storetest.TokenNode(t)
	created, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "kibana", "token1", tokens.TokenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	kibana := n.ExpectAccepted(storetest.Presented(n.World.BearerOf(created)))
	who := n.ExpectAccepted(issueTo(n, kibana))
	if who.Username != "elastic/kibana" || !who.ServiceAccount || who.Type != auth.TypeToken || !reflect.DeepEqual(who.Token, kibana.Token) {
		t.Errorf("%+v", who)
	}
	if !reflect.DeepEqual(who.Privileges(), kibana.Privileges()) {
		t.Error("it may other things than the account")
	}
}

func TestTheTokenServiceWorksOnlyWhereItIsEnabled(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	access := storetest.AccessOf(n.Grant(client, storetest.ClientCredentials()))
	n.TokenService.Enabled = false
	if _, err := n.CreateOAuthToken(t.Context(), client, oauth.TokenRequest{}); !errors.Is(err, oauth.ErrTokensDisabled) {
		t.Errorf("create: %v", err)
	}
	if _, err := n.InvalidateOAuthTokens(t.Context(), client, oauth.Invalidation{}); !errors.Is(err, oauth.ErrTokensDisabled) {
		t.Errorf("invalidate: %v", err)
	}
	n.ExpectRefused(access, &auth.AuthenticationError{Kind: auth.BadBearer})
}

func TestTheCallerIsAuthorizedBeforeAnythingElse(t *testing.T) {
	n := storetest.TokenNode(t)
	stranger := n.Native(storetest.Owner)
	n.TokenService.Enabled = false
	for action, r := range map[string]oauth.TokenRequest{
		"cluster:admin/xpack/security/token/create":  {},
		"cluster:admin/xpack/security/token/refresh": storetest.RefreshGrant("x"),
	} {
		_, err := n.CreateOAuthToken(t.Context(), stranger, r)
		refused, ok := errors.AsType[*auth.PermissionError](err)
		if !ok || refused.Action != action {
			t.Errorf("%s: %v", action, err)
		}
	}
}

func TestTheNumberOfTokensPerOwnerIsLimited(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	n.TokenService.Limit = 3
	last := n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	want := &oauth.GrantError{"invalid_request", "user [owner] of realm [default_native] already has 3 tokens, the limit; " +
		"reuse them, or retry once some have expired: a token that can be refreshed counts for 24h0m0s"}
	n.Log.ExpectTrips(3, 0)
	expectNoGrant(n, client, storetest.PasswordGrant(storetest.Owner), want)
	expectNoGrant(n, client, storetest.RefreshGrant(last.RefreshToken), want)
	n.Log.ExpectTrips(0, 3)                        // one to learn of the refresh token, and one for each refusal
	n.Grant(client, storetest.ClientCredentials()) // of another owner

	n.TokenService.Limit = 4
	next := n.Grant(client, storetest.RefreshGrant(last.RefreshToken))
	if again := n.Grant(client, storetest.RefreshGrant(last.RefreshToken)); again.AccessToken != next.AccessToken {
		t.Error("a pair that is there needs no room")
	}
}

func TestALaggingNodeDoesNotCountPurgedTokens(t *testing.T) {
	nodes := storetest.TokenNodes(t, 2)
	here, there := nodes[0], nodes[1]
	there.TokenService.Limit = 1
	i := here.Grant(here.Native(storetest.Asker), storetest.ClientCredentials())
	client := there.Native(storetest.Asker)
	here.World.Later(storetest.AccessLife)
	purge(here, i.AccessToken)
	there.Grant(client, storetest.ClientCredentials())
}

// Changing a password and then invalidating the tokens ends all access.
func TestATokenIsNotIssuedIfThePasswordChangesMeanwhile(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	n.Meanwhile(&fsm.SetPassword{Name: storetest.Owner, Password: "another"})
	expectNoGrant(n, client, storetest.PasswordGrant(storetest.Owner), &auth.AuthenticationError{Kind: auth.BadUser, Principal: storetest.Owner, Action: account.ActionCreateToken})
	n.Meanwhile(&fsm.DeleteUser{Name: storetest.Asker})
	expectNoGrant(n, client, storetest.ClientCredentials(), &auth.AuthenticationError{Kind: auth.BadUser, Principal: storetest.Asker, Action: account.ActionCreateToken})
}

func TestARepeatedGrantIssuesOneToken(t *testing.T) {
	for name, before := range map[string]func([]byte) [][]byte{"not yet carried": clustertest.NotYetCommitted, "carried already": clustertest.AlreadyCommitted} {
		t.Run(name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			client := n.Native(storetest.Asker)
			n.World.ForgetNext(before)
			first := n.Grant(client, storetest.PasswordGrant(storetest.Owner))
			n.ExpectAccepted(storetest.AccessOf(first))

			n.World.ForgetNext(before)
			second := n.Grant(client, storetest.RefreshGrant(first.RefreshToken))
			n.ExpectAccepted(storetest.AccessOf(second))
			expectTokens(n, storetest.Owner, 2)
		})
	}
}

// expectTokens counts what the node's state has of a native user.
func expectTokens(n *storetest.Node, username string, want int) {
	n.World.T.Helper()
	got := 0
	for range n.State.Current().OAuthTokensOf(username, auth.RealmNative.Name) {
		got++
	}
	if got != want {
		n.World.T.Errorf("%d tokens of %s, want %d", got, username, want)
	}
}

func TestAFailedGrantReturnsItsError(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	refresh := n.Grant(client, storetest.PasswordGrant(storetest.Owner)).RefreshToken
	for _, failure := range []error{auth.ErrNoLeader, auth.ErrOutcomeUnknown} {
		n.Log.Failure = failure
		for _, r := range []oauth.TokenRequest{storetest.PasswordGrant(storetest.Owner), storetest.ClientCredentials(), storetest.RefreshGrant(refresh)} {
			if i, err := n.CreateOAuthToken(t.Context(), client, r); !errors.Is(err, failure) || i.AccessToken != "" {
				t.Errorf("%s: %v, want %v", *r.GrantType, err, failure)
			}
		}
		if _, err := n.InvalidateOAuthTokens(t.Context(), client, oauth.Invalidation{Username: storetest.Owner}); !errors.Is(err, failure) {
			t.Errorf("invalidate: %v, want %v", err, failure)
		}
	}
}

func TestAnIssuedTokenIsNotPrinted(t *testing.T) {
	n := storetest.TokenNode(t)
	i := n.Grant(n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	n.Logger.Info("issued", "token", i)
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%d"} {
		if printed := fmt.Sprintf(verb, i); strings.Contains(printed, i.AccessToken) || strings.Contains(printed, i.RefreshToken) {
			t.Errorf("%s prints a token", verb)
		}
	}
}
