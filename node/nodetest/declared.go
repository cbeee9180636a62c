package nodetest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/node"
)

// JoinSecret is that of every declared cluster, unless a story says otherwise.
const JoinSecret = "a join secret for stories, long enough"

// Declare prepares n nodes, node0 and so on, that form a cluster by their settings: the list has
// their names, and the seed hosts are their addresses. It starts none.
func Declare(t testing.TB, n int, o Options) *Cluster {
	t.Helper()
	c := newCluster(t, o)
	for i := range n {
		c.Prepare(fmt.Sprintf("node%d", i)).reserve()
	}
	c.declare()
	return c
}

// declare makes the settings by which the nodes form.
func (c *Cluster) declare() {
	var names []string
	for _, n := range c.Nodes {
		names = append(names, n.Name)
	}
	c.declared = []string{"cluster.initial_master_nodes=" + strings.Join(names, ","), c.seedHosts(), "cluster.join_secret=" + JoinSecret}
}

func (c *Cluster) seedHosts() string {
	var hosts []string
	for _, n := range c.Nodes {
		hosts = append(hosts, n.address())
	}
	return "discovery.seed_hosts=" + strings.Join(hosts, ",")
}

// MoveAll gives all nodes new addresses, which are only in discovery.seed_hosts. The nodes must be
// stopped.
func (c *Cluster) MoveAll() {
	c.t.Helper()
	for _, n := range c.Nodes {
		n.reserve()
	}
	c.declared = []string{c.seedHosts()}
}

// Move gives a stopped node of a declared cluster new addresses, which are also in discovery.seed_hosts.
func (n *Node) Move() {
	n.c.t.Helper()
	n.reserve()
	n.c.declare()
}

// Declared are the settings by which the nodes form, name=value.
func (c *Cluster) Declared() []string { return c.declared }

// PrepareDeclared adds another node with the same settings, without starting it. It does not
// change the list and the seed hosts.
func (c *Cluster) PrepareDeclared(name string) *Node {
	c.t.Helper()
	n := c.Prepare(name)
	n.reserve()
	return n
}

// reserve finds two ports that the node uses at every start, so that its address is known before it
// starts.
func (n *Node) reserve() {
	n.c.t.Helper()
	n.ports, n.fixed = n.c.freePorts(), true
}

// freePorts returns the settings for two ports that no other test takes while their node is stopped.
func (c *Cluster) freePorts() []string {
	c.t.Helper()
	first := testkit.FreePorts(c.t, 2)
	return []string{fmt.Sprint("transport.port=", first), fmt.Sprint("http.port=", first+1)}
}

func (n *Node) address() string {
	return net.JoinHostPort("127.0.0.1", strings.TrimPrefix(n.ports[0], "transport.port="))
}

// Starting is a node whose start may have to wait for other nodes.
type Starting struct {
	n      *Node
	cancel context.CancelFunc
	done   chan struct{}
	node   *node.Node
	err    error
	waited bool
}

// Begin starts the node without waiting for it. Call Wait or End afterwards. The settings are for
// this start only.
func (n *Node) Begin(settings ...string) *Starting {
	n.c.t.Helper()
	o, err := n.options("", settings...)
	if err != nil {
		n.c.t.Fatalf("start %s: %v", n.Name, err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	s := &Starting{n: n, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(s.done)
		s.node, s.err = node.Start(ctx, o)
	}()
	n.c.t.Cleanup(s.End)
	return s
}

// Wait returns once the node has started.
func (s *Starting) Wait() {
	s.n.c.t.Helper()
	select {
	case <-s.done:
	case <-time.After(Patience):
		s.n.c.t.Fatalf("waited %s in vain for %s to start", Patience, s.n.Name)
	}
	if s.err != nil {
		s.n.c.t.Fatalf("start %s: %v", s.n.Name, s.err)
	}
	s.waited = true
	s.n.mu.Lock()
	s.n.Node = s.node
	s.n.mu.Unlock()
}

// End aborts the start, like a kill. It does nothing after Wait.
func (s *Starting) End() {
	s.cancel()
	<-s.done
	if s.node != nil && !s.waited {
		s.waited = true
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_ = s.node.Stop(ctx) // that requests were cut off
	}
}

// Err waits for the end of the start, and returns its error.
func (s *Starting) Err() error {
	<-s.done
	return s.err
}

// Started reports whether the start has ended.
func (s *Starting) Started() bool {
	select {
	case <-s.done:
		return true
	default:
		return false
	}
}

// Readiness returns the answer of /readyz; the node need not have a cluster yet.
func (s *Starting) Readiness() (status int, text string) {
	return s.n.probe("readyz")
}

// Alive reports whether /livez answers 200.
func (s *Starting) Alive() bool {
	status, _ := s.n.probe("livez")
	return status == http.StatusOK
}

// ClientAddress is the host:port at which the node answers clients, or will.
func (n *Node) ClientAddress() string {
	return net.JoinHostPort("127.0.0.1", strings.TrimPrefix(n.ports[1], "http.port="))
}

func (n *Node) probe(name string) (status int, text string) {
	res, err := n.c.http.Get("http://" + n.ClientAddress() + "/" + name)
	if err != nil {
		return 0, err.Error()
	}
	defer res.Body.Close()
	data, _ := io.ReadAll(res.Body)
	return res.StatusCode, string(data)
}

// StartAll starts the nodes at the same time and waits for all of them.
func (c *Cluster) StartAll(nodes ...*Node) {
	c.t.Helper()
	var starting []*Starting
	for _, n := range nodes {
		starting = append(starting, n.Begin())
	}
	for _, s := range starting {
		s.Wait()
	}
}

// LoseDisk wipes the data directory of a stopped node.
func (n *Node) LoseDisk() {
	n.c.t.Helper()
	if err := os.RemoveAll(filepath.Join(n.Dir, "data")); err != nil {
		n.c.t.Fatal(err)
	}
}
