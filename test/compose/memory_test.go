package compose

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/test/outgrow"
)

// limits are those of each node's container.
type limits struct {
	mib        int
	goMemLimit string // "" leaves it to the node
}

// limited is a project whose nodes have the limits.
type limited struct {
	*cluster
	limits
	override string // the file that sets the limits
}

// startLimited starts the project. overrides are more Compose files.
func startLimited(t *testing.T, l limits, overrides ...string) *limited {
	t.Helper()
	program := needEngine(t)
	c := &limited{override: filepath.Join(t.TempDir(), "limits.yml")}
	c.setLimits(t, l)
	files := append([]string{"docker-compose.yml", c.override}, overrides...)
	c.cluster = connect(startProject(t, program, "COMPOSE_FILE="+strings.Join(files, ":")))
	c.http.Timeout = 2 * time.Minute
	c.waitWhole()
	return c
}

func (c *limited) setLimits(t *testing.T, l limits) {
	c.limits = l
	testkit.WriteFile(t, c.override, fmt.Sprintf(`services:
  node0: &limits {mem_limit: %[1]dm, memswap_limit: %[1]dm, environment: {GOMEMLIMIT: %[2]q}}
  node1: *limits
  node2: *limits
`, l.mib, l.goMemLimit))
}

func (c *limited) clients() *outgrow.Cluster {
	var urls []string
	for _, n := range c.nodes {
		urls = append(urls, n.url())
	}
	return outgrow.Open(c.t, c.http, c.password, urls...)
}

// asElastic runs a command at a node. A command that holds much data would count against that node's memory, so it gets
// its own container.
func (c *limited) asElastic(dir string, args ...string) string {
	c.t.Helper()
	return c.docker(append([]string{
		"run", "--rm", "--user", "0", "--network", c.network(), "--volume", dir + ":/work", "--volume", filepath.Join(c.dir, "ca.crt") + ":/ca.crt",
		"--env", "JETON_URL=https://node0:9200", "--env", "JETON_CACERT=/ca.crt", "--env", "JETON_USER=elastic", "--env", "JETON_PASSWORD=" + c.password, c.image,
	}, args...)...)
}

func (c *limited) mustNotHaveBeenKilled() {
	c.t.Helper()
	for _, n := range c.nodes {
		if state := c.docker("inspect", "--format", "{{.State.Status}} {{.State.OOMKilled}} {{.RestartCount}}", c.container(n)); state != "running false 0" {
			c.t.Fatalf("the status of %s, whether it was killed, and its restarts: %s", n.name, state)
		}
	}
}

// installSnapshot pauses a follower until the others have compacted their logs beyond its state.
func (c *limited) installSnapshot(clients *outgrow.Cluster) {
	c.t.Helper()
	_, others := c.mustLead(c.nodes...)
	follower, all := others[0], clients.URLs
	id := c.container(follower)
	c.docker("pause", id)
	clients.URLs = slices.DeleteFunc(slices.Clone(all), func(url string) bool { return url == follower.url() })
	clients.Churn(4 * c.mib << 20 / 3) // the log keeps up to three times the state
	clients.URLs = all
	c.docker("unpause", id)
	c.waitWhole()
	if clients.Metric(slices.Index(c.nodes, follower), "raft_fsm_lastRestoreDuration") == 0 {
		c.t.Fatalf("%s has caught up without a snapshot", follower.name)
	}
}

// resize changes the limit of a running node, and waits until the node has noticed.
func (c *limited) resize(clients *outgrow.Cluster, node, limit int) {
	c.t.Helper()
	c.docker("update", "--memory", fmt.Sprint(limit), "--memory-swap", fmt.Sprint(limit), c.container(c.nodes[node]))
	testkit.Eventually(c.t, "the new limit", func() bool { return clients.Metric(node, "jeton_memory_limit_bytes") == float64(limit) })
}

// enlarge doubles the first node's limit while the node runs. Go's limit must follow, unless GOMEMLIMIT is set.
func (c *limited) enlarge(clients *outgrow.Cluster) {
	c.t.Helper()
	const goLimit = "go_gc_gomemlimit_bytes"
	limit, want := 2*c.mib<<20, clients.Metric(0, goLimit)
	if c.goMemLimit == "" {
		want = float64(limit / 5 * 4)
	}
	c.resize(clients, 0, limit)
	if got := clients.Metric(0, goLimit); got != want {
		c.t.Errorf("Go's limit is %.0f, want %.0f", got, want)
	}
}

// restoreInPlace restores a backup beside the state from which it was made.
func (c *limited) restoreInPlace() {
	c.t.Helper()
	dir := c.t.TempDir()
	c.asElastic(dir, "backup", "save", "/work/backup")
	c.asElastic(dir, "backup", "restore", "/work/backup")
}

