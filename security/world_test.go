package security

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

	"jeton/auth/files"
	"jeton/fsm"
	"jeton/internal/testing/servicetest"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/protect/lending"
)

const fleet = "elastic/fleet-server"

// world is a simulated cluster whose nodes have a Service.
type world struct{ *servicetest.World }

// node is a Service with all that is around it. It embeds the Service, so that a test says
// node.CreateServiceToken.
type node struct {
	*Service
	*servicetest.Node
	world     *world
	dir       string // of its files
	tokenFile *files.TokenStore
	path      string // of its service_tokens
}

func newWorld(t testing.TB) *world { return &world{servicetest.New(t)} }

// node adds a node whose file has these lines. The first node is the leader.
func (w *world) node(fileLines ...string) *node {
	w.T.Helper()
	dir := w.T.TempDir()
	n := &node{Node: w.Node(), world: w, dir: dir, path: filepath.Join(dir, "service_tokens")}
	n.write(fileLines...)
	paths := files.OpenTokens(testkit.Machine(w.T), n.path, n.Logger)
	w.T.Cleanup(paths.Close)
	fileUsers := files.OpenUsers(testkit.Machine(w.T), dir, dir, n.Logger) // also its data directory
	w.T.Cleanup(fileUsers.Close)
	fileRoles := files.OpenRoles(testkit.Machine(w.T), filepath.Join(dir, "roles.yml"), n.Logger)
	w.T.Cleanup(fileRoles.Close)
	c := Config{
		Log:             n.Log,
		Peers:           n.Peers,
		State:           n.State,
		Files:           paths,
		FileUsers:       fileUsers,
		FileRoles:       fileRoles,
		PasswordHashing: cheapest(w.T),
		Tokens:          TokenService{Enabled: true, Timeout: 20 * time.Minute, LoginLifetime: 8 * time.Hour},
		AuthTimeout:     time.Second,
		Now:             w.Clock,
	}
	lease := lending.Node{
		Clock:  func() time.Duration { return time.Duration(w.Clock().UnixNano()) },
		Lease:  func() (time.Duration, uint64) { return time.Minute, n.State.Current().Epoch() },
		Record: func(bool) error { return nil },
	}
	if _, benchmark := w.T.(*testing.B); !benchmark {
		c.Auditor = n.Audited
	}
	service, err := New(ServiceConfig{Config: c, Lending: lease})
	if err != nil {
		w.T.Fatal(err)
	}
	n.Service, n.tokenFile = service, paths
	maps.Copy(n.Answers, service.Topics())
	return n
}

// oneNode is a founded cluster of one node.
func oneNode(t testing.TB, fileLines ...string) *node {
	t.Helper()
	n := newWorld(t).node(fileLines...)
	n.bootstrap()
	return n
}

// bootstrap lets n bootstrap a cluster with a fixed password.
func (n *node) bootstrap() {
	n.world.T.Helper()
	n.bootstrapWith(n.world.Secret(password))
}

func (n *node) bootstrapWith(password token.Secret) {
	n.world.T.Helper()
	n.bootstrapAtFirstLevel(password)
	n.propose(&fsm.RaiseLevel{Level: fsm.Level, Members: []string{n.Member.ID}})
	n.Log.ExpectTrips(1, 0)
}

// bootstrapAtFirstLevel bootstraps a cluster and does not raise its level.
func (n *node) bootstrapAtFirstLevel(password token.Secret) {
	n.world.T.Helper()
	n.propose(&fsm.BootstrapCluster{
		Cluster: fsm.Cluster{UUID: "the-uuid", Name: "the-cluster"},
		CA:      fsm.CA{Certificate: "the certificate", Key: servicetest.CAKey},
		User:    fsm.User{Name: ReservedUser, Password: fsm.Sensitive(slowHash(n.world.T, password).Text())},
		Member:  fsm.Member(n.Member.Node),
	})
	n.Log.ExpectTrips(1, 0)
}

// password is that of the user elastic in a bootstrapped world.
const password = "correct horse: battery staple"

// propose proposes a command without a use case.
func (n *node) propose(c fsm.Command) {
	n.world.T.Helper()
	code, _, err := n.AsNode().Propose(n.world.T.Context(), c)
	if err != nil || code != fsm.OK && code != fsm.Replaced {
		n.world.T.Fatalf("%T: outcome %q, %v", c, code, err)
	}
}

// create makes an index-backed token of elastic/fleet-server.
func (n *node) create(name string) token.Bearer {
	n.world.T.Helper()
	created, err := n.CreateServiceToken(n.world.T.Context(), elastic, "elastic", "fleet-server", name, TokenOptions{})
	if err != nil {
		n.world.T.Fatal(err)
	}
	return n.world.bearer(created)
}

// createTwin is create for a name that the node's file has. Only a different node would propose that.
func (n *node) createTwin(name string) token.Bearer {
	n.world.T.Helper()
	b := token.Bearer{Namespace: "elastic", Service: "fleet-server", Name: name, Secret: n.world.Secret("the replicated secret of " + name)}
	n.propose(&fsm.CreateServiceToken{Token: fsm.ServiceToken{Account: fleet, Name: name, ID: "twin", Hash: fsm.Sensitive(token.HashFast(b.Secret).Text())}})
	return b
}

