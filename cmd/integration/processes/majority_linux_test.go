package processes_test

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/disktest"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

const procedureLink = "recovery.md#recover-from-a-lost-majority"

// These stories type the commands of "Recover from a lost majority", and decide as its prose says.

func TestALostMajorityWithFullDisksOnlyNeedsRoom(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	disktest.InNamespace(t, func(t *testing.T) {
		o := newOutage(t)
		var disks []disktest.Disk
		for _, s := range o.servers {
			disks = append(disks, disktest.Tmpfs(t, s.data(), 128<<20))
		}
		o.form()
		o.addFileUser()
		o.revoke()
		var makeRoom []func()
		for _, disk := range disks {
			makeRoom = append(makeRoom, disk.Fill(t))
		}
		node0 := o.servers[0]
		hasRoom := func(s server) bool { return !s.Logged("raft.db: no space left on device") }
		testkit.EventuallyWithin(t, 3*programtest.Patience, "two logs to fill", func() bool {
			for _, s := range o.servers {
				s.addEntries()
			}
			return len(slices.DeleteFunc(slices.Clone(o.servers), hasRoom)) >= 2
		})
		// The third journal can have some blocks left, so its node would lead without committing anything. After a
		// crash, that journal takes no further entry.
		for _, s := range o.servers {
			if hasRoom(s) {
				s.Kill()
				s.start()
			}
		}
		testkit.EventuallyWithin(t, 3*programtest.Patience, "the disks to stop the cluster", func() bool {
			return strings.Contains(o.try(node0, showStatus).Stdout, "the cluster has no leader")
		})

		o.awaitStatus(node0, "the cluster has no leader", "at node1 is nearly full", "at node2 is nearly full")
		for i, s := range o.servers[1:] {
			s.WaitLogged("no space left on device")
			testkit.WantIn(t, o.run(s, showDisk), "100%")
			makeRoom[i+1]()
		}
		o.awaitStatus(node0, "its leader is node", "at node0 is nearly full") // so the procedure ends here
		makeRoom[0]()

		o.wantHealthy()
		for _, s := range o.servers {
			if s.HasEnded() {
				t.Errorf("%s has stopped", s.Name)
			}
		}
	})
}

// Only the emptied nodes know of the revocation, and one of them cannot save its state at first.
func TestALostMajorityThatWasEmptiedWhileItRanKeepsItsState(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	o := newOutage(t)
	o.form()
	o.addFileUser()
	node0, node1, node2 := o.servers[0], o.servers[1], o.servers[2]
	node0.Terminate()
	o.revoke()
	o.must(node1, "rm -rf /var/lib/jeton/*")
	o.must(node2, "cd /var/lib/jeton; touch raft.saved; find . -mindepth 1 -maxdepth 1 ! -name raft.saved -exec rm -rf {} +")
	node1.WaitLogged("has saved its state")
	node2.WaitLogged("only in memory")
	o.awaitStatus(node1, "a majority of the voters: the data of this node is damaged")

	o.run(node0, startStopped)
	o.awaitStatus(node0, "the cluster has no leader", "data is damaged or empty")
	o.wantShown(node2, checkMemory)
	o.must(node2, "rm /var/lib/jeton/raft.saved")
	testkit.Eventually(t, "node2 to save its state", func() bool { return o.run(node2, checkMemory) == "has saved its state\n" })
	o.runEverywhere(stopAndCopy)
	chosen := o.choose()
	if chosen == node0 {
		t.Fatal("the procedure chooses the node that missed the revocation")
	}
	o.recoverFrom(chosen)

	o.wantHealthy()
}

