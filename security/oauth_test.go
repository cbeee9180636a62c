package security

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/servicetest"
	"jeton/model/account"
	"jeton/model/token"
)

const (
	accessLife = 20 * time.Minute
	// The native users of every story: the one asks for tokens, the other owns
	// them.
	asker, owner = "asker", "owner"
)

// tokenNodes are the nodes of a cluster that has the two users. All nodes but the
// first lag behind.
func tokenNodes(t testing.TB, count int) []*node {
	t.Helper()
	w := newWorld(t)
	var nodes []*node
	for range count {
		nodes = append(nodes, w.node())
	}
	n := nodes[0]
	n.bootstrap()
	n.role("tokens", "manage_token")
	n.user(asker, "tokens")
	n.user(owner, "viewers")
	n.Log.ExpectTrips(3, 0)
	return nodes
}

func tokenNode(t testing.TB) *node {
	t.Helper()
	return tokenNodes(t, 1)[0]
}

// native returns the identity of a native user.
func (n *node) native(name string) Identity {
	n.world.T.Helper()
	n.catchUpNow()
	return n.expectAccepted(basic(name, "secret of "+name))
}

// catchUpNow brings the node's state up to date without being counted.
func (n *node) catchUpNow() {
	n.world.T.Helper()
	if err := n.world.CatchUp(n.state); err != nil {
		n.world.T.Fatal(err)
	}
}

// put makes or changes a user or a service account.
func (n *node) put(c fsm.Command) {
	n.world.T.Helper()
	code, _, err := n.AsNode().Propose(n.world.T.Context(), c)
	if err != nil || code != fsm.OK && code != fsm.Replaced {
		n.world.T.Fatalf("%T: outcome %q, %v", c, code, err)
	}
}

func passwordGrant(name string) TokenRequest {
	return TokenRequest{GrantType: new("password"), Username: new(name), Password: new(token.SecretFrom("secret of " + name))}
}

func refreshGrant(refresh string) TokenRequest {
	return TokenRequest{GrantType: new("refresh_token"), RefreshToken: new(token.SecretFrom(refresh))}
}

func clientCredentials() TokenRequest { return TokenRequest{GrantType: new("client_credentials")} }

// grant asks for a token that is given, and has its texts looked for at the end.
func (n *node) grant(who Identity, r TokenRequest) IssuedToken {
	n.world.T.Helper()
	i, err := n.CreateOAuthToken(n.world.T.Context(), who, r)
	if err != nil {
		n.world.T.Fatalf("no token: %v", err)
	}
	n.world.keep(i)
	return i
}

func (w *world) keep(i IssuedToken) {
	w.Secret(i.AccessToken)
	if i.RefreshToken != "" {
		w.Secret(i.RefreshToken)
	}
}

// expectNoGrant asks for a token that is not given.
func expectNoGrant[E error](n *node, who Identity, r TokenRequest, want E) {
	n.world.T.Helper()
	i, err := n.CreateOAuthToken(n.world.T.Context(), who, r)
	if !reflect.DeepEqual(i, IssuedToken{}) {
		n.world.T.Error("a token was given")
	}
	expectError(n.world.T, err, want)
}

// issueTo returns an access token that was created with the caller's secret.
func (n *node) issueTo(who Identity) (authorization string) {
	n.world.T.Helper()
	i, err := n.Issue(n.world.T.Context(), who)
	if err != nil {
		n.world.T.Fatal(err)
	}
	n.world.keep(i)
	return accessOf(i)
}

func accessOf(i IssuedToken) string { return "Bearer " + i.AccessToken }

var (
	expired       = &AuthenticationError{Kind: TokenExpired}
	ownerDisabled = &AuthenticationError{Kind: TokenExpired, Reason: "the service account or user of the token is disabled"}
	parentInvalid = &AuthenticationError{Kind: TokenExpired, Reason: "the token or password with which the token was created is no longer valid"}
)

