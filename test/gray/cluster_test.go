//go:build linux

package gray

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"jeton/client"
	"jeton/internal/testing/disktest"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// These index cluster.nodes by each node's role before the fault.
const (
	leader   = 0
	follower = 1
	replica  = 3
)

const electedMessage = "this node leads the cluster"

type cluster struct {
	t       *testing.T
	program string
	nodes   []*node
}

type node struct {
	*programtest.Process
	// machine is the thread from which each process inherits its network namespace and seccomp filter, so neither
	// needs a name.
	machine disktest.Thread
	link    *link
	disk    disk
}

// formCluster starts three voters with default timing, and a fourth node if the row needs one. The flags are for the
// first node.
func formCluster(t *testing.T, program string, r row, flags ...string) *cluster {
	c, lan := &cluster{t: t, program: program}, &network{subnet: subnets.Add(1), mtu: cmp.Or(r.mtu, 1500)}
	lan.connect(t, clientHost)
	c.add(lan, r.leaderWithin, append(flags, "--bootstrap")...)
	c.nodes[leader].WaitLogged(electedMessage) // a reworded message would hide every handover
	admin := c.client(c.nodes[leader])
	for len(c.nodes) < max(3, r.at+1) {
		token, _, err := admin.CreateJoinToken(t.Context(), "")
		must(t, err)
		c.add(lan, nil, "--join", token.Reveal())
	}
	return c
}

// startCluster forms a row's cluster, and waits until it has no findings.
func startCluster(t *testing.T, program string, r row) *cluster {
	c := formCluster(t, program, r)
	admin := c.client(c.nodes[leader])
	if r.at == replica {
		must(t, admin.DemoteNode(t.Context(), c.nodes[replica].Name))
	}
	if r.settings != nil {
		if _, err := admin.ChangeSettings(t.Context(), r.settings); err != nil {
			t.Errorf("cannot set %v: %v", r.settings, err)
		}
	}
	testkit.Eventually(t, "three voters without findings, led by the first", func() error {
		time.Sleep(time.Second) // each sample starts a process
		s := c.status(c.nodes)
		joining := slices.ContainsFunc(s.Nodes, func(m client.Member) bool { return m.Role == "nonvoter" })
		if s.Status != "green" || s.Leader != c.nodes[leader].Name || joining || len(s.Findings) > 0 {
			return fmt.Errorf("%s", s)
		}
		return nil
	})
	return c
}

// add starts a node on a new machine.
func (c *cluster) add(lan *network, within []string, flags ...string) {
	n := new(node)
	n.machine = disktest.NewThread(c.t, n.disk.sync, disktest.Fsync, disktest.Fdatasync)
	n.Process = programtest.NewProcess(c.t, fmt.Sprint("node", len(c.nodes)+1))
	n.Program, n.Within = c.program, within
	c.nodes = append(c.nodes, n)
	n.machine.Do(func() {
		must(c.t, unix.Unshare(unix.CLONE_NEWNET))
		n.link = lan.connect(c.t, len(c.nodes))
	})
	n.Ports = []string{"-E", "network.host=" + n.link.address}
	n.HTTPAddress = n.link.address + ":9200"
	n.start(flags...)
	n.Ready()
}

// start starts the node's process on its machine.
func (n *node) start(flags ...string) {
	n.machine.Do(func() { n.Start(append(flags, "-E", "xpack.security.authc.password_hashing.algorithm=bcrypt4")...) })
}

func (c *cluster) caFile() string { return filepath.Join(c.nodes[leader].Dir, "data", "ca.crt") }

// client returns a superuser's client, which prefers the first of the nodes.
func (c *cluster) client(nodes ...*node) *client.Client {
	api, err := client.New(client.Config{URL: urls(nodes), CAFile: c.caFile(), User: "elastic", Password: programtest.Password})
	must(c.t, err)
	return api
}

func urls(nodes []*node) string {
	var list []string
	for _, n := range nodes {
		list = append(list, "https://"+n.HTTPAddress)
	}
	return strings.Join(list, ",")
}

func rotated(nodes []*node, by int) []*node {
	return slices.Concat(nodes[by%len(nodes):], nodes[:by%len(nodes)])
}

type logLine struct {
	Time       time.Time
	Level, Msg string
	raw        string
}

func (n *node) logSince(start time.Time) (lines []logLine) {
	for _, raw := range n.LogLines(0) {
		if line := (logLine{raw: raw}); json.Unmarshal([]byte(raw), &line) == nil && line.Time.After(start) {
			lines = append(lines, line)
		}
	}
	return lines
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
