// Package clustertest simulates a cluster for the tests of auth, store, protect and ops: a log without Raft, members
// that answer, and a witness of the audit log.
package clustertest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/token"
)

// CAKey stands for the key of a CA. It must not be logged.
const CAKey = "the key of the CA"

// World is a cluster's log and the nodes that read it, each at its own pace: a node's
// state moves when that node commits or catches up, so all others lag.
//
// At the end of every test it searches the nodes' logs and the cluster's log for the
// test's secrets, and the nodes' logs for hashes and keys.
type World struct {
	T     testing.TB
	Nodes []*Node
	Now   time.Time
	Level int // the newest level that nodes know which are added from now on; 0: this release's
	// BeforeCommit, if set, runs before an entry is added to the log.
	BeforeCommit func(entry []byte)

	mu      sync.Mutex
	entries [][]byte
	secrets []token.Secret

	logging sync.Mutex // apart from mu, because a node records audit events while it applies entries
	logged  bytes.Buffer
}

// Node is what surrounds the services of a node.
type Node struct {
	World   *World
	Member  peer.Member
	Dead    bool // answers no request
	Garbled bool // answers nonsense
	State   *fsm.Machine
	Log     *Log
	Peers   *Peers
	Audited *Witness
	Logger  *slog.Logger
	// Answers has the node's handlers of requests from other nodes. At first it reports
	// only its level.
	Answers map[string]Handler
}

// New returns a world without nodes.
func New(t testing.TB) *World {
	w := &World{T: t, Now: time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)}
	t.Cleanup(w.expectNothingLeaked)
	return w
}

// Node adds a node. The first one is the leader.
func (w *World) Node() *Node {
	i := len(w.Nodes)
	n := &Node{World: w, Member: peer.Member{Node: peer.Node{
		ID:               fmt.Sprint("id-", i),
		Name:             fmt.Sprint("node-", i),
		TransportAddress: fmt.Sprint("127.0.0.1:", 9300+i),
		HTTPAddress:      fmt.Sprint("127.0.0.1:", 9200+i),
	}, Voter: true, Leader: i == 0}}
	n.State = fsm.NewOfLevel(cmp.Or(w.Level, fsm.Level))
	n.Answers = map[string]Handler{"info": func(context.Context, []byte) ([]byte, error) {
		return fmt.Appendf(nil, `{"level":%d}`, n.State.Level()), nil
	}}
	n.Log = &Log{world: w, state: n.State}
	n.Peers = &Peers{node: n}
	n.Audited = &Witness{world: w}
	n.Logger = slog.New(slog.NewJSONHandler(w, &slog.HandlerOptions{Level: slog.LevelDebug}))
	w.Nodes = append(w.Nodes, n)
	return n
}

// Clock returns the world's time.
func (w *World) Clock() time.Time { return w.Now }

// Later moves the world's time.
func (w *World) Later(d time.Duration) { w.Now = w.Now.Add(d) }

// Secret returns the text as a secret, which must not appear in any log.
func (w *World) Secret(text string) token.Secret {
	s := token.SecretFrom(text)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.secrets = append(w.secrets, s)
	return s
}

// Write takes what the nodes log.
func (w *World) Write(p []byte) (int, error) {
	w.logging.Lock()
	defer w.logging.Unlock()
	return w.logged.Write(p)
}

// Logged returns what the nodes have logged.
func (w *World) Logged() string {
	w.logging.Lock()
	defer w.logging.Unlock()
	return w.logged.String()
}

// Entries is how many entries the cluster's log has.
func (w *World) Entries() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.entries)
}

func (w *World) expectNothingLeaked() {
	logged := w.Logged()
	w.mu.Lock()
	defer w.mu.Unlock()
	committed := string(bytes.Join(w.entries, nil))
	for _, form := range []string{"{SSHA256}", "{PBKDF2", "$2a$", CAKey} {
		if strings.Contains(logged, form) {
			w.T.Errorf("a hash or the key of the CA is in the nodes' logs:\n%s", logged)
		}
	}
	for i, s := range w.secrets {
		if strings.Contains(logged, s.Reveal()) {
			w.T.Errorf("secret %d of the test is in the nodes' logs:\n%s", i, logged)
		}
		if strings.Contains(committed, s.Reveal()) {
			w.T.Errorf("secret %d of the test is in the cluster's log", i)
		}
	}
}