// refusalAfter returns the refusal of an access token whose parent has ended as described.
func refusalAfter(change string) *AuthenticationError {
	switch {
	case strings.Contains(change, "disabled"):
		return ownerDisabled
	case strings.Contains(change, "expires"): // an access token is issued to expire with its parent
		return expired
	}
	return parentInvalid
}

func TestTheWholeLifeOfATokenOnThreeNodes(t *testing.T) {
	nodes := tokenNodes(t, 3)
	client := nodes[0].native(asker)

	first := nodes[0].grant(client, passwordGrant(owner))
	if first.ExpiresIn != accessLife || first.Scope != "" || first.Authentication.Type != TypeRealm || first.Authentication.Username != owner {
		t.Errorf("issued for %v, scope %q, %+v", first.ExpiresIn, first.Scope, first.Authentication)
	}
	who := nodes[1].expectAccepted(accessOf(first)) // it has never heard of it
	if who.Username != owner || who.Type != TypeToken || who.Realm != realmNative || who.Token != nil || who.RunBy != nil {
		t.Errorf("%+v", who)
	}
	nodes[1].Log.ExpectTrips(0, 1)
	nodes[1].expectAccepted(accessOf(first))
	nodes[1].Log.ExpectTrips(0, 0)

	second := nodes[2].grant(nodes[2].native(asker), refreshGrant(first.RefreshToken))
	if second.AccessToken == first.AccessToken || second.RefreshToken == first.RefreshToken || second.ExpiresIn != accessLife {
		t.Error("the refresh gave nothing new")
	}
	nodes[0].expectAccepted(accessOf(first))
	nodes[0].expectAccepted(accessOf(second))

	nodes[1].expectInvalidated(Invalidation{Username: owner}, Invalidated{Now: 3}) // the first refresh token is spent
	nodes[1].expectRefused(accessOf(first), expired)
	nodes[1].expectRefused(accessOf(second), expired)
	expectNoGrant(nodes[0], client, refreshGrant(second.RefreshToken), &GrantError{"invalid_grant", "token has been invalidated"})
}

