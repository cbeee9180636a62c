package compose

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// budget returns the time limit of a whole run, which may begin by compiling the program. It leaves time
// to remove the project within the timeout of `make compose-test`. Filling a node's memory takes longer.
func budget() time.Duration {
	if testkit.Memory.Chosen() {
		return 30 * time.Minute
	}
	return 12 * time.Minute
}

// project is docker-compose.yml, started under a name of its own.
type project struct {
	t       *testing.T
	ctx     context.Context // ends with the budget or an interrupt
	program []string        // docker compose, or docker-compose
	name    string
	image   string
	env     []string // of the program
	nodes   []*node  // that should be running
	later   *node    // that joins later
	dir     string   // has the CA certificate, and the logs of a failed run
}

// node is a service of the project.
type node struct{ name, port string }

func (n *node) url() string { return "https://127.0.0.1:" + n.port }

// startProject builds the image, starts three nodes and waits until they are healthy. env is added to the
// environment of Compose.
func startProject(t *testing.T, program []string, env ...string) *project {
	t.Helper()
	id := strings.ToLower(rand.Text()[:8])
	p := &project{t: t, program: program, name: "jeton-test-" + id, image: "jeton:test-" + id}
	p.dir = reportDir(t)
	ctx, cancel := context.WithTimeout(context.Background(), budget())
	p.ctx, _ = signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	t.Cleanup(cancel)
	p.env = []string{"COMPOSE_PROJECT_NAME=" + p.name, "JETON_IMAGE=" + p.image, "ELASTIC_PASSWORD=", "COMPOSE_PROFILES="}
	p.env = append(p.env, env...)
	for i := range 4 {
		_, port, _ := net.SplitHostPort(testkit.FreeAddress(t))
		p.nodes = append(p.nodes, &node{fmt.Sprintf("node%d", i), port})
		p.env = append(p.env, fmt.Sprintf("NODE%d_PORT=%s", i, port))
	}
	p.nodes, p.later = p.nodes[:3:3], p.nodes[3]
	t.Cleanup(p.remove)
	p.must(run(p.ctx, nil, "", "make", "image", "IMAGE="+p.image))
	p.compose("up", "-d")
	p.waitHealthy(p.nodes...)
	return p
}

// reportDir returns a directory that is kept if the test fails.
func reportDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "jeton-compose-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the nodes' logs and the history are in %s", dir)
			return
		}
		_ = os.RemoveAll(dir)
	})
	return dir
}

// remove removes everything that the project has created, also after an interrupt.
func (p *project) remove() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	if p.t.Failed() {
		p.report(ctx)
	}
	env := append(slices.Clone(p.env), "COMPOSE_PROFILES=more")
	down := append(slices.Clone(p.program), "down", "--volumes", "--remove-orphans", "--timeout", "1")
	if _, err := run(ctx, env, "", down...); err != nil {
		p.t.Errorf("the project %s is still there: %v", p.name, err)
	}
	if _, err := run(ctx, nil, "", "docker", "image", "rm", "--force", p.image); err != nil {
		p.t.Errorf("the image %s is still there: %v", p.image, err)
	}
}

// report saves the nodes' logs and prints the end of each.
func (p *project) report(ctx context.Context) {
	for _, n := range p.nodes {
		logs, err := run(ctx, p.env, "", append(slices.Clone(p.program), "logs", "--no-color", n.name)...)
		if err != nil {
			logs += err.Error()
		}
		_ = os.WriteFile(filepath.Join(p.dir, n.name+".log"), []byte(logs), 0o600)
		p.t.Logf("%s:\n%s", n.name, last(logs, 3000))
	}
}

// compose runs Compose, and returns what it printed.
func (p *project) compose(args ...string) string {
	p.t.Helper()
	return p.must(run(p.ctx, p.env, "", append(slices.Clone(p.program), args...)...))
}

// docker runs docker, and returns what it printed.
func (p *project) docker(args ...string) string {
	p.t.Helper()
	return p.must(run(p.ctx, nil, "", append([]string{"docker"}, args...)...))
}

// jeton runs a command in a node's container, as docs/start/install.md describes.
func (p *project) jeton(n *node, stdin string, args ...string) string {
	p.t.Helper()
	command := append(slices.Clone(p.program), "exec", "-T", n.name, "jeton")
	return p.must(run(p.ctx, p.env, stdin, append(command, args...)...))
}

func (p *project) must(stdout string, err error) string {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
	return strings.TrimSpace(stdout)
}

// container returns the id of a node's container.
func (p *project) container(n *node) string {
	p.t.Helper()
	id := p.compose("ps", "-q", n.name)
	if id == "" {
		p.t.Fatalf("%s has no container", n.name)
	}
	return id
}

// network returns the name of the project's network.
func (p *project) network() string { return p.name + "_default" }
