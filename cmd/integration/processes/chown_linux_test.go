package processes_test

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// startUnprivileged starts the node as the user 54321.
func startUnprivileged(p *programtest.Process, flags ...string) {
	cmd := programtest.Command(p.T, slices.Concat([]string{"start", "--config", filepath.Join(p.Dir, "config"), "-E", "node.name=" + p.Name,
		"-E", "path.data=" + filepath.Join(p.Dir, "data"), "-E", "logger.format=json"}, p.Ports, flags)...)
	cmd.Path, cmd.Dir = "/proc/self/exe", p.Dir // only root may enter the directory of the test binary
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 54321, Gid: 54321}}
	p.Run(cmd)
}

func TestNodesSayThatTheyCannotStartAgainAfterAChown(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can run a node as a different user")
	}
	t.Parallel()
	testkit.Long(t)
	chown := func(owner, path string) {
		if output, err := exec.Command("chown", "-R", owner, path).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
	}
	home, err := os.MkdirTemp("", "chown") // only root may enter the parent of t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	taken := map[string]string{"node0": "data", "node1": "config", "node2": "data/raft/raft.db"}
	var nodes []*programtest.Process
	var join []string
	for _, name := range []string{"node0", "node1", "node2"} {
		p := programtest.NewProcess(t, name)
		p.Dir, nodes = filepath.Join(home, name), append(nodes, p)
		if err := os.MkdirAll(filepath.Join(p.Dir, "config"), 0o700); err != nil {
			t.Fatal(err)
		}
		chown("54321", p.Dir)
		if err := os.Chmod(home, 0o755); err != nil {
			t.Fatal(err)
		}
		startUnprivileged(p, join...)
		join = []string{"--join", strings.TrimSpace(programtest.MustClient(t, p.Ready(), "node", "join-token"))}
	}
	url := nodes[0].Ready()
	programtest.WaitGreen(t, url, 3)
	status := func() string { return programtest.Client(t, url, "status", "-o", "json").Text() }
	explanation := func(p *programtest.Process) []string {
		top, _, _ := strings.Cut(taken[p.Name], "/")
		return []string{filepath.Join(p.Dir, taken[p.Name]) + " belongs to root", "runs as 54321", "chown -R 54321 " + filepath.Join(p.Dir, top)}
	}

	for _, p := range nodes {
		chown("root", filepath.Join(p.Dir, taken[p.Name]))
	}
	defer func() {
		if t.Failed() {
			t.Log(programtest.Client(t, url, "status").Text())
		}
	}()
	for _, p := range nodes {
		for _, want := range append(explanation(p), p.Name+" cannot start again", "majority_at_risk") {
			testkit.Eventually(t, want, func() bool { return strings.Contains(status(), want) })
		}
		_, metrics, err := programtest.SendAs(http.MethodGet, p.Ready()+"/metrics", "elastic", programtest.Password, "")
		if err != nil {
			t.Fatal(err)
		}
		testkit.WantIn(t, metrics, "jeton_restart_blocked 1", "jeton_damaged 0", "jeton_repair_timestamp_seconds 0")
	}
	programtest.MustClient(t, url, "token", "create", fleetServer+"/meanwhile")

	for _, p := range nodes[:2] {
		p.Terminate()
		p.ForgetLog()
		startUnprivileged(p)
		testkit.Eventually(t, "the start to fail", p.HasEnded)
		testkit.WantIn(t, strings.Join(p.LogLines(0), "\n"), explanation(p)...)
		chown("54321", p.Dir)
		startUnprivileged(p)
		p.Ready()
	}
	chown("54321", filepath.Join(nodes[2].Dir, taken["node2"])) // a running node needs no restart
	programtest.WaitGreen(t, url, 3)
	if report := status(); strings.Contains(report, "repaired") {
		t.Errorf("a node has repaired itself: %s", report)
	}
}
