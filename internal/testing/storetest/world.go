package storetest

import (
	"maps"
	"os"
	"path/filepath"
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

// NewWorld returns a world without nodes.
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

// ThreeNodes is a founded cluster with the role watcher.
func ThreeNodes(t *testing.T) (here, there, elsewhere *Node) {
	t.Helper()
	w := NewWorld(t)
	here, there, elsewhere = w.AddNode(), w.AddNode(), w.AddNode()
	here.Bootstrap()
	here.Role("watcher", "monitor")
	return here, there, elsewhere
}

// TwoNodes is two founded nodes. Both files have "both"; "here" and "there" are
// in one each.
func TwoNodes(t *testing.T) (here, there *Node) {
	t.Helper()
	w := NewWorld(t)
	here = w.AddNode(FileLine(w, "here", "the secret of here"), FileLine(w, "both", "the secret of both"))
	there = w.AddNode(FileLine(w, "there", "the secret of there"), FileLine(w, "both", "the secret of both"))
	here.Bootstrap()
	return here, there
}

// CatchUpNow brings the node's state up to date without being counted.
func (n *Node) CatchUpNow() {
	n.World.T.Helper()
	if err := n.World.CatchUp(n.State); err != nil {
		n.World.T.Fatal(err)
	}
}

// PutCommand makes or changes a user or a service account.
func (n *Node) PutCommand(c fsm.Command) {
	n.World.T.Helper()
	code, _, err := n.AsNode().Propose(n.World.T.Context(), c)
	if err != nil || code != fsm.OK && code != fsm.Replaced {
		n.World.T.Fatalf("%T: outcome %q, %v", c, code, err)
	}
}

// Meanwhile has another node's command carried before this one's next.
func (n *Node) Meanwhile(c fsm.Command) {
	n.World.T.Helper()
	n.World.BeforeCommit = func([]byte) {
		n.World.BeforeCommit = nil
		n.Propose(c)
	}
}

// RecordUses records the pending uses of credentials.
func (n *Node) RecordUses() {
	n.World.T.Helper()
	if err := n.NoteUses(n.World.T.Context()); err != nil {
		n.World.T.Fatal(err)
	}
}

// PurgeStep runs the purge once.
func (n *Node) PurgeStep() (more bool) {
	n.World.T.Helper()
	more, err := n.Purge(n.World.T.Context())
	if err != nil {
		n.World.T.Fatal(err)
	}
	return more
}
