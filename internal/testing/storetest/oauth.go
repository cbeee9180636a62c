package storetest

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/token"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

const (
	AccessLife = 20 * time.Minute
	// The native users of every story: the one asks for tokens, the other owns
	// them.
	Asker, Owner = "asker", "owner"
)

// TokenNodes are the nodes of a cluster that has the two users. All nodes but the
// first lag behind.
func TokenNodes(t testing.TB, count int) []*Node {
	t.Helper()
	w := NewWorld(t)
	var nodes []*Node
	for range count {
		nodes = append(nodes, w.AddNode())
	}
	n := nodes[0]
	n.Bootstrap()
	n.Role("tokens", "manage_token")
	n.User(Asker, "tokens")
	n.User(Owner, "viewers")
	n.Log.ExpectTrips(3, 0)
	return nodes
}

// TokenNode is TokenNodes for one node.
func TokenNode(t testing.TB) *Node {
	t.Helper()
	return TokenNodes(t, 1)[0]
}

// Native returns the identity of a native user.
func (n *Node) Native(name string) auth.Identity {
	n.World.T.Helper()
	n.CatchUpNow()
	return n.ExpectAccepted(Basic(name, "secret of "+name))
}

func PasswordGrant(name string) oauth.TokenRequest {
	return oauth.TokenRequest{GrantType: new("password"), Username: new(name), Password: new(token.SecretFrom("secret of " + name))}
}

func RefreshGrant(refresh string) oauth.TokenRequest {
	return oauth.TokenRequest{GrantType: new("refresh_token"), RefreshToken: new(token.SecretFrom(refresh))}
}

func ClientCredentials() oauth.TokenRequest {
	return oauth.TokenRequest{GrantType: new("client_credentials")}
}

// Grant asks for a token that is given, and has its texts looked for at the end.
func (n *Node) Grant(who auth.Identity, r oauth.TokenRequest) oauth.IssuedToken {
	n.World.T.Helper()
	i, err := n.CreateOAuthToken(n.World.T.Context(), who, r)
	if err != nil {
		n.World.T.Fatalf("no token: %v", err)
	}
	n.World.Keep(i)
	return i
}

// Keep has the secrets of an issued token looked for in the logs.
func (w *World) Keep(i oauth.IssuedToken) {
	w.Secret(i.AccessToken)
	if i.RefreshToken != "" {
		w.Secret(i.RefreshToken)
	}
}

// AccessOf returns the Authorization header for an access token.
func AccessOf(i oauth.IssuedToken) string { return "Bearer " + i.AccessToken }

var (
	Expired       = &auth.AuthenticationError{Kind: auth.TokenExpired}
	OwnerDisabled = &auth.AuthenticationError{Kind: auth.TokenExpired, Reason: "the service account or user of the token is disabled"}
	ParentInvalid = &auth.AuthenticationError{Kind: auth.TokenExpired, Reason: "the token or password with which the token was created is no longer valid"}
)

// RefusalAfter returns the refusal of an access token whose parent has ended as described.
func RefusalAfter(change string) *auth.AuthenticationError {
	switch {
	case strings.Contains(change, "disabled"):
		return OwnerDisabled
	case strings.Contains(change, "expires"): // an access token is issued to expire with its parent
		return Expired
	}
	return ParentInvalid
}

// WithAnotherSecret changes a token's text where its secret is.
func WithAnotherSecret(t testing.TB, text string) string {
	t.Helper()
	raw, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	raw[len(raw)-1] ^= 1
	return base64.StdEncoding.EncodeToString(raw)
}

// KibanaToken expires after 15 minutes.
func KibanaToken(n *Node, id string) fsm.ServiceToken {
	return fsm.ServiceToken{
		Account: "elastic/kibana",
		Name:    "token1",
		ID:      id,
		Hash:    fsm.Sensitive(token.HashFast(n.World.Secret("the first secret")).Text()),
		Expires: n.World.Now.Add(15 * time.Minute).UnixMilli(),
	}
}

