package processes_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

const (
	accountPath    = "/_security/service/elastic/fleet-server/credential"
	tokensPath     = accountPath + "/token/"
	authenticate   = "/_security/_authenticate"
	fleetServer    = "elastic/fleet-server"
	fleetServerMin = "AAEAAWVsYXN0aWMv"
)

// creators create tokens until stop. They send each request once and record the result.
type creators struct {
	mu       sync.Mutex
	bearers  map[string]string // name → bearer, acknowledged
	refused  []string          // responses other than 200
	stopping chan struct{}
	running  sync.WaitGroup
}

func startCreators(urls []string, each int) *creators {
	c := &creators{bearers: map[string]string{}, stopping: make(chan struct{})}
	for u, url := range urls {
		for i := range each {
			c.running.Go(func() { c.create(url, fmt.Sprintf("t-%d-%d", u, i)) })
		}
	}
	return c
}

func (c *creators) create(url, prefix string) {
	for i := 0; ; i++ {
		select {
		case <-c.stopping:
			return
		default:
		}
		name := fmt.Sprintf("%s-%d", prefix, i)
		status, body, err := programtest.Send(http.MethodPost, url+tokensPath+name, "")
		if err != nil {
			return // the node was killed
		}
		var answer struct{ Token struct{ Value string } }
		_ = json.Unmarshal([]byte(body), &answer)
		c.mu.Lock()
		if status == http.StatusOK {
			c.bearers[name] = answer.Token.Value
		} else {
			c.refused = append(c.refused, fmt.Sprintf("%s: %d %s", name, status, body))
		}
		c.mu.Unlock()
	}
}

func (c *creators) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.bearers)
}

// stop stops the creators and returns their results.
func (c *creators) stop() (map[string]string, []string) {
	close(c.stopping)
	c.running.Wait()
	return c.bearers, c.refused
}

// wait waits for more acknowledged creates.
func (c *creators) wait(t *testing.T, more int) {
	t.Helper()
	goal := c.count() + more
	testkit.Eventually(t, "more creates", func() error {
		if n := c.count(); n < goal {
			return fmt.Errorf("%d of %d", n, goal)
		}
		return nil
	})
}

// verifyAccepted checks that a node accepts every token.
func verifyAccepted(t *testing.T, url string, bearers map[string]string) {
	t.Helper()
	for name, bearer := range bearers {
		if status, body, err := programtest.Send(http.MethodGet, url+authenticate, bearer); err != nil || status != http.StatusOK {
			t.Fatalf("%s was acknowledged and is refused at %s: %v %d %s", name, url, err, status, body)
		}
	}
}

// deleteAll deletes the tokens, and checks that each exists.
func deleteAll(t *testing.T, url string, bearers map[string]string) {
	t.Helper()
	for name := range bearers {
		if status, body, err := programtest.Send(http.MethodDelete, url+tokensPath+name, ""); err != nil || status != http.StatusOK {
			t.Fatalf("%s was acknowledged and is gone: %v %d %s", name, err, status, body)
		}
	}
}

func TestTheLeaderIsKilledInTheMiddleOfCreates(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	nodes := programtest.StartThree(t)
	for round := range 2 {
		leader := programtest.LeaderOf(t, nodes, nodes[0].Ready())
		var survivors []string
		for _, p := range nodes {
			if p != leader {
				survivors = append(survivors, p.Ready())
			}
		}
		c := startCreators(survivors, 8)
		c.wait(t, 100)
		leader.Kill()
		c.wait(t, 100) // through the next leader
		bearers, refused := c.stop()
		// A node repeats a create that the killed leader may have committed. The proposal ID
		// identifies it, so that no client gets "already exists".
		for _, r := range refused {
			t.Errorf("round %d: a create at a survivor was refused: %s", round, r)
		}
		for _, url := range survivors {
			verifyAccepted(t, url, bearers)
		}
		deleteAll(t, survivors[0], bearers)
		leader.Start()
		programtest.WaitGreen(t, leader.Ready(), 3)
	}
}