// The operator also empties the only good node by mistake, and needs its archive.
func TestALostMajorityThatRestartedEmptyRejoins(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	o := newOutage(t)
	o.form()
	o.addFileUser()
	o.revoke()
	node0 := o.servers[0]
	for _, s := range o.servers[1:] {
		s.Kill()
	}
	for _, s := range o.servers[1:] {
		o.must(s, "rm -r /var/lib/jeton/*")
		s.start()
	}

	o.awaitStatus(node0, "the cluster has no leader", "data is damaged or empty")
	for _, s := range o.servers {
		if found := o.run(s, checkMemory); found != "" {
			t.Errorf("the check at %s prints %q", s.Name, found)
		}
	}
	o.runEverywhere(stopAndCopy)
	if chosen := o.choose(); chosen != node0 {
		t.Fatalf("the procedure chooses %s", chosen.Name)
	}
	o.must(node0, "touch /var/lib/jeton/raft/newer-than-the-archive")
	if o.try(node0, emptyNode).Code == 0 {
		t.Fatal("a file that the archive lacks was deleted")
	}
	o.must(node0, "rm /var/lib/jeton/raft/newer-than-the-archive")
	o.run(node0, emptyNode)
	if o.try(node0, stopAndCopy).Code == 0 {
		t.Error("repeating the copy overwrites the archive")
	}
	o.must(node0, lastBlock(documented(t, "docs/reference/cluster.md", "Recovery"), "sh"))
	o.recoverFrom(node0)

	o.wantHealthy()
}

// The cluster has no file user yet.
func TestALostMajorityOfTwoMachinesIsReplaced(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	o := newOutage(t)
	o.form()
	o.revoke()
	node0, lost := o.servers[0], o.servers[1:]
	o.lose(lost) // a new machine will get the same /etc/jeton
	testkit.Eventually(t, "the break-glass user to get a 503", func() bool {
		return strings.Contains(o.shell(node0, "jeton status").Stderr, "HTTP 503")
	})
	testkit.WantIn(t, o.shell(node0, "jeton status").Stderr, "run: jeton docs docs/operate/"+procedureLink)

	o.run(node0, createFileUser)
	o.awaitStatus(node0, "the cluster has no leader", "critical: node1 is unreachable", "critical: node2 is unreachable")
	o.wantShown(node0, showStatus)
	runbook, _ := commandtest.RunbookOfAlert(t, "JetonNoLeader")
	testkit.WantIn(t, commandtest.RunbookOfFinding(t, o.run(node0, showStatus), "the cluster has no leader"), runbook, procedureLink)
	o.run(node0, startStopped)
	o.run(node0, showDisk)
	o.run(node0, checkMemory)
	o.run(node0, stopAndCopy)
	if info, err := os.Stat(filepath.Join(node0.Dir, "jeton-data.tar")); err != nil || info.Mode() != 0o600 {
		t.Errorf("the archive is %v: %v", info, err)
	}
	o.wantShown(node0, showSurvivor)
	o.run(node0, recoverNode)
	if o.try(node0, emptyNode).Code == 0 {
		t.Fatal("the command for the other nodes empties the recovered node")
	}
	o.copyFileUsers()
	for _, s := range lost {
		o.run(s, startEmpty)
	}
	o.cleanUp(node0)

	o.wantHealthy()
	if len(o.untyped) > 0 {
		t.Errorf("this story leaves out the blocks %v", slices.Collect(maps.Keys(o.untyped)))
	}
}

// blockID names a code block of the procedure by its step, and by its position in that step.
type blockID struct{ step, position int }

var (
	createFileUser = blockID{1, 0}
	showStatus     = blockID{1, 1}
	startStopped   = blockID{2, 0}
	showDisk       = blockID{3, 0}
	checkMemory    = blockID{5, 0}
	stopAndCopy    = blockID{6, 0}
	showSurvivor   = blockID{7, 0}
	recoverNode    = blockID{8, 0}
	emptyNode      = blockID{9, 0}
	startEmpty     = blockID{9, 1}
	forgetCluster  = blockID{11, 0}
	deleteCopies   = blockID{11, 1}
)

// block has commands, and the output that the page shows for them.
type block struct{ commands, output string }

var numberedStep = regexp.MustCompile(`(?m)^\*\*\d+\. `)

