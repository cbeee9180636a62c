package ops

import (
	"encoding/base64"
	"errors"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/auth/files"
	"jeton/fsm"
	"jeton/internal/system/machine"
	"jeton/internal/testing/clustertest"
	"jeton/model/token"
	"jeton/protect"
	"jeton/store"
	"jeton/store/tokens"
	"jeton/store/users"
)

// world is a simulated cluster whose nodes have a Service.
type world struct{ *clustertest.World }

// node is a Service with all that is around it. It embeds the Service, so that a test says
// node.RemoveNode.
type node struct {
	*Local
	*clustertest.Node
	world *world
	store *store.Store
	// operator is a superuser in this node's files, so it needs no cluster.
	operator auth.Identity
	// certificates are what the node reports.
	certificates NodeCertificates
}

const password = "correct horse: battery staple"

func newWorld(t testing.TB) *world { return &world{clustertest.New(t)} }

// node adds a node. The first one is the leader.
func (w *world) node() *node {
	w.T.Helper()
	n := &node{Node: w.Node(), world: w}
	hashing, err := token.ParseAlgorithm("pbkdf2_1000")
	n.must(err)
	dir := w.T.TempDir()
	hash, err := hashing.Hash(w.Secret(password))
	n.must(err)
	_, err = files.AddUser(dir, "operator", hash, []string{"superuser"})
	n.must(err)
	fileTokens := files.OpenTokens(machine.Machine{}, filepath.Join(dir, "service_tokens"), n.Logger)
	w.T.Cleanup(fileTokens.Close)
	fileUsers := files.OpenUsers(machine.Machine{}, dir, dir, n.Logger)
	w.T.Cleanup(fileUsers.Close)
	fileRoles := files.OpenRoles(machine.Machine{}, filepath.Join(dir, "roles.yml"), n.Logger)
	w.T.Cleanup(fileRoles.Close)
	core, err := auth.New(auth.Config{
		Auditor:         n.Audited,
		Log:             n.Log,
		Peers:           n.Peers,
		State:           n.State,
		Files:           fileTokens,
		FileUsers:       fileUsers,
		FileRoles:       fileRoles,
		PasswordHashing: hashing,
		AuthTimeout:     time.Second,
		Now:             w.Clock,
	})
	n.must(err)
	n.store = store.New(core, store.Config{})
	n.Local = New(core, Config{
		Guards:       protect.New(core, protect.Config{}),
		Peers:        n.Peers,
		Stats:        func() NodeStats { return NodeStats{Version: "1.2.3", CPUPercent: 7, LeaseMillis: 4900} },
		Certificates: func() NodeCertificates { return n.certificates },
		NewCA:        func(name string) (fsm.CA, error) { return w.newCA(name), nil },
		Now:          w.Clock,
		Logger:       n.Logger,
	})
	maps.Copy(n.Answers, core.Topics())
	maps.Copy(n.Answers, n.Topics())
	n.operator = n.login("operator", password)
	n.Audited.Recorded()
	return n
}

func (n *node) must(err error) {
	n.World.T.Helper()
	if err != nil {
		n.World.T.Fatal(err)
	}
}

func basic(name, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(name+":"+password))
}

// login authenticates a user.
func (n *node) login(name, password string) auth.Identity {
	n.world.T.Helper()
	who, err := n.core.Service.Authenticate(n.world.T.Context(), basic(name, password), "")
	n.must(err)
	return who
}

// oneNode is a bootstrapped cluster of one node.
func oneNode(t testing.TB) *node {
	t.Helper()
	n := newWorld(t).node()
	n.bootstrap()
	return n
}

// bootstrap lets n bootstrap a cluster with a fixed password for the user elastic.
func (n *node) bootstrap() {
	n.world.T.Helper()
	n.bootstrapWith(n.world.Secret(password))
	n.Log.ExpectTrips(2, 0)
	n.Audited.Recorded()
}

func (n *node) bootstrapWith(password token.Secret) {
	n.world.T.Helper()
	_, err := n.BootstrapCluster(n.world.T.Context(), Bootstrap{
		UUID:     "the-uuid",
		Name:     "the-cluster",
		CA:       fsm.CA{Certificate: "the certificate", Key: clustertest.CAKey},
		Password: password,
		Node:     n.Member.Node,
	})
	n.must(err)
}

// propose proposes a command without an operation.
func (n *node) propose(c fsm.Command) {
	n.world.T.Helper()
	code, _, err := n.core.AsNode().Propose(n.world.T.Context(), c)
	if err != nil || code != fsm.OK && code != fsm.Replaced {
		n.world.T.Fatalf("%T: outcome %q, %v", c, code, err)
	}
}

// createToken creates a token of elastic/fleet-server.
func (n *node) createToken(name string) (value string) {
	n.world.T.Helper()
	created, err := n.store.Tokens.CreateServiceToken(n.world.T.Context(), n.operator, "elastic", "fleet-server", name, tokens.TokenOptions{})
	n.must(err)
	n.world.Secret(created.Value)
	return created.Value
}

// user puts a native user and authenticates it.
func (n *node) user(name string, roles ...string) auth.Identity {
	n.world.T.Helper()
	secret := n.world.Secret("the password of " + name)
	_, err := n.store.Users.PutUser(n.world.T.Context(), n.operator, users.UserChange{
		Username: name, Password: users.NewPassword{Clear: &secret}, Roles: roles, Enabled: true,
	})
	n.must(err)
	return n.login(name, secret.Reveal())
}

// expectNodeError checks the kind of a refusal and part of its text.
func expectNodeError(t testing.TB, err error, kind NodeErrorKind, about string) {
	t.Helper()
	e, ok := errors.AsType[*NodeError](err)
	if !ok || e.Kind != kind || !strings.Contains(e.Reason, about) {
		t.Errorf("error %v (%T), want one of kind %d about %q", err, err, kind, about)
	}
}
