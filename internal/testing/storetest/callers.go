package storetest

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/model/token"
)

// Basic returns the Authorization header for a password.
func Basic(name, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(name+":"+password))
}

// Bearer returns the Authorization header for a service token with that secret.
func Bearer(account, name, secret string) string {
	namespace, service, _ := strings.Cut(account, "/")
	b := token.Bearer{Namespace: namespace, Service: service, Name: name, Secret: token.SecretFrom(secret)}
	return "Bearer " + b.Encode()
}

// Presented returns the Authorization header for a service token.
func Presented(b token.Bearer) string { return "Bearer " + b.Encode() }

// BadToken returns the refusal of a service token.
func BadToken(account, name string) *auth.AuthenticationError {
	return &auth.AuthenticationError{Kind: auth.BadServiceToken, Principal: account, TokenName: name}
}

// ExpectAccepted returns the identity for the header.
func (n *Node) ExpectAccepted(authorization string) auth.Identity {
	n.World.T.Helper()
	who, err := n.Authenticate(n.World.T.Context(), authorization, "")
	if err != nil {
		n.World.T.Fatalf("not authenticated: %v", err)
	}
	return who
}

// ExpectRefused checks that the node refuses an Authorization header with that error.
func (n *Node) ExpectRefused(authorization string, want *auth.AuthenticationError) {
	n.World.T.Helper()
	who, err := n.Authenticate(n.World.T.Context(), authorization, "")
	if !reflect.DeepEqual(who, auth.Identity{}) {
		n.World.T.Errorf("authenticated as %s", who.Username)
	}
	ExpectError(n.World.T, err, want)
}

// ExpectUndecided checks that the caller hears neither yes nor no.
func (n *Node) ExpectUndecided(authorization string, want error) {
	n.World.T.Helper()
	who, err := n.Authenticate(n.World.T.Context(), authorization, "")
	if !errors.Is(err, want) || !reflect.DeepEqual(who, auth.Identity{}) {
		n.World.T.Errorf("as [%s], %v; want %v", who.Username, err, want)
	}
}

// superuser and fleetServer have no credential, so they belong to no cluster and stay valid in every test.
func superuser() auth.Identity {
	return new(auth.Directory).WithRoles(nil, auth.Identity{
		Username: auth.ReservedUser, Roles: []string{"superuser"}, Metadata: json.RawMessage(`{"_reserved":true}`), Realm: auth.RealmReserved, Type: auth.TypeRealm,
	})
}

// FleetServer returns the identity of the account Fleet.
func FleetServer(t testing.TB) auth.Identity {
	t.Helper()
	who, ok := new(auth.Directory).Account(nil, Fleet)
	if !ok {
		t.Fatal("no account " + Fleet)
	}
	who.Token = &auth.TokenRef{Name: "token1", Type: auth.TokenTypeIndex}
	return who
}

// WithSource is WithRequest for a request that has only a Source.
func WithSource(ctx context.Context, source string) context.Context {
	return auth.WithRequest(ctx, &auth.Request{Source: source})
}

// Callers of the use cases.
var (
	Elastic = superuser()
	Nobody  = auth.Identity{Username: "joe", Roles: []string{"viewer"}}
)