func readProcedure(t *testing.T) map[blockID]block {
	t.Helper()
	blocks := map[blockID]block{}
	for step, text := range numberedStep.Split(documented(t, "docs/operate/recovery.md", "Recover from a lost majority"), -1) {
		for position, found := range codeBlock.FindAllStringSubmatch(text, -1) {
			b := block{commands: found[2]}
			if found[1] == "console" {
				b.commands, b.output, _ = strings.Cut(strings.TrimPrefix(found[2], "$ "), "\n")
			}
			blocks[blockID{step, position}] = b
		}
	}
	return blocks
}

// server is a node's machine. Its directory stands for /root, and contains those for /etc/jeton and /var/lib/jeton.
type server struct{ *programtest.Process }

func (s server) config() string { return filepath.Join(s.Dir, "config") }
func (s server) data() string   { return filepath.Join(s.Dir, "data") }

func (s server) isRunning() bool { return s.Cmd != nil && !s.HasEnded() }

// addEntries uses up the journal and the free pages of the logs, for as long as the node takes changes. A full disk
// refuses no revocation, and even that of an unknown token is an entry.
func (s server) addEntries() {
	admin, err := client.New(client.Config{
		URL: "https://" + s.HTTPAddress, CAFile: filepath.Join(s.data(), "ca.crt"), User: "elastic", Password: programtest.Password,
	})
	if err != nil {
		s.T.Fatal(err)
	}
	for range 600 {
		if err := admin.RevokeToken(testkit.Within(s.T, time.Second), "shop/web", rand.Text()); !errors.Is(err, client.ErrNotFound) {
			return
		}
	}
}

func (s server) start(flags ...string) {
	s.Run(programtest.Command(s.T, append([]string{"start", "--config", s.config()}, flags...)...))
}

// outage is a cluster of three servers, with the settings of docs/operate/cluster.md, and its operator.
type outage struct {
	t               *testing.T
	path            string
	servers         []server
	blocks, untyped map[blockID]block
	valid, revoked  string // tokens
}

func newOutage(t *testing.T) *outage {
	t.Helper()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("bash is not installed")
	}
	o := &outage{t: t, path: installed(t), blocks: readProcedure(t)}
	o.untyped = maps.Clone(o.blocks)
	var seeds []string
	for i := range 3 {
		s := server{programtest.NewProcess(t, "node"+strconv.Itoa(i))}
		o.servers, seeds = append(o.servers, s), append(seeds, strconv.Quote(s.TransportAddress))
	}
	secret := rand.Text() + rand.Text()
	for _, s := range o.servers {
		_, httpPort, _ := net.SplitHostPort(s.HTTPAddress)
		_, transportPort, _ := net.SplitHostPort(s.TransportAddress)
		testkit.WriteFile(t, filepath.Join(s.config(), "join_secret"), secret)
		testkit.WriteFile(t, filepath.Join(s.config(), "jeton.yml"), fmt.Sprintf(`
cluster.name: production
node.name: %s
path.data: %s
http.port: %s
transport.port: %s
discovery.seed_hosts: [%s]
cluster.join_secret_file: join_secret
request.timeout: 10s
xpack.security.audit.enabled: true
xpack.security.http.ssl.enabled: true
xpack.security.authc.password_hashing.algorithm: bcrypt4
`, s.Name, s.data(), httpPort, transportPort, strings.Join(seeds, ", ")))
	}
	return o
}

// form starts the cluster, and creates two tokens.
func (o *outage) form() {
	o.t.Helper()
	o.formEmpty()
	node0 := o.servers[0]
	o.must(node0, "jeton account create shop/web")
	o.valid = strings.TrimSpace(o.must(node0, "jeton token create shop/web/valid"))
	o.revoked = strings.TrimSpace(o.must(node0, "jeton token create shop/web/revoked"))
}

func (o *outage) formEmpty() {
	o.t.Helper()
	for _, s := range o.servers {
		s.start("-E", "cluster.initial_master_nodes=node0,node1,node2")
	}
	for _, s := range o.servers {
		s.Ready()
	}
	o.must(o.servers[0], "jeton health --wait-for-status green --wait-for-nodes 3")
}

