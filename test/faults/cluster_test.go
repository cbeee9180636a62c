//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// password is the password of the user elastic.
const password = "correct-horse-battery"

// patience is how long a cluster may take to recover once nothing is broken. It allows for slow
// machines; it is not a guarantee.
const patience = 90 * time.Second

// cluster is a cluster under test, and the network between its nodes.
type cluster struct {
	t       testing.TB
	dir     string // has a directory for each node, and the reports
	program string
	env     []string // of every node
	net     *network
	prefix  string // of the nodes' addresses
	// declared are the settings by which nodes find each other. Without them, the first
	// node bootstraps the cluster, and the others use join tokens.
	declared []string

	mu    sync.Mutex
	nodes []*process // including removed ones
}

// startCluster starts n nodes, of which the first bootstraps the cluster, and waits until all of
// them vote and are ready.
func startCluster(t testing.TB, n int, program string, env ...string) *cluster {
	t.Helper()
	c := newCluster(t, program, env)
	for range n {
		c.mustLaunch(c.add())
		c.waitReady(c.members()...)
	}
	c.settle(n)
	return c
}

// formCluster is like startCluster, but the nodes find each other by their settings.
func formCluster(t testing.TB, n int, program string, env ...string) *cluster {
	t.Helper()
	c := newCluster(t, program, env)
	c.declare(n)
	for range n {
		c.mustLaunch(c.add())
	}
	c.waitReady(c.members()...)
	c.settle(n)
	return c
}

func newCluster(t testing.TB, program string, env []string) *cluster {
	t.Helper()
	c := &cluster{t: t, dir: reportDir(t), program: program, env: env, net: newNetwork()}
	c.prefix = freePrefix(t)
	t.Cleanup(c.close)
	return c
}

// declare sets the settings by which n nodes form a cluster.
func (c *cluster) declare(n int) {
	c.t.Helper()
	var names, hosts []string
	for i := range n {
		names, hosts = append(names, nameOf(i)), append(hosts, net.JoinHostPort(c.ipOf(i), publishPort))
	}
	secret := filepath.Join(c.dir, "join-secret")
	if err := os.WriteFile(secret, []byte("a join secret that only the nodes know"), 0o600); err != nil {
		c.t.Fatal(err)
	}
	c.declared = []string{
		"-E", "cluster.initial_master_nodes=" + strings.Join(names, ","),
		"-E", "discovery.seed_hosts=" + strings.Join(hosts, ","),
		"-E", "cluster.join_secret_file=" + secret,
	}
}

func nameOf(i int) string { return fmt.Sprintf("node%d", i) }

func (c *cluster) ipOf(i int) string { return fmt.Sprintf("%s.%d", c.prefix, i+1) }

// settle waits until all nodes vote, and makes later ones vote sooner.
func (c *cluster) settle(n int) {
	c.t.Helper()
	c.put(map[string]any{"autopilot.server_stabilization_time": "1s"})
	c.waitVoters(n)
}

var errNoJoinToken = errors.New("the node was not started")

// mustLaunch waits for a join token, because a busy machine can cost the cluster its leader for a while.
func (c *cluster) mustLaunch(p *process) {
	c.t.Helper()
	c.eventually(p.name+" starts", func(context.Context) error {
		err := c.launch(p)
		if err != nil && !errors.Is(err, errNoJoinToken) {
			c.t.Fatal(err)
		}
		return err
	})
}

// reportDir returns a directory that is kept if the test fails.
func reportDir(t testing.TB) string {
	t.Helper()
	if _, err := os.Stat("/proc/net/tcp"); err != nil {
		t.Skipf("/proc/net/tcp is needed to know which node opened a connection: %v", err)
	}
	dir, err := os.MkdirTemp("", "jeton-faults-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() || *keepFlag {
			t.Logf("logs and history are in %s", dir)
			return
		}
		_ = os.RemoveAll(dir)
	})
	return dir
}

