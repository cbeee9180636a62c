//go:build linux

package mishaps

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	// promise is how soon a cluster must serve again.
	promise = time.Minute
	// tokenAccount owns all tokens.
	tokenAccount = "elastic/kibana"
	// recentToken is the name of a token that the backup lacks.
	recentToken = "made-after-the-backup"
)

type cluster struct {
	t        *testing.T
	nodes    []*node
	copies   []*node // these run too, but are not meant to be members
	settings string
	backup   string            // the path of the newest backup
	valid    map[string]string // secrets by the token's name
	revoked  map[string]string
	warned   bool // a command has told the operator that revocations may be lost
	result
}

// startCluster forms a cluster with default timing. Several nodes share a join secret, as the manual advises.
func startCluster(t *testing.T, program string, size int) *cluster {
	c := &cluster{t: t, valid: map[string]string{}, revoked: map[string]string{}}
	var seeds []string
	for i := range size {
		c.nodes = append(c.nodes, newNode(t, program, fmt.Sprint("node", i)))
		seeds = append(seeds, c.nodes[i].TransportAddress)
	}
	if size > 1 {
		c.settings = fmt.Sprintf("discovery.seed_hosts: [%s]\ncluster.join_secret: %s\n", strings.Join(seeds, ", "), rand.Text()+rand.Text())
	}
	for _, n := range c.nodes {
		n.configure(c.settings)
	}
	must(t, c.form())
	return c
}

func (c *cluster) form() error {
	c.nodes[0].start("--bootstrap")
	if err := c.await(c.nodes[0].ready); err != nil {
		return err
	}
	start(c.nodes...)
	return c.await(c.healthy)
}

// live gives the cluster a backup, and then changes that the backup lacks.
func (c *cluster) live() {
	c.create("old")
	c.create("leaked")
	must(c.t, c.saveBackup())
	c.create(recentToken)
	c.revoke("leaked")
	must(c.t, c.await(c.healthy))
}

func (c *cluster) create(name string) {
	c.valid[name] = c.nodes[0].mustRun("token", "create", tokenAccount+"/"+name)
}

func (c *cluster) revoke(name string) {
	must(c.t, c.nodes[0].send(http.MethodDelete, tokenPath(name)))
	c.revoked[name] = c.valid[name]
	delete(c.valid, name)
}

func tokenPath(name string) string {
	return "/_security/service/" + tokenAccount + "/credential/token/" + name
}

// write adds an entry to the log.
func (n *node) write() error { return n.send(http.MethodPost, tokenPath(rand.Text())) }

// pass lets time pass, in which only the service manager acts.
func (c *cluster) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		for _, n := range slices.Concat(c.nodes, c.copies) {
			n.supervise()
		}
	}
}

// await returns the condition's last error, unless the condition holds within the promised time. It gives up
// early on a node that fails at every start.
func (c *cluster) await(condition func() error) error {
	for _, n := range c.nodes {
		n.restarts = 0
	}
	inCrashLoop := func(n *node) bool { return n.restarts > 3 }
	for end := time.Now().Add(promise); ; c.pass(time.Second) {
		if err := condition(); err == nil || time.Now().After(end) || slices.ContainsFunc(c.nodes, inCrashLoop) {
			return err
		}
	}
}

// healthy returns nil if every node serves, in a green cluster that takes writes.
func (c *cluster) healthy() error {
	for _, n := range c.nodes {
		if err := c.serves(n); err != nil {
			return err
		}
	}
	for _, n := range c.nodes {
		if err := n.send(http.MethodGet, fmt.Sprint("/_cluster/health?wait_for_status=green&timeout=1s&wait_for_nodes=", len(c.nodes))); err != nil {
			return err
		}
	}
	return c.nodes[0].write()
}

func (c *cluster) serving() []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return c.serves(n) != nil })
}

// serves returns nil if the node is ready and accepts the valid tokens. It records lost changes in the outcome.
func (c *cluster) serves(n *node) error {
	if err := n.ready(); err != nil {
		return err
	}
	for name, secret := range c.revoked {
		if n.present(secret) == http.StatusOK {
			severity := exposed
			if c.warned {
				severity = lossy
			}
			c.worsen(severity, fmt.Errorf("%s accepts the revoked token %s", n.Name, name))
		}
	}
	for name, secret := range c.valid {
		status := n.present(secret)
		refusal := fmt.Errorf("%s answers %d to the valid token %s", n.Name, status, name)
		if status == http.StatusUnauthorized && c.warned && name == recentToken {
			c.worsen(lossy, refusal)
		} else if status != http.StatusOK {
			return refusal
		}
	}
	return nil
}

// logging returns the nodes whose logs contain the text.
func (c *cluster) logging(text string) []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return !n.Logged(text) })
}