// RunningAs returns the identity of a user that runs as another one.
func (n *Node) RunningAs(name string) auth.Identity {
	n.World.T.Helper()
	n.Propose(&fsm.PutRole{Role: fsm.Role{Name: "runners", Descriptor: []byte(`{"run_as":["` + name + `"]}`)}})
	n.User("runner", "runners")
	who, err := n.Authenticate(n.World.T.Context(), Basic("runner", "secret of runner"), name)
	if err != nil || who.Username != name {
		n.World.T.Fatalf("runs as [%s], %v", who.Username, err)
	}
	return who
}

// AccessFor returns an access token that a service account creates with its token.
func (n *Node) AccessFor(b token.Bearer) oauth.IssuedToken {
	n.World.T.Helper()
	i, err := n.CreateAccessTokenFor(n.World.T.Context(), n.ExpectAccepted(Presented(b)), oauth.AccessRequest{})
	if err != nil {
		n.World.T.Fatal(err)
	}
	n.World.Keep(i)
	return i
}

// Introspect introspects a token as a caller without privileges.
func (n *Node) Introspect(text string) (auth.Identity, bool) {
	n.World.T.Helper()
	who, active, err := n.IntrospectToken(n.World.T.Context(), Nobody, token.SecretFrom(text))
	if err != nil {
		n.World.T.Fatal(err)
	}
	return who, active
}

const Orders, Billing = "https://orders.example", "https://billing.example"

// NarrowNode has the account apps/worker with the roles admin, read and write.
func NarrowNode(t testing.TB) *Node {
	n := TokenNode(t)
	n.Role("admin", "manage_security")
	n.Role("read", "monitor")
	n.Role("write", "manage")
	n.PutWorker(true, "admin", "read", "write")
	return n
}

// WorkerWithRoles returns the caller with a new token that is narrowed to the roles.
func (n *Node) WorkerWithRoles(roles []string) auth.Identity {
	n.World.T.Helper()
	return n.ExpectAccepted(Presented(n.CreateOwn("", tokens.TokenOptions{Roles: roles})))
}

// LimitedAccess creates an access token at the standard endpoint.
func (n *Node) LimitedAccess(who auth.Identity, r oauth.AccessRequest) oauth.IssuedToken {
	n.World.T.Helper()
	i, err := n.CreateAccessTokenFor(n.World.T.Context(), who, r)
	if err != nil {
		n.World.T.Fatal(err)
	}
	n.World.Keep(i)
	return i
}

// RecordOf returns the record of an access token, and of the refresh token that comes with it.
func (n *Node) RecordOf(pair token.Pair, owner fsm.Owner, client fsm.Client) fsm.OAuthToken {
	now := n.World.Now
	return fsm.OAuthToken{
		ID: pair.ID, Access: fsm.Sensitive(token.HashOAuth(pair.Access)), Refresh: fsm.Sensitive(token.HashOAuth(pair.Refresh)), Owner: owner, Client: client,
		Created: now.UnixMilli(), Expires: now.Add(n.TokenService.Timeout).UnixMilli(), Until: now.Add(24 * time.Hour).UnixMilli(),
	}
}

// StoreAccessToken stores an access token of an owner who could not request that token.
func (n *Node) StoreAccessToken(who auth.Identity) oauth.IssuedToken {
	n.World.T.Helper()
	owner, err := auth.OwnerOf(who)
	if err != nil {
		n.World.T.Fatal(err)
	}
	pair := token.NewPair(n.World.Now)
	record := n.RecordOf(pair, owner, fsm.Client{Username: who.Username, Realm: who.Realm.Name})
	record.Audiences = who.Audiences
	n.Propose(&fsm.CreateOAuthToken{Token: record})
	return oauth.IssuedToken{AccessToken: n.World.Secret(pair.Access.Reveal()).Reveal()}
}
