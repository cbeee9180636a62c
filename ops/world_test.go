package ops

import (
	"encoding/base64"
	"errors"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/auth/files"
	"jeton/fsm"
	"jeton/internal/system/machine"
	"jeton/internal/testing/servicetest"
	"jeton/model/token"
	"jeton/security"
)

// world is a simulated cluster whose nodes have a Service.
type world struct{ *servicetest.World }

// node is a Service with all that is around it. It embeds the Service, so that a test says
// node.RemoveNode.
type node struct {
	*Service
	*servicetest.Node
	world *world
	// operator is a superuser in this node's files, so it needs no cluster.
	operator security.Identity
	// certificates are what the node reports.
	certificates NodeCertificates
}

// nobody is a caller without privileges.
var nobody = security.Identity{Username: "joe", Roles: []string{"viewer"}}

const password = "correct horse: battery staple"

func newWorld(t testing.TB) *world { return &world{servicetest.New(t)} }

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
	paths := files.OpenTokens(machine.Machine{}, filepath.Join(dir, "service_tokens"), n.Logger)
	w.T.Cleanup(paths.Close)
	fileUsers := files.OpenUsers(machine.Machine{}, dir, dir, n.Logger)
	w.T.Cleanup(fileUsers.Close)
	fileRoles := files.OpenRoles(machine.Machine{}, filepath.Join(dir, "roles.yml"), n.Logger)
	w.T.Cleanup(fileRoles.Close)
	s, err := security.New(security.ServiceConfig{Config: security.Config{
		Auditor:         n.Audited,
		Log:             n.Log,
		Peers:           n.Peers,
		State:           n.State,
		Files:           paths,
		FileUsers:       fileUsers,
		FileRoles:       fileRoles,
		PasswordHashing: hashing,
		AuthTimeout:     time.Second,
		Now:             w.Clock,
	}})
	n.must(err)
	n.Service = New(Config{
		Security:        s,
		Peers:           n.Peers,
		State:           n.State,
		PasswordHashing: hashing,
		Stats:           func() NodeStats { return NodeStats{Version: "1.2.3", CPUPercent: 7, LeaseMillis: 4900} },
		Certificates:    func() NodeCertificates { return n.certificates },
		NewCA:           func(name string) (fsm.CA, error) { return w.newCA(name), nil },
		Now:             w.Clock,
		Logger:          n.Logger,
	})
	maps.Copy(n.Answers, s.Topics())
	maps.Copy(n.Answers, n.Service.Topics())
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
func (n *node) login(name, password string) security.Identity {
	n.world.T.Helper()
	who, err := n.security.Authenticate(n.world.T.Context(), basic(name, password), "")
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
		CA:       fsm.CA{Certificate: "the certificate", Key: servicetest.CAKey},
		Password: password,
		Node:     n.Member.Node,
	})
	n.must(err)
}

// propose proposes a command without an operation.
func (n *node) propose(c fsm.Command) {
	n.world.T.Helper()
	code, _, err := n.security.AsNode().Propose(n.world.T.Context(), c)
	if err != nil || code != fsm.OK && code != fsm.Replaced {
		n.world.T.Fatalf("%T: outcome %q, %v", c, code, err)
	}
}

// createToken creates a token of elastic/fleet-server.
func (n *node) createToken(name string) (value string) {
	n.world.T.Helper()
	created, err := n.security.CreateServiceToken(n.world.T.Context(), n.operator, "elastic", "fleet-server", name, security.TokenOptions{})
	n.must(err)
	n.world.Secret(created.Value)
	return created.Value
}

// user puts a native user and authenticates it.
func (n *node) user(name string, roles ...string) security.Identity {
	n.world.T.Helper()
	secret := n.world.Secret("the password of " + name)
	_, err := n.security.PutUser(n.world.T.Context(), n.operator, security.UserChange{
		Username: name, Password: security.NewPassword{Clear: &secret}, Roles: roles, Enabled: true,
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