// addFileUser creates the operators' file user before the outage.
func (o *outage) addFileUser() {
	o.t.Helper()
	o.run(o.servers[0], createFileUser)
	o.copyFileUsers()
}

func (o *outage) copyFileUsers() {
	o.t.Helper()
	for _, s := range o.servers[1:] {
		o.must(s, "cp "+o.servers[0].config()+"/users* /etc/jeton")
	}
}

// revoke retries, because the leader may just have stopped.
func (o *outage) revoke() {
	o.t.Helper()
	testkit.Eventually(o.t, "the revocation", func() bool {
		result := o.shell(o.servers[1], "jeton token revoke shop/web/revoked --detailed-exit-codes")
		return result.Code == 0 || result.Code == 3 // an earlier attempt has succeeded
	})
}

// localize replaces the page's paths and addresses.
func (o *outage) localize(s server, text string) string {
	return strings.NewReplacer("/etc/jeton", s.config(), "/var/lib/jeton", s.data(), "/root", s.Dir,
		"10.0.0.1:9200", s.HTTPAddress, "10.0.0.2:9300", o.servers[1].TransportAddress).Replace(text)
}

// shell runs commands on a server, as the user elastic unless they name a different user. All users have the same password.
func (o *outage) shell(s server, commands string) programtest.Outcome {
	o.t.Helper()
	testkit.WriteFile(o.t, filepath.Join(s.Dir, "journal"), strings.Join(s.LogLines(0), "\n"))
	cmd := exec.Command("bash", "-ec", "journalctl() { cat journal; }\n"+o.localize(s, commands))
	cmd.Dir, cmd.Stdin = s.Dir, strings.NewReader(strings.Repeat(programtest.Password+"\n", 2))
	cmd.Env = programtest.Environ("PATH="+o.path, "JETON_URL=https://"+s.HTTPAddress,
		"JETON_CACERT="+filepath.Join(s.data(), "ca.crt"), "JETON_PASSWORD="+programtest.Password)
	return programtest.Finish(o.t, cmd)
}

func (o *outage) must(s server, commands string) string {
	o.t.Helper()
	result := o.shell(s, commands)
	if result.Code != 0 {
		o.t.Fatalf("on %s, this fails:\n%s\n%s", s.Name, commands, result.Text())
	}
	return result.Stdout
}

var systemctlLine = regexp.MustCompile(`(?m)^systemctl .*\n`)

// try types a block on a server. The test takes the place of systemd.
func (o *outage) try(s server, id blockID) programtest.Outcome {
	o.t.Helper()
	b, exists := o.blocks[id]
	if !exists {
		o.t.Fatalf("the procedure has no block %+v", id)
	}
	delete(o.untyped, id)
	systemctl := systemctlLine.FindString(b.commands)
	if systemctl == "" {
		return o.shell(s, b.commands)
	}
	before, after, _ := strings.Cut(b.commands, systemctl)
	o.must(s, before)
	switch strings.TrimSpace(systemctl) {
	case "systemctl start jeton", "systemctl enable --now jeton":
		if !s.isRunning() {
			s.start()
		}
	case "systemctl disable --now jeton":
		if s.isRunning() {
			s.Terminate()
		}
	default:
		o.t.Fatalf("the test does not know %s", systemctl)
	}
	return o.shell(s, after)
}

// run types a block that must succeed, and returns its output.
func (o *outage) run(s server, id blockID) string {
	o.t.Helper()
	result, want := o.try(s, id), 0
	if strings.Contains(result.Stdout, "  critical: ") { // a finding of jeton status
		want = 1
	}
	if result.Code != want {
		o.t.Fatalf("on %s, step %d fails:\n%s\n%s", s.Name, id.step, o.blocks[id].commands, result.Text())
	}
	return result.Stdout
}

func (o *outage) runEverywhere(id blockID) {
	o.t.Helper()
	for _, s := range o.servers {
		o.run(s, id)
	}
}

