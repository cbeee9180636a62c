//go:build unix

package gateways

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"jeton/internal/overload"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
	"jeton/node/nodetest"
)

// startAll starts every gateway that is installed.
func startAll(t *testing.T, start func(program) *gateway) (all []*gateway) {
	for _, p := range programs {
		if !slices.ContainsFunc(append(p.needs, p.binary), func(name string) bool { return !installed(name) }) {
			all = append(all, start(p))
		}
	}
	if len(all) == 0 {
		t.Skip("no gateway is installed")
	}
	return all
}

// traffic sends requests through the gateways while event runs. Those with the token must all
// pass in time. Others have a wrong token, which nodes cannot refuse during an election: their
// 503s must not make a gateway give up on the nodes.
func traffic(t *testing.T, gateways []*gateway, token string, limit time.Duration, event func()) {
	var done atomic.Bool
	var clients sync.WaitGroup
	defer clients.Wait()
	defer done.Store(true)
	for _, g := range gateways {
		limit := limit
		if g.name == "caddy" || g.name == "traefik" { // their requests cannot time out before their probes
			limit += overload.ProbeTimeout
		}
		for _, token := range []string{token, token, token, token[:len(token)-8] + "AAAAAAAA"} {
			valid := !strings.HasSuffix(token, "AAAAAAAA")
			clients.Go(func() {
				for pace := time.Tick(30 * time.Millisecond); !done.Load(); <-pace {
					start := time.Now()
					r := g.ask("POST", "/", "a body", bearer(token)...)
					if took := time.Since(start); valid && (r.status != http.StatusOK || took > limit) || !valid && r.status == http.StatusOK {
						t.Errorf("%s: %d after %v: %.100q", g.name, r.status, took, r.body)
						return
					}
				}
			})
		}
	}
	event()
}

func TestNoRequestFailsWhileNodesRestart(t *testing.T) {
	slow(t)
	s := newSite(t, 3, withTLS)
	gateways := startAll(t, func(p program) *gateway { return s.start(t, p, generator.Options{}) })
	traffic(t, gateways, s.ci, nodetest.Patience, func() {
		for _, n := range s.Nodes {
			n.Stop()
			n.RestartAtSameAddress()
			s.WaitReady()
		}
	})
}

// Neither follower can reach the leader, so only one node decides.
func TestNoRequestFailsWhileNodesCannotDecide(t *testing.T) {
	slow(t)
	o := withTLS
	o.Gates = true
	s := newSite(t, 3, o)
	gateways := startAll(t, func(p program) *gateway { return s.start(t, p, generator.Options{}) })
	defer s.Heal()
	traffic(t, gateways, s.ci, nodetest.Patience, func() {
		n := s.Follower()
		s.CutOff(n)
		s.Eventually("the node to answer 503", func() error {
			if a := n.Do("GET", "/_jeton/auth?account=*", "", nodetest.Bearer(s.ci)); a.Status != http.StatusServiceUnavailable {
				return fmt.Errorf("it answers %d", a.Status)
			}
			return nil
		})
		askEveryNode(t, gateways, s.ci)
	})
}

// askEveryNode sends enough requests that each gateway would have used every node.
func askEveryNode(t *testing.T, gateways []*gateway, token string) {
	var clients sync.WaitGroup
	for _, g := range gateways {
		clients.Go(func() {
			for range 9 {
				g.ask("GET", "/", "", bearer(token)...).has(t, g.name, 200)
			}
		})
	}
	clients.Wait()
}

func TestCallersGetA503WithoutAnyNode(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	gateways := startAll(t, func(p program) *gateway { return s.start(t, p, generator.Options{}) })
	askEveryNode(t, gateways, s.ci)
	s.Nodes[0].Stop()
	for _, g := range gateways {
		if r := g.ask("GET", "/", "", bearer(s.ci)...); r.status != 503 && r.status != 502 {
			t.Errorf("%s: %d", g.name, r.status)
		}
	}
	s.Nodes[0].RestartAtSameAddress()
	for _, g := range gateways {
		s.Eventually(g.name+" to use the node again", func() error {
			if r := g.ask("GET", "/", "", bearer(s.ci)...); r.status != http.StatusOK {
				return fmt.Errorf("it answers %d", r.status)
			}
			return nil
		})
	}
}

// processes is a cluster whose nodes can be frozen.
type processes struct {
	binary string
	env    []string
	nodes  []*programtest.Process
	urls   []string
}