func TestEveryAcknowledgedWriteSurvivesTheDeathOfAllNodes(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	nodes := programtest.StartThree(t)
	for range 2 {
		var urls []string
		for _, p := range nodes {
			urls = append(urls, p.Ready())
		}
		deleted := programtest.MustClient(t, urls[1], "token", "create", fleetServer+"/deleted")
		programtest.MustClient(t, urls[2], "token", "revoke", fleetServer, "deleted")
		c := startCreators(urls, 4)
		c.wait(t, 100)
		var killing sync.WaitGroup
		for _, p := range nodes {
			killing.Go(p.Kill)
		}
		killing.Wait()
		bearers, _ := c.stop()
		for _, p := range nodes {
			p.Start()
		}
		for _, p := range nodes {
			url := p.Ready()
			verifyAccepted(t, url, bearers)
			if status, _, err := programtest.Send(http.MethodGet, url+authenticate, deleted); err != nil || status != http.StatusUnauthorized {
				t.Errorf("a token that was deleted before the crash: %v %d", err, status)
			}
		}
		url := nodes[0].Ready()
		programtest.WaitGreen(t, url, 3)
		deleteAll(t, url, bearers)
	}
}

func TestANodeSurvivesSIGHUPAndSIGPIPE(t *testing.T) {
	t.Parallel()
	p := programtest.NewProcess(t, "node1")
	p.Start()
	url := p.Ready()
	if err := p.Cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	testkit.Eventually(t, "a line about the signal", func() error {
		if !p.Logged("SIGHUP ignored") {
			return errors.New("there is none")
		}
		return nil
	})
	if status, body, err := programtest.Send(http.MethodGet, url+authenticate, ""); err != nil || status != http.StatusOK {
		t.Errorf("after SIGHUP: %d %s, %v", status, body, err)
	}
	if err := p.Stderr.Close(); err != nil { // each further line of the log causes a SIGPIPE
		t.Fatal(err)
	}
	if code := p.Terminate(); code != exit.OK {
		t.Errorf("without a reader of the log: exit code %d", code)
	}
}

func TestABootstrapThatIsKilledAtAnyPointCanBeRepeated(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	chance := rand.New(rand.NewPCG(seed, 0))
	for range 4 {
		p := programtest.NewProcess(t, "node0")
		for range 3 {
			p.Start()
			select {
			case <-p.Gone:
			case <-time.After(time.Duration(chance.IntN(1500)) * time.Millisecond):
			}
			p.Kill()
		}
		p.Start()
		url := p.Ready()
		if status, body, err := programtest.Send(http.MethodGet, url+"/", ""); err != nil || status != http.StatusOK {
			t.Errorf("the first password is not accepted: %v %d %s", err, status, body)
		}
		if p.Terminate() != exit.OK {
			t.Error("the node did not stop cleanly")
		}
	}
}

