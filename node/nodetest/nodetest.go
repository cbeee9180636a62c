// Package nodetest starts clusters of real nodes in the process of a test:
//
//	c := nodetest.Start(t, 3)
//	a := c.Nodes[0].Do("GET", "/_security/_authenticate", "")
//
// The nodes have data directories, TLS and free ports of 127.0.0.1. When the test ends, they
// must all have the same state.
package nodetest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/cluster"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/settings"
)

// Patience is how long a test waits for something that must happen. It is long, so that slow
// machines do not fail.
const Patience = testkit.Patience

// Password is the password of the user elastic in every cluster of this package.
const Password = "correct-horse-battery"

// Cluster is a cluster under test.
type Cluster struct {
	// Nodes in the order in which they were added; a stopped one stays.
	Nodes    []*Node
	Password string

	t        testing.TB
	dir      string
	opts     Options
	declared []string // settings by which the nodes form the cluster; nil without Declare
	http     *http.Client
	log      io.Writer
}

// Options change how nodes are started; the zero value is the default.
type Options struct {
	// Tune may change a node's options before each of its starts.
	Tune func(name string, o *node.Options)
	// Settings are further settings, name=value.
	Settings []string
	// Gates puts proxies before the cluster ports, so that nodes can be isolated.
	Gates bool
}

// cheapPasswords keeps tests fast: with the race detector, a hash with the default cost takes
// almost a second, and each node makes several.
const cheapPasswords = "xpack.security.authc.password_hashing.algorithm=bcrypt4"

// Defaults are settings of every cluster, name=value. Only TestMain may add to them.
var Defaults = []string{cheapPasswords}

// settings are the test's settings, and the Defaults that it does not override.
func (o Options) settings() []string {
	return append(slices.DeleteFunc(slices.Clone(Defaults), o.overrides), o.Settings...)
}

// overrides reports whether the test has its own value for a setting, name=value.
func (o Options) overrides(setting string) bool {
	name, _, _ := strings.Cut(setting, "=")
	return slices.ContainsFunc(o.Settings, func(s string) bool { return strings.HasPrefix(s, name) })
}

// Node is one node under test.
type Node struct {
	*node.Node // nil while it is stopped
	Name       string
	Dir        string // holds "data" and "config"

	c     *Cluster
	mu    sync.Mutex
	ports []string // settings of the ports that it had last
	fixed bool     // use these ports again
	gate  *gate    // nil without Options.Gates
}

// Start starts n nodes and waits until all of them vote and are ready.
func Start(t testing.TB, n int) *Cluster {
	t.Helper()
	return StartWith(t, n, Options{})
}

// StartWith is Start with options.
func StartWith(t testing.TB, n int, o Options) *Cluster {
	t.Helper()
	c := newCluster(t, o)
	for range n {
		c.Add()
	}
	c.WaitReady()
	return c
}

func newCluster(t testing.TB, o Options) *Cluster {
	// Create the directory before registering finish: cleanups run in reverse order, and the
	// nodes must stop before their directory is removed.
	c := &Cluster{Password: Password, t: t, dir: t.TempDir(), opts: o, log: testkit.Output(t, "the nodes")}
	c.Trust(nil)
	t.Cleanup(c.finish)
	return c
}

// Add starts another node: the first creates the cluster, the others join by a token.
func (c *Cluster) Add() *Node {
	c.t.Helper()
	token := ""
	if len(c.Nodes) > 0 {
		token = c.JoinToken()
	}
	n := c.Prepare(fmt.Sprintf("node%d", len(c.Nodes)))
	if err := n.TryStart(token); err != nil {
		c.t.Fatalf("start %s: %v", n.Name, err)
	}
	return n
}

// Prepare adds a node without starting it.
func (c *Cluster) Prepare(name string) *Node {
	i := len(c.Nodes)
	n := &Node{Name: name, Dir: filepath.Join(c.dir, strconv.Itoa(i), name), c: c}
	if c.opts.Gates {
		var err error
		if n.gate, err = openGate(testkit.Machine(c.t), fmt.Sprintf("127.0.0.%d", i+2)); err != nil {
			c.t.Fatalf("a gate for %s: %v", name, err)
		}
	}
	c.Nodes = append(c.Nodes, n)
	return n
}

