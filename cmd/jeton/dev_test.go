package main

import (
	"encoding/json"
	"errors"
	"jeton/node/settings"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// anyPorts are flags that ask for free ports.
func anyPorts(nodes int) devOptions {
	return devOptions{
		nodes:     nodes,
		http:      devPorts{flag: "http-port", given: true},
		transport: devPorts{flag: "transport-port", given: true},
	}
}

func TestNodesOfADevClusterShareNothing(t *testing.T) {
	dir := t.TempDir()
	plan, err := planDev(dir, anyPorts(0))
	if err != nil || len(plan) != 3 {
		t.Fatalf("%d nodes, %v", len(plan), err)
	}
	ports := map[int]bool{}
	for i, n := range plan {
		home := filepath.Join(dir, "node"+strconv.Itoa(i))
		if n.name != filepath.Base(home) || n.settings.NodeName != n.name || n.member {
			t.Errorf("%+v", n)
		}
		if n.settings.PathData != filepath.Join(home, "data") || n.configDir != filepath.Join(home, "config") {
			t.Errorf("%s is in %s and %s", n.name, n.settings.PathData, n.configDir)
		}
		if info, err := os.Stat(n.configDir); err != nil || info.Mode().Perm() != 0o700 {
			t.Errorf("config directory: %v, %v", info.Mode(), err)
		}
		if !n.settings.HTTPLoopback() || !n.settings.TransportLoopback() {
			t.Errorf("%s is reachable from outside", n.name)
		}
		ports[n.settings.HTTPPort], ports[n.settings.TransportPort] = true, true
	}
	if len(ports) != 6 || ports[0] {
		t.Errorf("ports %v", ports)
	}
}

func TestDevRestartsTheClusterInItsDirectory(t *testing.T) {
	before := filepath.Join(t.TempDir(), "before")
	first, err := planDev(before, anyPorts(2))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(first[1].settings.PathData, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(first[1].settings.PathData, "ca.crt"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	after := before + "-moved"
	if err := os.Rename(before, after); err != nil {
		t.Fatal(err)
	}
	o := anyPorts(0)
	o.http.given, o.transport.given = false, false
	again, err := planDev(after, o)
	if err != nil || len(again) != 2 {
		t.Fatalf("%d nodes, %v", len(again), err)
	}
	for i, n := range again {
		if n.settings.HTTPPort != first[i].settings.HTTPPort || n.settings.TransportPort != first[i].settings.TransportPort {
			t.Errorf("%s has other ports than before", n.name)
		}
		if !strings.HasPrefix(n.settings.PathData, after) {
			t.Errorf("%s looks for its data in %s", n.name, n.settings.PathData)
		}
	}
	if again[0].member || !again[1].member {
		t.Error("a node is a member if its data directory has a CA")
	}
	if more, err := planDev(after, anyPorts(3)); err != nil || len(more) != 3 {
		t.Errorf("%d nodes, %v", len(more), err)
	}
	if _, err := planDev(after, anyPorts(1)); err == nil || !strings.Contains(err.Error(), "has a cluster of 3 nodes") {
		t.Errorf("fewer nodes: %v", err)
	}
}

// The settings from an earlier release do not mention the token service.
func TestADevClusterHasTheTokenServiceUnlessItsSettingsSayOtherwise(t *testing.T) {
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Dir(devSettings(dir, 0)), 0o700); err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]bool{
		"": true,
		"node.name: node0\nhttp.port: 0\ntransport.port: 0\n":                          true,
		"xpack.security.authc.token.enabled: false\nhttp.port: 0\ntransport.port: 0\n": false,
	} {
		if file != "" {
			writeFile(t, devSettings(dir, 0), file)
		}
		plan, err := planDev(dir, anyPorts(1))
		if err != nil {
			t.Fatal(err)
		}
		if got := plan[0].settings.TokenService(); got != want {
			t.Errorf("%q: token service %v", file, got)
		}
		if err := os.Remove(devSettings(dir, 0)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestANodeOfADevClusterCanBeStartedByItself(t *testing.T) {
	plan, err := planDev(t.TempDir(), anyPorts(1))
	if err != nil {
		t.Fatal(err)
	}
	alone, warnings, err := settings.Load(plan[0].configDir, nil, nil)
	if err != nil || len(warnings) > 0 {
		t.Fatal(warnings, err)
	}
	if alone.NodeName != "node0" || alone.PathData != plan[0].settings.PathData || alone.HTTPBind() != plan[0].settings.HTTPBind() {
		t.Errorf("%+v", alone)
	}
}

func TestAPortInUseNamesTheFlagToChange(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	o := anyPorts(1)
	o.http.first = uint16(l.Addr().(*net.TCPAddr).Port)
	dir := t.TempDir()
	if _, err := planDev(dir, o); err == nil || !strings.Contains(err.Error(), "for node0 is in use: give another first port with --http-port, or 0") {
		t.Errorf("got %v", err)
	}
	if exists(filepath.Join(dir, "node0")) {
		t.Error("a failed plan leaves something behind")
	}
}

func TestAPortFlagComesBeforeThePreviousPortAndThatBeforeTheDefault(t *testing.T) {
	tests := []struct {
		ports             devPorts
		i, previous, want int
	}{
		{devPorts{first: 9200}, 2, 0, 9202},
		{devPorts{first: 9200}, 2, 9502, 9502},
		{devPorts{first: 9600, given: true}, 2, 9502, 9602},
		{devPorts{first: 0, given: true}, 2, 9502, 9502},
		{devPorts{first: 0, given: true}, 2, 0, 0},
	}
	for _, test := range tests {
		if got := test.ports.of(test.i, test.previous); got != test.want {
			t.Errorf("%+v: port %d", test, got)
		}
	}
}

func TestTheWelcomeHasLinesToCopy(t *testing.T) {
	var out strings.Builder
	w := welcome{
		Nodes:    []welcomeNode{{"node0", "http://127.0.0.1:9200"}, {"node1", "http://127.0.0.1:9201"}},
		Password: "it's", Curl: "curl", Export: "export JETON_URL=http://127.0.0.1:9200",
	}
	if err := w.write(&out); err != nil {
		t.Fatal(err)
	}
	const want = `A Jeton cluster with 2 nodes runs on this machine.
Ctrl-C stops it and deletes its data. To keep the data, start it with --data DIR.

  node0  http://127.0.0.1:9200
  node1  http://127.0.0.1:9201

  browser   http://127.0.0.1:9200/_console
  user      elastic
  password  it's

In another terminal, enter this line, so that jeton commands find the cluster:

  export JETON_URL=http://127.0.0.1:9200

Create a service account and a token, use the token at another node, and revoke it everywhere:

  jeton account create apps/ci
  TOKEN=$(jeton token create apps/ci build)
  curl -H "Authorization: Bearer $TOKEN" 'http://127.0.0.1:9201/_security/_authenticate?pretty'
  jeton token revoke apps/ci build
`
	if out.String() != want {
		t.Errorf("got\n%s", out.String())
	}
}

func TestTheWelcomeOfARestartedClusterSaysWhereThePasswordIs(t *testing.T) {
	var out strings.Builder
	w := welcome{Nodes: []welcomeNode{{"node0", "http://127.0.0.1:9200"}}, Data: "/d", File: "/d/initial_password"}
	if err := w.write(&out); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"cluster with 1 node runs", "Ctrl-C stops it. Its data stays in /d.\n", "as shown when this cluster first started, in /d/initial_password\n"} {
		if !strings.Contains(out.String(), part) {
			t.Errorf("no %q in\n%s", part, out.String())
		}
	}
}

func TestDevRunsAClusterAndItsLinesCanBeCopied(t *testing.T) {
	t.Parallel()
	cmd := command(t, "dev", "--http-port", "0", "--transport-port", "0")
	temporary := t.TempDir()
	cmd.Env = append(cmd.Env, "TMPDIR="+temporary, "PATH=")
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill() }()
	text := readUntil(t, stdout, "jeton token revoke")
	t.Logf("ready after %s", time.Since(began).Round(10*time.Millisecond))
	_, lines, _ := strings.Cut(text, "find the cluster:\n")
	export, use, _ := strings.Cut(lines, "Create a service account")
	_, use, _ = strings.Cut(use, "everywhere:\n")
	if _, err := exec.LookPath("curl"); err != nil {
		t.Log("no curl here: the line with it is not run")
		use = strings.ReplaceAll(use, "  curl", "  : curl")
	}
	shell := exec.Command("sh", "-ec", export+"\njeton status\n"+use)
	shell.Env = []string{runAsJeton + "=1", "PATH=" + os.Getenv("PATH")}
	o := finish(t, shell)
	if o.code != exitOK || !strings.Contains(o.stdout, "apps/ci/build was revoked") || !strings.Contains(o.stdout, "cluster jeton is green") {
		t.Errorf("the printed lines: %+v", o)
	}
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("Ctrl-C: %v", err)
	}
	if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("left behind in the temporary directory: %v %v", left, err)
	}
}