// The exact text for each invalid request.
func TestEveryInvalidRequestHasItsOwnText(t *testing.T) {
	const unsupported, invalid = "unsupported_grant_type", "invalid_request"
	const grants = "Validation Failed: 1: grant_type only supports the values: [password, _kerberos, refresh_token, client_credentials, _user_managed_service_account];"
	text, empty := new("x"), new("")
	secret, emptySecret := new(token.SecretFrom("x")), new(token.SecretFrom(""))
	for _, c := range []struct {
		name    string
		request TokenRequest
		code    string
		reason  string
	}{
		{"no grant_type", TokenRequest{}, unsupported, grants},
		{"an empty grant_type", TokenRequest{GrantType: empty}, unsupported, grants},
		{"an unknown grant_type", TokenRequest{GrantType: text, Username: text}, unsupported, grants},
		{"a grant_type in capitals", TokenRequest{GrantType: new("PASSWORD")}, unsupported, grants},
		{"a grant_type without a meaning here", TokenRequest{GrantType: new("authorization_code")}, unsupported, grants},

		{"password: nothing", TokenRequest{GrantType: new("password")}, invalid,
			"Validation Failed: 1: username is missing;2: password is missing;"},
		{"password: empty", TokenRequest{GrantType: new("password"), Username: empty, Password: emptySecret}, invalid,
			"Validation Failed: 1: username is missing;2: password is missing;"},
		{"password: no username", TokenRequest{GrantType: new("password"), Password: secret}, invalid,
			"Validation Failed: 1: username is missing;"},
		{"password: no password", TokenRequest{GrantType: new("password"), Username: text}, invalid,
			"Validation Failed: 1: password is missing;"},
		{"password: a refresh token", TokenRequest{GrantType: new("password"), Username: text, Password: secret, RefreshToken: secret}, unsupported,
			"Validation Failed: 1: refresh_token is not supported with the password grant_type;"},
		{"password: an empty refresh token", TokenRequest{GrantType: new("password"), Username: text, Password: secret, RefreshToken: emptySecret}, unsupported,
			"Validation Failed: 1: refresh_token is not supported with the password grant_type;"},
		{"password: too much and too little", TokenRequest{GrantType: new("password"), KerberosTicket: secret, RefreshToken: secret}, unsupported,
			"Validation Failed: 1: kerberos_ticket is not supported with the password grant_type;" +
				"2: refresh_token is not supported with the password grant_type;3: username is missing;4: password is missing;"},

		{"client_credentials: everything", TokenRequest{GrantType: new("client_credentials"), Username: text, Password: secret, KerberosTicket: secret, RefreshToken: secret}, unsupported,
			"Validation Failed: 1: username is not supported with the client_credentials grant_type;" +
				"2: password is not supported with the client_credentials grant_type;" +
				"3: kerberos_ticket is not supported with the client_credentials grant_type;" +
				"4: refresh_token is not supported with the client_credentials grant_type;"},

		{"refresh_token: nothing", TokenRequest{GrantType: new("refresh_token")}, invalid,
			"Validation Failed: 1: refresh_token is missing;"},
		{"refresh_token: empty", TokenRequest{GrantType: new("refresh_token"), RefreshToken: emptySecret}, invalid,
			"Validation Failed: 1: refresh_token is missing;"},
		{"refresh_token: everything else", TokenRequest{GrantType: new("refresh_token"), Username: text, Password: secret, KerberosTicket: secret}, unsupported,
			"Validation Failed: 1: username is not supported with the refresh_token grant_type;" +
				"2: password is not supported with the refresh_token grant_type;" +
				"3: kerberos_ticket is not supported with the refresh_token grant_type;4: refresh_token is missing;"},

		{"_kerberos: nothing", TokenRequest{GrantType: new("_kerberos")}, invalid,
			"Validation Failed: 1: kerberos_ticket is missing;"},
		{"_kerberos: everything else", TokenRequest{GrantType: new("_kerberos"), Username: text, Password: secret, RefreshToken: secret}, unsupported,
			"Validation Failed: 1: username is not supported with the _kerberos grant_type;" +
				"2: password is not supported with the _kerberos grant_type;" +
				"3: refresh_token is not supported with the _kerberos grant_type;4: kerberos_ticket is missing;"},

		{"a service token with another grant", TokenRequest{GrantType: new("client_credentials"), ServiceToken: secret}, unsupported,
			"Validation Failed: 1: service_account_token is not supported with the client_credentials grant_type;"},
		{"_user_managed_service_account: no token", TokenRequest{GrantType: new("_user_managed_service_account"), ServiceToken: emptySecret}, invalid,
			"Validation Failed: 1: service_account_token is missing;"},
		{"_user_managed_service_account: a password", TokenRequest{GrantType: new("_user_managed_service_account"), ServiceToken: secret, Password: secret}, unsupported,
			"Validation Failed: 1: password is not supported with the _user_managed_service_account grant_type;"},
		{"_user_managed_service_account: another text", TokenRequest{GrantType: new("_user_managed_service_account"), ServiceToken: secret}, "invalid_grant",
			"service_account_token is not a valid service account token"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := tokenNode(t)
			expectNoGrant(n, n.native(asker), c.request, &GrantError{c.code, c.reason})
			n.Log.ExpectTrips(0, 0)
		})
	}
}

func TestAWrongPasswordIsRefusedForTheActionAndNotAsAGrant(t *testing.T) {
	n := tokenNode(t)
	client := n.native(asker)
	for _, name := range []string{owner, "stranger"} {
		r := passwordGrant(name)
		r.Password = new(token.SecretFrom("wrong"))
		expectNoGrant(n, client, r, &AuthenticationError{Kind: BadUser, Principal: name, Action: "cluster:admin/xpack/security/token/create"})
	}
}