// JoinToken makes a join token at any running node.
func (c *Cluster) JoinToken() string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Patience)
	defer cancel()
	token, err := c.Running()[0].CreateJoinToken(ctx)
	if err != nil {
		c.t.Fatalf("make a join token: %v", err)
	}
	return token
}

// Running are the nodes that are not stopped.
func (c *Cluster) Running() []*Node {
	var running []*Node
	for _, n := range c.Nodes {
		if n.Node != nil {
			running = append(running, n)
		}
	}
	return running
}

// TryStart starts the node from its directory.
func (n *Node) TryStart(joinToken string) error { return n.TryStartFor(Patience, joinToken) }

// TryStartFor is TryStart with a timeout.
func (n *Node) TryStartFor(patience time.Duration, joinToken string) error {
	o, err := n.options(joinToken)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	started, err := node.Start(ctx, o)
	if err == nil {
		n.Node, n.ports = started, portsOf(started)
	}
	return err
}

// declared are the settings by which the node forms its cluster. The settings in instead replace
// them.
func (n *Node) declared(instead []string) []string {
	kept := slices.DeleteFunc(slices.Clone(n.c.declared), func(d string) bool {
		name, _, _ := strings.Cut(d, "=")
		return slices.ContainsFunc(instead, func(s string) bool { return strings.HasPrefix(s, name+"=") || strings.HasPrefix(s, name+"_file=") })
	})
	return append(kept, slices.DeleteFunc(slices.Clone(instead), func(s string) bool { return strings.HasSuffix(s, "=") })...)
}

// portsOf are the settings that would give the node the same ports again.
func portsOf(n *node.Node) []string {
	_, transport, _ := net.SplitHostPort(n.TransportAddress())
	_, http, _ := net.SplitHostPort(strings.SplitN(n.URL(), "//", 2)[1])
	return []string{"transport.port=" + transport, "http.port=" + http}
}

func (n *Node) options(joinToken string, more ...string) (node.Options, error) {
	config := filepath.Join(n.Dir, "config")
	if err := os.MkdirAll(config, 0o700); err != nil {
		return node.Options{}, err
	}
	ports := []string{"http.port=0", "transport.port=0"}
	switch {
	case n.gate != nil:
		host, port, _ := net.SplitHostPort(n.gate.target)
		ports = []string{"http.port=0", "transport.host=" + host, "transport.port=" + port, "transport.publish_host=127.0.0.1"}
	case n.fixed:
		ports = n.ports
	case !testkit.IsVirtual(n.c.t): // other tests share the real network, and KeepAddress may follow
		ports = n.c.freePorts()
	}
	overrides := slices.Concat([]string{"node.name=" + n.Name, "path.data=" + filepath.Join(n.Dir, "data")}, ports, n.c.opts.settings(), n.declared(more))
	s, _, err := settings.Load(config, overrides, nil)
	if err != nil {
		return node.Options{}, err
	}
	o := node.Options{
		Settings:  s,
		ConfigDir: config,
		JoinToken: joinToken,
		Password:  Password,
		Version:   "test",
		Machine:   testkit.Machine(n.c.t),
		Timing:    cluster.Timing{Stabilization: 100 * time.Millisecond},
		Logger:    slog.New(slog.NewTextHandler(n.c.log, &slog.HandlerOptions{Level: slog.LevelInfo})).With("node", n.Name),
	}
	if n.c.opts.Tune != nil {
		n.c.opts.Tune(n.Name, &o)
	}
	return o, nil
}

// Restart starts a stopped node again.
func (n *Node) Restart() {
	n.c.t.Helper()
	if n.fixed {
		// On a busy machine, the client may not have noticed yet that the stopped node closed its connections.
		n.c.http.CloseIdleConnections()
	}
	if err := n.TryStart(""); err != nil {
		n.c.t.Fatalf("restart %s: %v", n.Name, err)
	}
}

// RestartAtSameAddress is Restart at the ports that the node had.
func (n *Node) RestartAtSameAddress() {
	n.c.t.Helper()
	n.KeepAddress()
	n.Restart()
}

