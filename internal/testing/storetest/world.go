package storetest

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/auth/files"
	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/store"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

const Fleet = "elastic/fleet-server"

// World is a simulated cluster whose nodes have a store.
type World struct{ *clustertest.World }

// Node is a store with all that is around it.
type Node struct {
	features
	*clustertest.Node
	World     *World
	Dir       string // of its files
	TokenFile *files.TokenStore
	path      string // of its service_tokens
}

func NewWorld(t testing.TB) *World { return &World{clustertest.New(t)} }

// AddNode adds a node whose file has these lines. The first node is the leader.
func (w *World) AddNode(fileLines ...string) *Node {
	w.T.Helper()
	dir := w.T.TempDir()
	n := &Node{Node: w.Node(), World: w, Dir: dir, path: filepath.Join(dir, "service_tokens")}
	n.WriteTokenFile(fileLines...)
	fileTokens := files.OpenTokens(testkit.Machine(w.T), n.path, n.Logger)
	w.T.Cleanup(fileTokens.Close)
	fileUsers := files.OpenUsers(testkit.Machine(w.T), dir, dir, n.Logger) // also its data directory
	w.T.Cleanup(fileUsers.Close)
	fileRoles := files.OpenRoles(testkit.Machine(w.T), filepath.Join(dir, "roles.yml"), n.Logger)
	w.T.Cleanup(fileRoles.Close)
	c := auth.Config{
		Log:             n.Log,
		Peers:           n.Peers,
		State:           n.State,
		Files:           fileTokens,
		FileUsers:       fileUsers,
		FileRoles:       fileRoles,
		PasswordHashing: Cheapest(w.T),
		Tokens:          auth.TokenService{Enabled: true, Timeout: 20 * time.Minute, LoginLifetime: 8 * time.Hour},
		AuthTimeout:     time.Second,
		Now:             w.Clock,
	}
	if _, benchmark := w.T.(*testing.B); !benchmark {
		c.Auditor = n.Audited
	}
	core, err := auth.New(c)
	if err != nil {
		w.T.Fatal(err)
	}
	n.Core, n.TokenFile = core, fileTokens
	n.Reopen(store.Config{})
	maps.Copy(n.Answers, core.Topics())
	return n
}

// OneNode is a founded cluster of one node.
func OneNode(t testing.TB, fileLines ...string) *Node {
	t.Helper()
	n := NewWorld(t).AddNode(fileLines...)
	n.Bootstrap()
	return n
}

// Bootstrap lets n bootstrap a cluster with a fixed password.
func (n *Node) Bootstrap() {
	n.World.T.Helper()
	n.BootstrapWith(n.World.Secret(Password))
}

func (n *Node) BootstrapWith(password token.Secret) {
	n.World.T.Helper()
	n.BootstrapAtFirstLevel(password)
	n.Propose(&fsm.RaiseLevel{Level: fsm.Level, Members: []string{n.Member.ID}})
	n.Log.ExpectTrips(1, 0)
}

// BootstrapAtFirstLevel bootstraps a cluster and does not raise its level.
func (n *Node) BootstrapAtFirstLevel(password token.Secret) {
	n.World.T.Helper()
	n.Propose(&fsm.BootstrapCluster{
		Cluster: fsm.Cluster{UUID: "the-uuid", Name: "the-cluster"},
		CA:      fsm.CA{Certificate: "the certificate", Key: clustertest.CAKey},
		User:    fsm.User{Name: auth.ReservedUser, Password: fsm.Sensitive(slowHash(n.World.T, password).Text())},
		Member:  fsm.Member(n.Member.Node),
	})
	n.Log.ExpectTrips(1, 0)
}

// Password is that of the user elastic in a bootstrapped world.
const Password = "correct horse: battery staple"

// Propose proposes a command without a use case.
func (n *Node) Propose(c fsm.Command) {
	n.World.T.Helper()
	code, _, err := n.AsNode().Propose(n.World.T.Context(), c)
	if err != nil || code != fsm.OK && code != fsm.Replaced {
		n.World.T.Fatalf("%T: outcome %q, %v", c, code, err)
	}
}

// CreateToken makes an index-backed token of elastic/fleet-server.
func (n *Node) CreateToken(name string) token.Bearer {
	n.World.T.Helper()
	created, err := n.CreateServiceToken(n.World.T.Context(), Elastic, "elastic", "fleet-server", name, tokens.TokenOptions{})
	if err != nil {
		n.World.T.Fatal(err)
	}
	return n.World.BearerOf(created)
}