func startProcesses(t *testing.T, settings ...string) *processes {
	c := &processes{binary: jetonBinary(t)}
	var peers []string
	for i := range 3 {
		p := programtest.NewProcess(t, fmt.Sprint("node", i))
		p.Program = c.binary
		p.Env = []string{"ELASTIC_PASSWORD=" + nodetest.Password, "JETON_CLUSTER_JOIN_SECRET=the-secret-that-these-three-nodes-share"}
		c.nodes, peers = append(c.nodes, p), append(peers, p.TransportAddress)
	}
	var flags []string
	for _, setting := range append([]string{
		"network.host=127.0.0.1", "cluster.initial_master_nodes=node0,node1,node2", "discovery.seed_hosts=" + strings.Join(peers, ","), withTLS.Settings[0],
	}, settings...) {
		flags = append(flags, "-E", setting)
	}
	for _, p := range c.nodes {
		p.Start(flags...)
	}
	for _, p := range c.nodes {
		c.urls = append(c.urls, p.Ready())
	}
	c.env = []string{"JETON_URL=" + strings.Join(c.urls, ","), "JETON_CACERT=" + filepath.Join(c.nodes[0].Dir, "data", "ca.crt"), "JETON_PASSWORD=" + nodetest.Password}
	return c
}

func (c *processes) try(args ...string) ([]byte, error) {
	cmd := exec.Command(c.binary, args...)
	cmd.Env = c.env
	return cmd.Output()
}

func (c *processes) jeton(t *testing.T, args ...string) string {
	t.Helper()
	out, err := c.try(args...)
	if err != nil {
		t.Fatalf("jeton %v: %v: %s", args, err, stderrOf(err))
	}
	return string(out)
}

func stderrOf(err error) string {
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return string(exit.Stderr)
	}
	return ""
}

// leader waits for three healthy voters, and returns the leader's index.
func (c *processes) leader(t *testing.T) (leader int) {
	t.Helper()
	testkit.Eventually(t, "a healthy cluster", func() bool {
		var list struct {
			Nodes []struct{ Name, Role, State string }
		}
		out, _ := c.try("node", "list", "-o", "json")
		_ = json.Unmarshal(out, &list)
		followers := 0
		leader = -1
		for _, n := range list.Nodes {
			if n.State == "leader" {
				leader = int(n.Name[len("node")] - '0')
			} else if n.State == "ok" && n.Role == "voter" {
				followers++
			}
		}
		return leader >= 0 && followers == 2
	})
	return leader
}

// The configurations are the command's own, with the nodes that it finds.
func TestNoRequestFailsOrWaitsLongWhileANodeIsFrozen(t *testing.T) {
	slow(t)
	c := startProcesses(t)
	c.leader(t)
	c.jeton(t, "account", "create", "apps/ci")
	token := strings.TrimSpace(c.jeton(t, "token", "create", "apps/ci/build"))
	service, ca := newService(t, http.HandlerFunc(echo)), c.jeton(t, "ca", "cert")
	gateways := startAll(t, func(p program) *gateway {
		address := testkit.FreeAddress(t)
		config := c.jeton(t, "gateway", p.name, "--require", "account=apps/ci", "--upstream", service, "--listen", address)
		return p.run(t, address, config, generator.Script(p.name), []byte(ca))
	})
	for offset, role := range []string{"the leader", "a follower"} {
		t.Run(role, func(t *testing.T) {
			frozen := c.nodes[(c.leader(t)+offset)%len(c.nodes)].Cmd.Process
			defer signal(t, frozen, syscall.SIGCONT)
			traffic(t, gateways, token, 2500*time.Millisecond, func() {
				askEveryNode(t, gateways, token)
				signal(t, frozen, syscall.SIGSTOP)
				time.Sleep(7 * time.Second) // longer than a lease
			})
		})
	}
}

func signal(t *testing.T, p *os.Process, s syscall.Signal) {
	if err := p.Signal(s); err != nil {
		t.Error(err)
	}
}

// No node is ready, so each gateway must find the one that still runs.
func TestAServiceWithAnOutageTimeNeedsOnlyOneNode(t *testing.T) {
	slow(t)
	s := newSite(t, 3, withTLS)
	s.must(t, "PUT", "/_jeton/service/apps/catalog", `{"outage":"1h","allow":{"ci":{"accounts":["apps/ci"]}}}`)
	gateways := startAll(t, func(p program) *gateway {
		return s.start(t, p, generator.Options{Require: []string{"service=apps/catalog"}})
	})
	askEveryNode(t, gateways, s.ci)
	s.Nodes[0].Drop()
	s.Nodes[2].Drop()
	s.Eventually("the last node to lose its lease", func() error {
		if a, _ := s.Nodes[1].Try("GET", "/_jeton/auth?account=*", "", nodetest.Bearer(s.ci)); a.Status != http.StatusServiceUnavailable {
			return fmt.Errorf("it answers %d", a.Status)
		}
		return nil
	})
	var callers sync.WaitGroup
	for range 16 {
		callers.Go(func() { askEveryNode(t, gateways, s.ci) })
	}
	callers.Wait()
}
