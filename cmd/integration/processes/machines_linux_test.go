package processes_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// machines are network namespaces on one bridge. Each has its own address and can be cut off.
type machines struct {
	t      *testing.T
	prefix string
}

// machineSets counts the calls of newMachines, for unique names.
var machineSets atomic.Int32

func newMachines(t *testing.T, n int) *machines {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("network namespaces need root")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("network namespaces need the command ip")
	}
	m := &machines{t: t, prefix: fmt.Sprintf("jt%dx%d", os.Getpid(), machineSets.Add(1))}
	if out, err := exec.Command("ip", "netns", "add", m.name(0)).CombinedOutput(); err != nil {
		t.Skipf("network namespaces cannot be made here: %s", out)
	}
	t.Cleanup(m.remove)
	// The first namespace has the bridge. Nothing outside of it is reachable.
	m.ip("-n", m.name(0), "link", "add", "br0", "type", "bridge")
	m.ip("-n", m.name(0), "link", "set", "br0", "up")
	for i := 1; i <= n; i++ {
		m.ip("netns", "add", m.name(i))
		// Docker's bridge has the same address on every machine.
		m.ip("-n", m.name(i), "link", "add", "docker0", "type", "bridge")
		m.ip("-n", m.name(i), "addr", "add", "172.17.0.1/16", "dev", "docker0")
		m.ip("-n", m.name(i), "link", "set", "docker0", "up")
		port := fmt.Sprintf("p%d", i)
		m.ip("-n", m.name(0), "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", m.name(i))
		m.ip("-n", m.name(0), "link", "set", port, "master", "br0", "up")
		m.ip("-n", m.name(i), "addr", "add", m.address(i)+"/24", "dev", "eth0")
		m.ip("-n", m.name(i), "link", "set", "eth0", "up")
		m.ip("-n", m.name(i), "link", "set", "lo", "up")
	}
	return m
}

func (m *machines) name(i int) string { return fmt.Sprintf("%sn%d", m.prefix, i) }

func (m *machines) address(i int) string { return fmt.Sprintf("10.77.0.%d", i) }

// on is the start of a command line that runs on machine i.
func (m *machines) on(i int) []string { return []string{"ip", "netns", "exec", m.name(i)} }

// cable connects machine i, or cuts it off.
func (m *machines) cable(i int, state string) {
	m.t.Helper()
	m.ip("-n", m.name(0), "link", "set", fmt.Sprintf("p%d", i), state)
}

func (m *machines) ip(args ...string) {
	m.t.Helper()
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		m.t.Fatalf("ip %s: %s", strings.Join(args, " "), out)
	}
}

func (m *machines) remove() {
	out, _ := exec.Command("ip", "netns", "list").Output()
	for line := range strings.Lines(string(out)) {
		if name, _, _ := strings.Cut(strings.TrimSpace(line), " "); strings.HasPrefix(name, m.prefix+"n") {
			_ = exec.Command("ip", "netns", "delete", name).Run()
		}
	}
}

func TestThreeMachinesWithOneCutOff(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	m := newMachines(t, 3)
	nodes := make([]*programtest.Process, 4) // by machine, from 1
	for i := 1; i <= 3; i++ {
		nodes[i] = programtest.NewProcess(t, fmt.Sprintf("node%d", i))
		nodes[i].Within = m.on(i)
		nodes[i].Ports = []string{"-E", "network.host=_site_"}
	}
	nodes[3].Ports = append(nodes[3].Ports, "-E", "request.timeout=5s") // it will be cut off
	// jeton runs a client command on machine i against the node there. It trusts only the
	// cluster's CA.
	jeton := func(i int, args ...string) programtest.Outcome {
		t.Helper()
		cmd := programtest.CommandWithin(t, m.on(i), args...)
		cmd.Env = append(cmd.Env, "JETON_URL=https://"+m.address(i)+":9200", "JETON_USER=elastic", "JETON_PASSWORD="+programtest.Password,
			"JETON_CACERT="+filepath.Join(nodes[1].Dir, "data", "ca.crt"))
		return programtest.Finish(t, cmd)
	}
	must := func(i int, args ...string) string {
		t.Helper()
		o := jeton(i, args...)
		if o.Code != exit.OK {
			t.Fatalf("jeton %s on machine %d: %s", strings.Join(args, " "), i, o.Stderr)
		}
		return strings.TrimSpace(o.Stdout)
	}
	refused := nodes[1]
	refused.Start()
	<-refused.Gone
	if !refused.Logged("use --bootstrap") {
		t.Error("a new node that does not listen on loopback bootstraps without --bootstrap")
	}
	if _, err := os.Stat(filepath.Join(refused.Dir, "data", "node.json")); !os.IsNotExist(err) {
		t.Errorf("a refused start leaves an identity behind, which copies would share: %v", err)
	}
	nodes[1].Start("--bootstrap")
	if url := nodes[1].Ready(); url != "https://10.77.0.1:9200" {
		t.Errorf("a node that does not listen on loopback has the address %s", url)
	}
	for i := 2; i <= 3; i++ {
		nodes[i].Start("--join", must(1, "node", "join-token"))
		nodes[i].Ready()
	}
	testkit.Eventually(t, "three voters", func() error {
		if list := must(2, "node", "list"); strings.Count(list, " voter ") != 3 {
			return fmt.Errorf("%s", list)
		}
		return nil
	})
	must(3, "token", "create", "elastic/fleet-server/before")

	m.cable(3, "down")
	if o := jeton(3, "token", "create", "elastic/fleet-server/lost"); o.Code != exit.Failed || !strings.Contains(o.Stderr, "503") && !strings.Contains(o.Stderr, "500") {
		t.Errorf("create at a node that is cut off: %d %s", o.Code, o.Stderr)
	}
	testkit.Eventually(t, "the others to continue", func() error {
		if o := jeton(1, "token", "create", "elastic/fleet-server/meanwhile"); o.Code != exit.OK && !strings.Contains(o.Stderr, "already exists") {
			return fmt.Errorf("%s", o.Stderr)
		}
		return nil
	})
	if o := jeton(3, "ready"); o.Code != exit.Failed {
		t.Error("a node that is cut off says that it is ready")
	}
	m.cable(3, "up")
	testkit.Eventually(t, "the third to be back", func() error {
		if o := jeton(3, "ready"); o.Code != exit.OK {
			return fmt.Errorf("%s", o.Stderr)
		}
		return nil
	})
	if list := must(3, "token", "list", "elastic/fleet-server"); !strings.Contains(list, "meanwhile") {
		t.Errorf("tokens at the third:\n%s", list)
	}
}