// CreateTwin is create for a name that the node's file has. Only a different node would propose that.
func (n *Node) CreateTwin(name string) token.Bearer {
	n.World.T.Helper()
	b := token.Bearer{Namespace: "elastic", Service: "fleet-server", Name: name, Secret: n.World.Secret("the replicated secret of " + name)}
	n.Propose(&fsm.CreateServiceToken{Token: fsm.ServiceToken{Account: Fleet, Name: name, ID: "twin", Hash: fsm.Sensitive(token.HashFast(b.Secret).Text())}})
	return b
}

// BearerOf takes a created token apart, and has its secret looked for.
func (w *World) BearerOf(created tokens.CreatedToken) token.Bearer {
	w.T.Helper()
	b, ok := token.ParseBearer(created.Value)
	if !ok {
		w.T.Fatal("the value of the created token is no service token")
	}
	w.Secret(b.Secret.Reveal())
	return b
}

// WriteTokenFile replaces the node's file.
func (n *Node) WriteTokenFile(lines ...string) {
	n.World.T.Helper()
	if err := os.WriteFile(n.path, []byte(strings.Join(append(lines, ""), "\n")), 0o600); err != nil {
		n.World.T.Fatal(err)
	}
}

// FileLine is a line of a service_tokens file, for elastic/fleet-server.
func FileLine(w *World, name, secret string) string {
	return Fleet + "/" + name + ":" + Hashed(w, secret).Text()
}

// Hashed is a slow hash of the cheapest kind.
func Hashed(w *World, secret string) token.Hash {
	w.T.Helper()
	return slowHash(w.T, w.Secret(secret))
}

func slowHash(t testing.TB, secret token.Secret) token.Hash {
	t.Helper()
	h, err := Cheapest(t).Hash(secret)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func Cheapest(t testing.TB) token.Algorithm { return Algorithm(t, "pbkdf2_1000") }

func Algorithm(t testing.TB, name string) token.Algorithm {
	t.Helper()
	a, err := token.ParseAlgorithm(name)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// FileUser adds a user to the node's files and waits until they are loaded.
func (n *Node) FileUser(name, password string, roles ...string) {
	n.World.T.Helper()
	if _, err := files.AddUser(n.Dir, name, Hashed(n.World, password), roles); err != nil {
		n.World.T.Fatal(err)
	}
	n.Eventually(func() bool {
		u, ok := n.Directory.FileUsers().Lookup(name)
		return ok && len(u.Roles) == len(roles)
	})
}

// WriteRoles writes the node's roles.yml and waits until the named role is loaded.
func (n *Node) WriteRoles(name, yaml string) {
	n.World.T.Helper()
	if err := os.WriteFile(filepath.Join(n.Dir, "roles.yml"), []byte(yaml), 0o600); err != nil {
		n.World.T.Fatal(err)
	}
	n.Eventually(func() bool {
		_, ok := n.Directory.FileRoles().Lookup(name)
		return ok
	})
}

// Callers of the use cases.
var (
	Elastic = superuser()
	Nobody  = auth.Identity{Username: "joe", Roles: []string{"viewer"}}
)

// superuser and fleetServer have no credential, so they belong to no cluster and stay valid in every test.
func superuser() auth.Identity {
	return new(auth.Directory).WithRoles(nil, auth.Identity{
		Username: auth.ReservedUser, Roles: []string{"superuser"}, Metadata: json.RawMessage(`{"_reserved":true}`), Realm: auth.RealmReserved, Type: auth.TypeRealm,
	})
}

func FleetServer(t testing.TB) auth.Identity {
	t.Helper()
	who, ok := new(auth.Directory).Account(nil, Fleet)
	if !ok {
		t.Fatal("no account " + Fleet)
	}
	who.Token = &auth.TokenRef{Name: "token1", Type: auth.TokenTypeIndex}
	return who
}

// ExpectError checks that err is, as a value, the error that was expected.
func ExpectError[E error](t testing.TB, err error, want E) {
	t.Helper()
	got, ok := errors.AsType[E](err)
	if !ok {
		t.Errorf("error %v (%T), want %v (%T)", err, err, want, want)
		return
	}
	if !reflect.DeepEqual(AsTold(got), want) {
		t.Errorf("error %#v, want %#v", got, want)
	}
}

// AsTold returns an error without the cause that its caller does not learn.
func AsTold(err error) error {
	var refused *auth.AuthenticationError
	if reflect.TypeOf(err) != reflect.TypeOf(refused) || !errors.As(err, &refused) {
		return err
	}
	told := *refused
	return told.Because(auth.Cause{})
}

// WithSource is WithRequest for a request that has only a Source.
func WithSource(ctx context.Context, source string) context.Context {
	return auth.WithRequest(ctx, &auth.Request{Source: source})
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