func TestDevStopsCleanlyWhenItsTerminalCloses(t *testing.T) {
	t.Parallel()
	cmd := command(t, "dev", "--nodes", "1", "--http-port", "0", "--transport-port", "0", "--verbose")
	temporary := t.TempDir()
	cmd.Env = append(cmd.Env, "TMPDIR="+temporary)
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	stderr, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(cmd.Start(), stderr.Close()); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill() }()
	readUntil(t, stdout, "jeton token revoke")
	if err := cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	defer time.AfterFunc(patience, func() { _ = cmd.Process.Kill() }).Stop()
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
	if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("left behind in the temporary directory: %v %v", left, err)
	}
}

// readUntil reads lines until one contains the text.
func readUntil(t *testing.T, r interface{ Read([]byte) (int, error) }, text string) string {
	t.Helper()
	found := make(chan string, 1)
	go func() {
		var all strings.Builder
		buffer := make([]byte, 4096)
		for {
			n, err := r.Read(buffer)
			all.Write(buffer[:n])
			if i := strings.Index(all.String(), text); i >= 0 && strings.Contains(all.String()[i:], "\n") || err != nil {
				found <- all.String()
				return
			}
		}
	}()
	select {
	case all := <-found:
		return all
	case <-time.After(patience):
		t.Fatalf("waited in vain for %q", text)
		return ""
	}
}

func TestDevHasTheTokenService(t *testing.T) {
	t.Parallel()
	cmd := command(t, "dev", "--nodes", "1", "--http-port", "0", "--transport-port", "0", "--data", t.TempDir())
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill() }()
	url := regexp.MustCompile(`http://127\.0\.0\.1:\d+`).FindString(readUntil(t, stdout, "jeton token revoke"))
	status, body, err := sendAs(http.MethodPost, url+"/_security/oauth2/token", "elastic", testPassword, `{"grant_type":"client_credentials"}`)
	if err != nil || status != http.StatusOK {
		t.Fatalf("a token of elastic's: %v %d %s", err, status, body)
	}
	var granted struct {
		Token string `json:"access_token"`
	}
	if err := json.Unmarshal([]byte(body), &granted); err != nil {
		t.Fatal(err)
	}
	if status, body, err := send(http.MethodGet, url+authenticate, granted.Token); err != nil || status != http.StatusOK {
		t.Errorf("the token: %v %d %s", err, status, body)
	}
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("Ctrl-C: %v", err)
	}
}