func TestAClusterIsBuiltAndRunByHand(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	nodes := []*programtest.Process{programtest.NewProcess(t, "node0"), programtest.NewProcess(t, "node1"), programtest.NewProcess(t, "node2")}
	nodes[0].Start("--bootstrap")
	url := nodes[0].Ready()

	token := programtest.MustClient(t, url, "node", "join-token")
	if strings.ContainsAny(token, " \n") || token == "" {
		t.Fatalf("join-token prints more than the token: %q", token)
	}
	nodes[1].Start("--join", token)
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte(programtest.MustClient(t, url, "node", "join-token")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	nodes[2].Start("--join-file", file)
	for _, p := range nodes {
		p.Ready()
	}
	programtest.WaitGreen(t, url, 3)

	bearer := programtest.MustClient(t, nodes[1].Ready(), "token", "create", fleetServer+"/ci")
	if !strings.HasPrefix(bearer, fleetServerMin) || strings.Contains(bearer, "\n") {
		t.Errorf("token create prints %q", bearer)
	}
	if status, _, err := programtest.Send(http.MethodGet, nodes[2].Ready()+authenticate, bearer); err != nil || status != http.StatusOK {
		t.Errorf("the token at another node: %v %d", err, status)
	}
	if o := programtest.Client(t, url, "token", "create", fleetServer+"/ci"); o.Code != exit.Failed || !strings.Contains(o.Stderr, "already exists") {
		t.Errorf("create again: %d %s", o.Code, o.Stderr)
	}
	if list := programtest.MustClient(t, url, "token", "list", fleetServer); !strings.Contains(list, "ci") {
		t.Errorf("token list: %s", list)
	}
	inspected := programtest.MustClient(t, url, "token", "inspect", fleetServer, "--all-nodes")
	for _, p := range nodes {
		if !strings.Contains(inspected, p.Name) {
			t.Errorf("inspect does not show %s:\n%s", p.Name, inspected)
		}
	}
	programtest.MustClient(t, url, "token", "revoke", fleetServer, "ci")
	if o := programtest.Client(t, url, "token", "revoke", fleetServer, "ci"); o.Code != exit.Failed {
		t.Errorf("revoke again: exit code %d", o.Code)
	}

	// A unit file still names the token file after the file was deleted.
	if code := nodes[2].Terminate(); code != exit.OK {
		t.Errorf("SIGTERM ends the node with %d", code)
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	nodes[2].Start("--join-file", file)
	nodes[2].Ready()
	programtest.WaitGreen(t, url, 3)

	if o := programtest.Client(t, url, "node", "transfer-leadership", "node2"); o.Code != exit.OK {
		t.Fatal(o.Stderr)
	}
	if leader := programtest.LeaderOf(t, nodes, url); leader != nodes[2] {
		t.Errorf("%s leads after the transfer to node2", leader.Name)
	}
	if o := programtest.Client(t, url, "ready"); o.Code != exit.OK {
		t.Errorf("ready: %d %s", o.Code, o.Stderr)
	}
	if ca := programtest.MustClient(t, url, "ca", "cert"); !strings.Contains(ca, "BEGIN CERTIFICATE") {
		t.Errorf("ca cert: %s", ca)
	}
	programtest.MustClient(t, nodes[1].Ready(), "node", "remove", "node2")
	<-nodes[2].Gone
	if code := nodes[2].Cmd.ProcessState.ExitCode(); code != exit.Failed {
		t.Errorf("the removed node ends with %d", code)
	}
	programtest.MustClient(t, nodes[1].Ready(), "node", "leave")
	<-nodes[1].Gone
	if code := nodes[1].Cmd.ProcessState.ExitCode(); code != exit.OK {
		t.Errorf("the node that left ends with %d", code)
	}
	// Not green: after a removal, the cluster waits ten minutes for a replacement.
	programtest.MustClient(t, url, "health", "--wait-for-status", "yellow", "--wait-for-nodes", "1")
	if o := programtest.Client(t, url, "node", "leave"); o.Code != exit.Failed || !strings.Contains(o.Stderr, "last voter") {
		t.Errorf("the last node may leave: %d %s", o.Code, o.Stderr)
	}
	if code := nodes[0].Terminate(); code != exit.OK {
		t.Errorf("SIGTERM ends the node with %d", code)
	}
	if o := programtest.Client(t, url, "ready"); o.Code != exit.Failed {
		t.Errorf("ready of a stopped node: exit code %d", o.Code)
	}
	for _, p := range nodes {
		if p.Logged(bearer) || p.Logged(token) || p.Logged(programtest.Password) {
			t.Errorf("the log of %s holds a secret", p.Name)
		}
	}
}

func TestTheRunningNodeReloadsItsFileTokens(t *testing.T) {
	t.Parallel()
	p := programtest.NewProcess(t, "node0")
	p.Start()
	url := p.Ready()
	// Orchestrators call the program by the name of Elasticsearch's tool.
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	tool := filepath.Join(t.TempDir(), "elasticsearch-service-tokens")
	if err := os.Symlink(self, tool); err != nil {
		t.Skipf("symbolic links cannot be made here: %v", err)
	}
	run := func(args ...string) string {
		t.Helper()
		cmd := exec.Command(tool, args...)
		cmd.Env = programtest.Environ("JETON_PATH_CONF=" + filepath.Join(p.Dir, "config"))
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v: %v", args, err)
		}
		return string(out)
	}
	printed := run("create", fleetServer, "my-token")
	bearer, ok := strings.CutPrefix(strings.TrimSuffix(printed, "\n"), "SERVICE_TOKEN elastic/fleet-server/my-token = ")
	if !ok {
		t.Fatalf("create prints %q", printed)
	}
	testkit.Eventually(t, "the file token to be live", func() error {
		status, body, err := programtest.Send(http.MethodGet, url+authenticate, bearer)
		if err == nil && status != http.StatusOK {
			err = fmt.Errorf("%d %s", status, body)
		}
		return err
	})
	if listed := run("list"); listed != "elastic/fleet-server/my-token\n" {
		t.Errorf("list prints %q", listed)
	}
	if out := run("delete", fleetServer, "my-token"); out != "" {
		t.Errorf("delete prints %q", out)
	}
	testkit.Eventually(t, "the file token to be gone", func() error {
		status, _, err := programtest.Send(http.MethodGet, url+authenticate, bearer)
		if err == nil && status != http.StatusUnauthorized {
			err = fmt.Errorf("status %d", status)
		}
		return err
	})
}

// transportAddress is the address for other nodes.
func transportAddress(p *programtest.Process) string {
	return "127.0.0.1:" + transportPort(p)
}

// Nodes that first started without settings have each bootstrapped a cluster, which later
// settings do not change. Their logs say how to make them one cluster.
func TestNodesThatStartedAsSeparateClustersSayHowToFormOne(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	first, second := programtest.NewProcess(t, "node0"), programtest.NewProcess(t, "node1")
	secret := filepath.Join(t.TempDir(), "join_secret")
	if err := os.WriteFile(secret, []byte(strings.Repeat("0123456789abcdef", 2)), 0o600); err != nil {
		t.Fatal(err)
	}
	formation := []string{
		"-E", "cluster.initial_master_nodes=node0,node1", "-E", "cluster.join_secret_file=" + secret,
		"-E", "discovery.seed_hosts=" + transportAddress(first) + "," + transportAddress(second),
	}
	for _, p := range []*programtest.Process{first, second} {
		p.Start()
		p.Ready()
		p.WaitLogged("this node creates a new cluster: path.data is empty, and nothing names a cluster to join")
		p.Terminate()
	}
	for _, p := range []*programtest.Process{first, second} {
		p.Start(formation...)
		url := p.Ready()
		p.WaitLogged("this node continues as a member of the cluster [jeton]")
		p.WaitLogged("this node is the only member of its cluster. cluster.initial_master_nodes and discovery.seed_hosts do not change that")
		if p == second {
			p.WaitLogged("node0 at " + transportAddress(first) + " is a member of another cluster, [jeton] (")
			if o := programtest.Client(t, url, "health"); !strings.Contains(o.Stdout, "yellow") || !strings.Contains(o.Stderr, "is a member of another cluster") {
				t.Errorf("health: %+v", o)
			}
		}
	}
	second.Terminate()
	if err := os.RemoveAll(filepath.Join(second.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	second.Start(formation...)
	second.WaitLogged("this node has joined the cluster [jeton]")
	second.Ready()
	programtest.WaitGreen(t, first.Ready(), 2)
}

// A refused token stays in path.data. The log says how to replace it.
func TestANodeWhoseJoinTokenIsRefusedSaysWhatToDo(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	first, second, third := programtest.NewProcess(t, "node0"), programtest.NewProcess(t, "node1"), programtest.NewProcess(t, "node2")
	first.Start("--bootstrap")
	token := programtest.MustClient(t, first.Ready(), "node", "join-token")
	second.Start("--join", token)
	second.Ready()
	third.Start("--join", token)
	for range 2 { // first with --join, then without
		<-third.Gone
		third.WaitLogged("and pass it to --join")
		third.ForgetLog()
		third.Start()
	}
	<-third.Gone
	third.Start("--join", programtest.MustClient(t, first.Ready(), "node", "join-token"))
	third.Ready()

	// A member ignores a join token, and logs that.
	third.Terminate()
	third.Start("--join", token)
	third.Ready()
	third.WaitLogged(`"options for the first start have no effect on a member","ignored":"--join, ELASTIC_PASSWORD`)
}