// wantShown compares a block's output with the page.
func (o *outage) wantShown(s server, id blockID) {
	o.t.Helper()
	testkit.Eventually(o.t, "the page's output", func() error {
		if want, got := o.localize(s, o.blocks[id].output), o.run(s, id); !showsOutput(want, got) {
			return fmt.Errorf("step %d shows\n%s\nbut the output is\n%s", id.step, want, got)
		}
		return nil
	})
}

// awaitStatus repeats step 1 until the report has all the parts.
func (o *outage) awaitStatus(s server, parts ...string) {
	o.t.Helper()
	var report string
	testkit.Eventually(o.t, fmt.Sprintf("a status with %q", parts), func() error {
		report = o.try(s, showStatus).Text()
		words := spaces.ReplaceAllString(report, " ")
		if slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(words, part) }) {
			return errors.New(report)
		}
		return nil
	})
	o.t.Logf("jeton status at %s:\n%s", s.Name, report)
}

var lastPosition = regexp.MustCompile(`last term, index +(\d+), (\d+)`)

// choose returns the server with the highest term, and then the highest index.
func (o *outage) choose() (best server) {
	o.t.Helper()
	var bestTerm, bestIndex int
	for _, s := range o.servers {
		result := o.try(s, showSurvivor)
		if result.Code != 0 {
			o.t.Logf("%s cannot be recovered: %s", s.Name, result.Stderr)
			continue
		}
		position := lastPosition.FindStringSubmatch(result.Stdout)
		term, _ := strconv.Atoi(position[1])
		index, _ := strconv.Atoi(position[2])
		if cmp.Or(cmp.Compare(term, bestTerm), cmp.Compare(index, bestIndex)) > 0 {
			best, bestTerm, bestIndex = s, term, index
		}
	}
	if best.Process == nil {
		o.t.Fatal("no node can be recovered")
	}
	return best
}

// recoverFrom follows the procedure from step 8.
func (o *outage) recoverFrom(chosen server) {
	o.t.Helper()
	o.run(chosen, recoverNode)
	for _, s := range o.servers {
		if s != chosen {
			o.run(s, emptyNode)
			o.must(s, "ls /var/lib/jeton/logs/*_changes_audit.json") // for step 10
			o.run(s, startEmpty)
		}
	}
	o.cleanUp(chosen)
}

func (o *outage) cleanUp(recovered server) {
	o.t.Helper()
	o.awaitStatus(recovered, "is green", "node0 voter", "node1 voter", "node2 voter")
	testkit.WantIn(o.t, o.must(recovered, "jeton fleet list"), "previous-cluster")
	o.run(recovered, forgetCluster)
	o.saveBackup(recovered)
	o.runEverywhere(deleteCopies)
	for _, s := range o.servers {
		if left := o.must(s, "find . -name '*before-recovery*' -o -name '*.tar' -o -name raft.saved"); left != "" {
			o.t.Errorf("these copies of keys remain on %s:\n%s", s.Name, left)
		}
	}
}

// wantHealthy checks that the cluster is green with three voters, and that every node knows both tokens.
func (o *outage) wantHealthy() {
	o.t.Helper()
	o.awaitStatus(o.servers[0], "is green", "node0 voter", "node1 voter", "node2 voter")
	for _, s := range o.servers {
		if result := o.authenticate(s, o.valid); result.Code != 0 {
			o.t.Errorf("%s refuses the valid token: %s", s.Name, result.Text())
		}
		if result := o.authenticate(s, o.revoked); !strings.Contains(result.Stderr, "HTTP 401") {
			o.t.Errorf("%s does not refuse the revoked token: %s", s.Name, result.Text())
		}
	}
}

// authenticate retries while the node is unavailable.
func (o *outage) authenticate(s server, token string) (result programtest.Outcome) {
	o.t.Helper()
	testkit.Eventually(o.t, s.Name+" to decide", func() bool {
		result = o.shell(s, "env -u JETON_PASSWORD jeton whoami --token "+token)
		return !strings.Contains(result.Stderr, "HTTP 503")
	})
	return result
}