func TestADisabledUserGetsNoToken(t *testing.T) {
	n := tokenNode(t)
	n.propose(&fsm.SetUserEnabled{Name: owner})
	expectNoGrant(n, n.native(asker), passwordGrant(owner),
		&AuthenticationError{Kind: BadUser, Principal: owner, Action: account.ActionCreateToken})
}

func TestAKerberosTicketIsRefused(t *testing.T) {
	n := tokenNode(t)
	r := TokenRequest{GrantType: new("_kerberos"), KerberosTicket: new(token.SecretFrom("YIIChgYGKwYBBQUC"))}
	expectNoGrant(n, n.native(asker), r,
		&AuthenticationError{Kind: BadUser, Principal: "<Kerberos Token>", Action: account.ActionCreateToken})
	n.Log.ExpectTrips(0, 0)
}

func TestTheScopeIsFullAndReturnedOnlyIfRequested(t *testing.T) {
	n := tokenNode(t)
	client := n.native(asker)
	for asked, want := range map[*string]string{nil: "", new(""): "full", new("full"): "full", new("read write"): "full"} {
		r := passwordGrant(owner)
		r.Scope = asked
		first := n.grant(client, r)
		r = refreshGrant(first.RefreshToken)
		r.Scope = asked
		if second := n.grant(client, r); first.Scope != want || second.Scope != want {
			t.Errorf("asked %v: %q and %q, want %q", asked, first.Scope, second.Scope, want)
		}
	}
}

func TestClientCredentialsHaveNoRefreshToken(t *testing.T) {
	n := tokenNode(t)
	client := n.native(asker)
	i := n.grant(client, clientCredentials())
	if i.RefreshToken != "" || i.ExpiresIn != accessLife || !reflect.DeepEqual(i.Authentication.Username, asker) || i.Authentication.Type != TypeRealm {
		t.Errorf("refresh token %v, %v, %+v", i.RefreshToken != "", i.ExpiresIn, i.Authentication)
	}
	who := n.expectAccepted(accessOf(i))
	if who.Username != asker || !reflect.DeepEqual(who.Roles, client.Roles) || who.Type != TypeToken || !who.May(account.ActionCreateToken) {
		t.Errorf("%+v", who)
	}
}