// restoreElsewhere restores a backup into a new cluster with the same limits.
func (c *limited) restoreElsewhere() {
	dir := c.t.TempDir()
	c.asElastic(dir, "backup", "save", "/work/backup")
	c.t.Run("the backup fits equal nodes", func(t *testing.T) {
		empty := startLimited(t, c.limits)
		empty.asElastic(dir, "backup", "restore", "/work/backup")
		empty.mustNotHaveBeenKilled()
	})
}

func TestAStateOutgrowsItsMemory(t *testing.T) {
	testkit.OnlyIn(t, testkit.Memory)
	mixed := []outgrow.Growth{outgrow.LargeToken, outgrow.Import, outgrow.Service}
	for _, row := range []struct {
		name string
		limits
		kinds []outgrow.Growth
	}{
		{"256 MiB of tokens", limits{256, ""}, mixed[:1]},
		{"256 MiB of imports", limits{256, ""}, mixed[1:2]},
		{"256 MiB of everything with GOMEMLIMIT", limits{256, "204MiB"}, mixed},
		{"512 MiB of everything", limits{512, ""}, mixed},
		{"512 MiB of tokens with GOMEMLIMIT", limits{512, "400MiB"}, mixed[:1]},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := startLimited(t, row.limits)
			clients := c.clients()

			// docs/operate/performance.md asks for four times the state, plus 64 MiB.
			clients.WithTraffic(func() { clients.GrowTo(float64(row.mib-64)/4/float64(row.mib), row.kinds...) })
			c.restoreInPlace()

			clients.WithTraffic(func() { clients.GrowTo(0.315, row.kinds...) })
			c.installSnapshot(clients)
			if warnings := clients.Warnings(); warnings != nil {
				t.Fatalf("at %.1f%%, the warnings are %q", 100*clients.Share(), warnings)
			}
			c.restoreElsewhere()

			clients.WithTraffic(func() { clients.Outgrow(row.kinds...) })
			c.mustNotHaveBeenKilled()

			c.compose("kill") // without a last snapshot, the nodes also replay their logs
			c.compose("start", "node0", "node1", "node2")
			c.waitWhole()
			clients.WithTraffic(func() {
				clients.MustRefuse(row.kinds...)
				c.asElastic(t.TempDir(), "account", "delete", "team7/app", "--force")
				clients.Add(6, 1, outgrow.LargeToken)
			})
			c.enlarge(clients)
			c.mustNotHaveBeenKilled()
		})
	}
}

func TestNodesWithLessMemoryThanAtTheirStartSurvive(t *testing.T) {
	testkit.OnlyIn(t, testkit.Memory)
	for _, row := range []struct {
		name       string
		goMemLimit string
		small      []int // the nodes that shrink from 1 GiB to 256 MiB; the first of them leads
		kind       outgrow.Growth
		refusals   int64
	}{
		{"a large node takes the requests", "", []int{1, 2}, outgrow.LargeToken, 100},
		{"GOMEMLIMIT is above the limit", "819MiB", []int{0, 1, 2}, outgrow.LargeToken, 5000},
		{"large users", "", []int{0, 1, 2}, outgrow.LargeUser, 100},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := startLimited(t, limits{1024, row.goMemLimit})
			clients, small := c.clients(), c.nodes[row.small[0]]
			for _, node := range row.small {
				c.resize(clients, node, 256<<20)
			}
			if leader, _ := c.mustLead(c.nodes...); leader != small {
				c.asElastic(t.TempDir(), "node", "transfer-leadership", small.name)
			}

			refusal := clients.Insist(row.refusals, row.kind)
			if !slices.ContainsFunc(row.small, func(node int) bool { return strings.Contains(refusal, "the memory of "+c.nodes[node].name) }) {
				t.Errorf("the refusal names no small node: %s", refusal)
			}
			c.mustNotHaveBeenKilled()
		})
	}
}

func TestTheMemoryForAMillionTokens(t *testing.T) {
	testkit.OnlyIn(t, testkit.Memory)
	c := startLimited(t, limits{512, "400MiB"}) // those of docker-compose.yml
	clients := c.clients()
	clients.WithTraffic(func() { clients.Add(1_000_000, 64, outgrow.Token) })
	warnings := clients.Warnings()
	if len(warnings) != len(c.nodes) || clients.Metric(0, "jeton_memory_full") != 0 {
		t.Fatalf("at %.1f%%, the warnings are %q", 100*clients.Share(), warnings)
	}
	t.Log(warnings[0])
	c.mustNotHaveBeenKilled()

	c.setLimits(t, limits{1024, "819MiB"}) // those of the chart
	c.compose("up", "-d")
	c.waitWhole()
	if warnings := clients.Warnings(); warnings != nil {
		t.Fatalf("at %.1f%%, the warnings are %q", 100*clients.Share(), warnings)
	}
	c.restoreElsewhere()

	clients.GrowTo(0.452, outgrow.LargeToken) // 463 MiB
	testkit.WantIn(t, strings.Join(clients.Warnings(), "\n"), "a backup of over 512mb cannot be restored")
	c.mustNotHaveBeenKilled()
}