// bearer takes a created token apart, and has its secret looked for.
func (w *world) bearer(created CreatedToken) token.Bearer {
	w.T.Helper()
	b, ok := token.ParseBearer(created.Value)
	if !ok {
		w.T.Fatal("the value of the created token is no service token")
	}
	w.Secret(b.Secret.Reveal())
	return b
}

// write replaces the node's file.
func (n *node) write(lines ...string) {
	n.world.T.Helper()
	if err := os.WriteFile(n.path, []byte(strings.Join(append(lines, ""), "\n")), 0o600); err != nil {
		n.world.T.Fatal(err)
	}
}

// fileLine is a line of a service_tokens file, for elastic/fleet-server.
func fileLine(w *world, name, secret string) string {
	return fleet + "/" + name + ":" + hashed(w, secret).Text()
}

// hashed is a slow hash of the cheapest kind.
func hashed(w *world, secret string) token.Hash {
	w.T.Helper()
	return slowHash(w.T, w.Secret(secret))
}

func slowHash(t testing.TB, secret token.Secret) token.Hash {
	t.Helper()
	h, err := cheapest(t).Hash(secret)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func cheapest(t testing.TB) token.Algorithm { return algorithm(t, "pbkdf2_1000") }

func algorithm(t testing.TB, name string) token.Algorithm {
	t.Helper()
	a, err := token.ParseAlgorithm(name)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// fileUser adds a user to the node's files and waits until they are loaded.
func (n *node) fileUser(name, password string, roles ...string) {
	n.world.T.Helper()
	if _, err := files.AddUser(n.dir, name, hashed(n.world, password), roles); err != nil {
		n.world.T.Fatal(err)
	}
	n.eventually(func() bool {
		u, ok := n.directory.FileUsers().Lookup(name)
		return ok && len(u.Roles) == len(roles)
	})
}

// writeRoles writes the node's roles.yml and waits until the named role is loaded.
func (n *node) writeRoles(name, yaml string) {
	n.world.T.Helper()
	if err := os.WriteFile(filepath.Join(n.dir, "roles.yml"), []byte(yaml), 0o600); err != nil {
		n.world.T.Fatal(err)
	}
	n.eventually(func() bool {
		_, ok := n.directory.FileRoles().Lookup(name)
		return ok
	})
}

// Callers of the use cases.
var (
	elastic = superuser()
	nobody  = Identity{Username: "joe", Roles: []string{"viewer"}}
)

// superuser and fleetServer have no credential, so they belong to no cluster and stay valid in every test.
func superuser() Identity {
	return new(directory).withRoles(nil, Identity{
		Username: ReservedUser, Roles: []string{"superuser"}, Metadata: json.RawMessage(`{"_reserved":true}`), Realm: realmReserved, Type: TypeRealm,
	})
}

func fleetServer(t testing.TB) Identity {
	t.Helper()
	who, ok := new(directory).Account(nil, fleet)
	if !ok {
		t.Fatal("no account " + fleet)
	}
	who.Token = &TokenRef{"token1", TokenTypeIndex}
	return who
}

// expectError checks that err is, as a value, the error that was expected.
func expectError[E error](t testing.TB, err error, want E) {
	t.Helper()
	got, ok := errors.AsType[E](err)
	if !ok {
		t.Errorf("error %v (%T), want %v (%T)", err, err, want, want)
		return
	}
	if !reflect.DeepEqual(asTold(got), want) {
		t.Errorf("error %#v, want %#v", got, want)
	}
}

// asTold returns an error without the cause that its caller does not learn.
func asTold(err error) error {
	var refused *AuthenticationError
	if reflect.TypeOf(err) != reflect.TypeOf(refused) || !errors.As(err, &refused) {
		return err
	}
	told := *refused
	return told.Because(cause{})
}

// WithSource is WithRequest for a request that has only a Source.
func withSource(ctx context.Context, source string) context.Context {
	return WithRequest(ctx, &Request{Source: source})
}

// recordOf returns the record of an access token, and of the refresh token that comes with it.
func (n *node) recordOf(pair token.Pair, owner fsm.Owner, client fsm.Client) fsm.OAuthToken {
	now := n.world.Now
	return fsm.OAuthToken{
		ID: pair.ID, Access: fsm.Sensitive(token.HashOAuth(pair.Access)), Refresh: fsm.Sensitive(token.HashOAuth(pair.Refresh)), Owner: owner, Client: client,
		Created: now.UnixMilli(), Expires: now.Add(n.tokenService.Timeout).UnixMilli(), Until: now.Add(24 * time.Hour).UnixMilli(),
	}
}

// storeAccessToken stores an access token of an owner who could not request that token.
func (n *node) storeAccessToken(who Identity) IssuedToken {
	n.world.T.Helper()
	owner, err := ownerOf(who)
	if err != nil {
		n.world.T.Fatal(err)
	}
	pair := token.NewPair(n.world.Now)
	record := n.recordOf(pair, owner, fsm.Client{Username: who.Username, Realm: who.Realm.Name})
	record.Audiences = who.Audiences
	n.propose(&fsm.CreateOAuthToken{Token: record})
	return IssuedToken{AccessToken: n.world.Secret(pair.Access.Reveal()).Reveal()}
}