// Otherwise an access token could be renewed after its secret was revoked. This also
// applies to a token for another user.
func TestClientCredentialsNeedAPassword(t *testing.T) {
	n := tokenNode(t)
	want := &GrantError{"unauthorized_client", "an access token cannot create another one: authenticate with the username and the password"}
	byRunning := accessOf(n.grant(n.runningAs(asker), clientCredentials()))
	for _, access := range []string{accessOf(n.grant(n.native(asker), clientCredentials())), byRunning} {
		expectNoGrant(n, n.expectAccepted(access), clientCredentials(), want)
	}
	made, err := n.CreateServiceToken(t.Context(), elastic, "elastic", "kibana", "token1", TokenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	kibana := n.expectAccepted(presented(n.world.bearer(made)))
	for _, who := range []Identity{kibana, n.expectAccepted(n.issueTo(kibana))} {
		if i, err := n.CreateOAuthToken(t.Context(), who, clientCredentials()); !errors.Is(err, ErrServiceAccountGrant) || i.AccessToken != "" {
			t.Errorf("%v", err)
		}
	}
}

func TestABrokerGetsAnAccessTokenForAServiceAccount(t *testing.T) {
	n := tokenNode(t)
	n.account(true, "tokens")
	b := n.createOwn("token1", TokenOptions{Expiration: 5 * time.Minute})
	request := func(b token.Bearer) TokenRequest {
		return TokenRequest{GrantType: new("_user_managed_service_account"), ServiceToken: new(token.SecretFrom(b.Encode()))}
	}
	broker := n.native(asker)
	issued := n.grant(broker, request(b))
	if issued.RefreshToken != "" || issued.Authentication.Username != worker || issued.ExpiresIn != 5*time.Minute {
		t.Errorf("granted %+v for %v", issued, issued.ExpiresIn)
	}
	access := accessOf(issued)
	if who := n.expectAccepted(access); who.Username != worker || !reflect.DeepEqual(who.Roles, []string{"tokens"}) || who.Token.Name != "token1" {
		t.Errorf("the access token is %+v", who)
	}
	if _, err := n.CreateOAuthToken(t.Context(), n.expectAccepted(access), clientCredentials()); !errors.Is(err, ErrServiceAccountGrant) {
		t.Errorf("it created another one: %v", err)
	}

	expectNoGrant(n, broker, request(n.create("token1")), &GrantError{invalidGrant, "service_account_token must belong to a user-managed service account"})
	n.account(false, "tokens")
	expectNoGrant(n, broker, request(b), &AuthenticationError{Kind: BadServiceToken, Principal: worker, TokenName: "token1", Action: account.ActionCreateToken})
	n.expectRefused(access, ownerDisabled)
}

func TestAnAccessTokenOfAServiceAccountKeepsItsTokensName(t *testing.T) {
	n := tokenNode(t)
	created, err := n.CreateServiceToken(t.Context(), elastic, "elastic", "kibana", "token1", TokenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	kibana := n.expectAccepted(presented(n.world.bearer(created)))
	who := n.expectAccepted(n.issueTo(kibana))
	if who.Username != "elastic/kibana" || !who.ServiceAccount || who.Type != TypeToken || !reflect.DeepEqual(who.Token, kibana.Token) {
		t.Errorf("%+v", who)
	}
	if !reflect.DeepEqual(who.Privileges(), kibana.Privileges()) {
		t.Error("it may other things than the account")
	}
}

func TestTheTokenServiceWorksOnlyWhereItIsEnabled(t *testing.T) {
	n := tokenNode(t)
	client := n.native(asker)
	access := accessOf(n.grant(client, clientCredentials()))
	n.tokenService.Enabled = false
	if _, err := n.CreateOAuthToken(t.Context(), client, TokenRequest{}); !errors.Is(err, ErrTokensDisabled) {
		t.Errorf("create: %v", err)
	}
	if _, err := n.InvalidateOAuthTokens(t.Context(), client, Invalidation{}); !errors.Is(err, ErrTokensDisabled) {
		t.Errorf("invalidate: %v", err)
	}
	n.expectRefused(access, &AuthenticationError{Kind: BadBearer})
}

func TestTheCallerIsAuthorizedBeforeAnythingElse(t *testing.T) {
	n := tokenNode(t)
	stranger := n.native(owner)
	n.tokenService.Enabled = false
	for action, r := range map[string]TokenRequest{
		"cluster:admin/xpack/security/token/create":  {},
		"cluster:admin/xpack/security/token/refresh": refreshGrant("x"),
	} {
		_, err := n.CreateOAuthToken(t.Context(), stranger, r)
		refused, ok := errors.AsType[*PermissionError](err)
		if !ok || refused.Action != action {
			t.Errorf("%s: %v", action, err)
		}
	}
}

func TestTheNumberOfTokensPerOwnerIsLimited(t *testing.T) {
	n := tokenNode(t)
	client := n.native(asker)
	n.tokenService.Limit = 3
	last := n.grant(client, passwordGrant(owner))
	n.grant(client, passwordGrant(owner))
	n.grant(client, passwordGrant(owner))
	want := &GrantError{"invalid_request", "user [owner] of realm [default_native] already has 3 tokens, the limit; " +
		"reuse them, or retry once some have expired: a token that can be refreshed counts for 24h0m0s"}
	n.Log.ExpectTrips(3, 0)
	expectNoGrant(n, client, passwordGrant(owner), want)
	expectNoGrant(n, client, refreshGrant(last.RefreshToken), want)
	n.Log.ExpectTrips(0, 3)              // one to learn of the refresh token, and one for each refusal
	n.grant(client, clientCredentials()) // of another owner

	n.tokenService.Limit = 4
	next := n.grant(client, refreshGrant(last.RefreshToken))
	if again := n.grant(client, refreshGrant(last.RefreshToken)); again.AccessToken != next.AccessToken {
		t.Error("a pair that is there needs no room")
	}
}

func TestALaggingNodeDoesNotCountPurgedTokens(t *testing.T) {
	nodes := tokenNodes(t, 2)
	here, there := nodes[0], nodes[1]
	there.tokenService.Limit = 1
	i := here.grant(here.native(asker), clientCredentials())
	client := there.native(asker)
	here.world.Later(accessLife)
	here.purge(i.AccessToken)
	there.grant(client, clientCredentials())
}

// Changing a password and then invalidating the tokens ends all access.
func TestATokenIsNotIssuedIfThePasswordChangesMeanwhile(t *testing.T) {
	n := tokenNode(t)
	client := n.native(asker)
	n.meanwhile(&fsm.SetPassword{Name: owner, Password: "another"})
	expectNoGrant(n, client, passwordGrant(owner), &AuthenticationError{Kind: BadUser, Principal: owner, Action: account.ActionCreateToken})
	n.meanwhile(&fsm.DeleteUser{Name: asker})
	expectNoGrant(n, client, clientCredentials(), &AuthenticationError{Kind: BadUser, Principal: asker, Action: account.ActionCreateToken})
}

// meanwhile has another node's command carried before this one's next.
func (n *node) meanwhile(c fsm.Command) {
	n.world.T.Helper()
	n.world.BeforeCommit = func([]byte) {
		n.world.BeforeCommit = nil
		n.propose(c)
	}
}

func TestARepeatedGrantIssuesOneToken(t *testing.T) {
	for name, before := range map[string]func([]byte) [][]byte{"not yet carried": servicetest.NotYetCommitted, "carried already": servicetest.AlreadyCommitted} {
		t.Run(name, func(t *testing.T) {
			n := tokenNode(t)
			client := n.native(asker)
			n.world.ForgetNext(before)
			first := n.grant(client, passwordGrant(owner))
			n.expectAccepted(accessOf(first))

			n.world.ForgetNext(before)
			second := n.grant(client, refreshGrant(first.RefreshToken))
			n.expectAccepted(accessOf(second))
			n.expectTokens(owner, 2)
		})
	}
}

// expectTokens counts what the node's state has of a native user.
func (n *node) expectTokens(username string, want int) {
	n.world.T.Helper()
	got := 0
	for range n.state.Current().OAuthTokensOf(username, realmNative.Name) {
		got++
	}
	if got != want {
		n.world.T.Errorf("%d tokens of %s, want %d", got, username, want)
	}
}

func TestAFailedGrantReturnsItsError(t *testing.T) {
	n := tokenNode(t)
	client := n.native(asker)
	refresh := n.grant(client, passwordGrant(owner)).RefreshToken
	for _, failure := range []error{ErrNoLeader, ErrOutcomeUnknown} {
		n.Log.Failure = failure
		for _, r := range []TokenRequest{passwordGrant(owner), clientCredentials(), refreshGrant(refresh)} {
			if i, err := n.CreateOAuthToken(t.Context(), client, r); !errors.Is(err, failure) || i.AccessToken != "" {
				t.Errorf("%s: %v, want %v", *r.GrantType, err, failure)
			}
		}
		if _, err := n.InvalidateOAuthTokens(t.Context(), client, Invalidation{Username: owner}); !errors.Is(err, failure) {
			t.Errorf("invalidate: %v, want %v", err, failure)
		}
	}
}

func TestAnIssuedTokenIsNotPrinted(t *testing.T) {
	n := tokenNode(t)
	i := n.grant(n.native(asker), passwordGrant(owner))
	n.Logger.Info("issued", "token", i)
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%d"} {
		if printed := fmt.Sprintf(verb, i); strings.Contains(printed, i.AccessToken) || strings.Contains(printed, i.RefreshToken) {
			t.Errorf("%s prints a token", verb)
		}
	}
}