// freePrefix returns an unused prefix 127.a.b, so that every node can have the same ports on an
// address of its own.
func freePrefix(t testing.TB) string {
	t.Helper()
	for range 100 {
		prefix := fmt.Sprintf("127.%d.%d", 64+rand.IntN(128), 1+rand.IntN(250))
		// Not publishPort: a process that another test starts at this moment may hold a
		// copy of the closed listener until it has begun to run.
		l, err := net.Listen("tcp", prefix+".1:0")
		if err == nil {
			_ = l.Close()
			return prefix
		}
	}
	t.Skip("this machine has no addresses 127.a.b.c to listen on")
	return ""
}

// add prepares another node without starting it.
func (c *cluster) add() *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := len(c.nodes)
	p := &process{
		name:    nameOf(i),
		ip:      c.ipOf(i),
		program: c.program,
		env:     append([]string{"ELASTIC_PASSWORD=" + password}, c.env...),
	}
	p.dir = filepath.Join(c.dir, p.name)
	c.nodes = append(c.nodes, p)
	return p
}

// launch starts the node for the first time, behind its proxy.
func (c *cluster) launch(p *process) error {
	if err := os.MkdirAll(filepath.Join(p.dir, "config"), 0o700); err != nil {
		return err
	}
	if err := c.prepareFirstStart(p); err != nil {
		return err
	}
	if err := c.connect(p); err != nil {
		return err
	}
	return p.start()
}

// connect starts a proxy for the node's cluster port.
func (c *cluster) connect(p *process) (err error) {
	p.proxy, err = c.net.listen(p.name, net.JoinHostPort(p.ip, publishPort), net.JoinHostPort(p.ip, transportPort), c.owner)
	return err
}

// prepareFirstStart gives a node what it needs to bootstrap or join the cluster.
func (c *cluster) prepareFirstStart(p *process) error {
	switch {
	case c.declared != nil:
		p.args = c.declared
		return nil
	case len(c.members()) == 0:
		p.args = []string{"--bootstrap"}
		return nil
	}
	token, err := c.joinToken()
	if err != nil {
		return fmt.Errorf("%w: %w", errNoJoinToken, err)
	}
	file := filepath.Join(p.dir, "join-token")
	p.args = []string{"--join-file", file}
	return os.WriteFile(file, []byte(token), 0o600)
}

// owner returns the node that opened a connection.
func (c *cluster) owner(conn net.Conn) string {
	inode := socketInode(conn)
	for _, p := range c.all() {
		if pid := p.pid(); pid > 0 && holds(pid, inode) {
			return p.name
		}
	}
	return ""
}

// all returns all nodes, including removed ones.
func (c *cluster) all() []*process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.nodes)
}

// members returns the nodes that were not removed.
func (c *cluster) members() []*process {
	return slices.DeleteFunc(c.all(), func(p *process) bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.gone || p.cmd == nil
	})
}

func (c *cluster) names() []string {
	var names []string
	for _, p := range c.members() {
		names = append(names, p.name)
	}
	return names
}

// repair heals links, thaws frozen processes and restarts dead ones.
func (c *cluster) repair() {
	c.net.heal(false)
	for _, p := range c.members() {
		p.thaw()
		if err := p.start(); err != nil {
			c.t.Errorf("start %s again: %v", p.name, err)
		}
	}
	c.eventually("nodes that lost their disks are replaced", func(ctx context.Context) error {
		return c.replaceWiped(ctx, c.t.Logf)
	})
	c.eventually("replicas are promoted", c.promoteAll)
	c.eventually("there is one CA", c.rotated)
}

func (c *cluster) close() {
	c.net.heal(true)
	for _, p := range c.all() {
		p.kill()
		if p.proxy != nil {
			p.proxy.close()
		}
	}
	c.mustHaveNoFalseAlarm()
}

// waitReady waits until the nodes report that they are ready.
func (c *cluster) waitReady(nodes ...*process) {
	c.t.Helper()
	for _, p := range nodes {
		c.eventually(p.name+" is ready", func(ctx context.Context) error {
			a := request{node: p, path: "/readyz"}.send(ctx)
			if a.err == nil && a.status != 200 {
				return fmt.Errorf("%d %s", a.status, a.body)
			}
			return a.err
		})
	}
}

// eventually waits until holds returns nil.
func (c *cluster) eventually(what string, holds func(ctx context.Context) error) {
	c.t.Helper()
	testkit.EventuallyWithin(c.t, patience, what, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		return holds(ctx)
	})
}