// KeepAddress makes every later start of the node use the ports that it had.
func (n *Node) KeepAddress() { n.fixed = true }

// Stop stops the node as SIGTERM does.
func (n *Node) Stop() {
	n.c.t.Helper()
	if err := n.stop(); err != nil {
		n.c.t.Errorf("stop %s: %v", n.Name, err)
	}
}

func (n *Node) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), Patience)
	defer cancel()
	return n.stopWithin(ctx)
}

// Drop stops the node at once: it finishes no requests and does not hand over leadership.
func (n *Node) Drop() {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = n.stopWithin(ctx) // that requests were cut off
}

func (n *Node) stopWithin(ctx context.Context) error {
	n.mu.Lock()
	running := n.Node
	n.Node = nil
	n.mu.Unlock()
	if running == nil {
		return nil
	}
	return running.Stop(ctx)
}

// ServiceTokens is the path of the node's service_tokens file.
func (n *Node) ServiceTokens() string { return filepath.Join(n.Dir, "config", "service_tokens") }

// Leader waits for a running node that leads.
func (c *Cluster) Leader() *Node {
	c.t.Helper()
	var leader *Node
	c.Eventually("a leader", func() error {
		for _, n := range c.Running() {
			if n.Leads() {
				leader = n
				return nil
			}
		}
		return fmt.Errorf("no node leads")
	})
	return leader
}

// Follower is a running node that does not lead.
func (c *Cluster) Follower() *Node {
	c.t.Helper()
	leader := c.Leader()
	for _, n := range c.Running() {
		if n != leader {
			return n
		}
	}
	c.t.Fatal("there is no follower")
	return nil
}

// WaitReady waits until all running nodes are ready and all members vote.
func (c *Cluster) WaitReady() {
	c.t.Helper()
	for _, n := range c.Running() {
		c.Eventually(n.Name+" to be ready", func() error {
			ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
			defer cancel()
			if err := n.Ready(ctx); err != nil {
				return err
			}
			if voters, members := n.Voters(); voters < members {
				return fmt.Errorf("%d of %d members vote", voters, members)
			}
			return nil
		})
	}
}

// Eventually waits until the condition's error is nil.
func (c *Cluster) Eventually(what string, condition func() error) {
	c.t.Helper()
	testkit.Eventually(c.t, what, condition)
}

// CACert is the PEM of the cluster's CA.
func (c *Cluster) CACert() []byte {
	c.t.Helper()
	pem, err := c.Running()[0].CACertificate()
	if err != nil {
		c.t.Fatal(err)
	}
	return pem
}

// Trust makes the test's requests trust these CAs, in PEM, and no others.
func (c *Cluster) Trust(cas []byte) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(cas)
	c.http = &http.Client{Timeout: 40 * time.Second, Transport: testkit.TLSTransport(c.t, &tls.Config{RootCAs: roots})}
}

// finish verifies what must hold at the end of every test, and stops all nodes.
func (c *Cluster) finish() {
	c.Heal()
	if len(c.Running()) > 1 {
		c.verifyEqualStates()
	}
	c.http.CloseIdleConnections()
	var stopping sync.WaitGroup
	for _, n := range c.Nodes {
		stopping.Go(func() {
			if err := n.stop(); err != nil {
				c.t.Errorf("stop %s: %v", n.Name, err)
			}
		})
	}
	stopping.Wait()
	for _, n := range c.Nodes {
		if n.gate != nil {
			n.gate.close()
		}
	}
}

// verifyEqualStates compares the members' states at equal index.
func (c *Cluster) verifyEqualStates() {
	c.t.Helper()
	c.Eventually("equal states at equal index", func() error {
		running := c.Running()
		index, digest := running[0].Fingerprint()
		for _, n := range running[1:] {
			switch at, d := n.Fingerprint(); {
			case at != index:
				return fmt.Errorf("%s stands at %d, %s at %d", n.Name, at, running[0].Name, index)
			case d != digest:
				c.t.Errorf("the states have diverged: at index %d %s has %s and %s has %s", at, n.Name, d, running[0].Name, digest)
			}
		}
		return nil
	})
}
