package releases

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

const (
	patience = 2 * time.Minute
	password = "golden-elastic"
	whoAmI   = "/_security/_authenticate"
	grants   = "/_security/oauth2/token"
)

var elastic = basic("elastic", password)

func basic(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

// node is a directory and two ports, on which the program of any release can run.
type node struct {
	t               *testing.T
	name, dir       string
	http, transport string
	settings, env   []string
	process         *programtest.Process
	// others are further nodes that this node's commands, guards and proxies may use.
	others []*node
}

func newNode(t *testing.T, name string, settings ...string) *node {
	p := programtest.NewProcess(t, name)
	t.Cleanup(func() { // an upgrade is not damage
		if alarm := testkit.FirstAlarm(strings.Join(p.LogLines(0), "\n")); alarm != "" {
			t.Errorf("a false alarm in the log of %s: %s", name, alarm)
		}
	})
	return &node{t: t, name: name, dir: p.Dir, http: p.HTTPAddress, transport: p.TransportAddress, settings: settings, process: p}
}

// newCluster starts three nodes with the program.
func newCluster(t *testing.T, program string, settings ...string) []*node {
	return formCluster(program, newNodes(t, settings...))
}

func newNodes(t *testing.T, settings ...string) []*node {
	return []*node{newNode(t, "node0", settings...), newNode(t, "node1", settings...), newNode(t, "node2", settings...)}
}

func formCluster(program string, nodes []*node) []*node {
	nodes[0].bootstrap(program)
	for _, n := range nodes[1:] {
		n.start(program, "--join", nodes[0].command(program, "node", "join-token"))
	}
	nodes[0].waitGreen(program)
	return nodes
}

func (n *node) path(names ...string) string { return filepath.Join(n.dir, filepath.Join(names...)) }

// local returns the flags of the commands that work on the node's own files.
func (n *node) local() []string {
	_, httpPort, _ := net.SplitHostPort(n.http)
	_, transportPort, _ := net.SplitHostPort(n.transport)
	flags := []string{"--config", n.path("config")}
	for _, s := range append([]string{
		"node.name=" + n.name, "path.data=" + n.path("data"), "http.port=" + httpPort, "transport.port=" + transportPort,
		"xpack.security.http.ssl.enabled=true", "xpack.security.authc.password_hashing.algorithm=bcrypt4",
	}, n.settings...) {
		flags = append(flags, "-E", s)
	}
	return flags
}

// launch starts the program and does not wait for it.
func (n *node) launch(program string, args ...string) {
	n.t.Helper()
	cmd := exec.Command(program, slices.Concat([]string{"start"}, n.local(), args)...)
	cmd.Env = append([]string{"ELASTIC_PASSWORD=" + password}, n.env...)
	n.process.Run(cmd)
}

func (n *node) start(program string, args ...string) {
	n.t.Helper()
	n.launch(program, args...)
	n.waitReady()
}

// bootstrap creates a cluster. A node is ready a moment before it records its feature level, and
// earlier releases refuse changes in that moment. The first one has no levels, and reports none.
func (n *node) bootstrap(program string) {
	n.t.Helper()
	n.start(program, "--bootstrap")
	n.until("has the user elastic", func() bool { // the first release is ready as soon as it leads
		status, _ := n.try(elastic, http.MethodGet, whoAmI, "")
		return status == http.StatusOK
	})
	n.until("has recorded its feature level", func() bool { return n.clusterLevel() != 1 })
}

func (n *node) waitReady() {
	n.t.Helper()
	n.until("is ready", func() bool {
		if n.hasEnded() {
			n.t.Fatalf("%s has ended: %s", n.name, n.process.Cmd.ProcessState)
		}
		status, _ := n.try("", http.MethodGet, "/readyz", "")
		return status == http.StatusOK
	})
}

func (n *node) waitGreen(program string) {
	n.t.Helper()
	n.command(program, "health", "--wait-for-status", "green")
}

func (n *node) until(what string, holds func() bool) {
	n.t.Helper()
	testkit.EventuallyWithin(n.t, patience, "the moment when "+n.name+" "+what, holds)
}

func (n *node) hasEnded() bool { return n.process.HasEnded() }

// stop stops the node, if it runs.
func (n *node) stop() {
	if n.process.Cmd != nil && !n.hasEnded() {
		n.process.Terminate()
	}
}

// header is a further header of a request.
type header struct{ name, value string }

// try sends a request. The status is 0 if there was no response.
func (n *node) try(authorization, method, path, body string, headers ...header) (status int, response string) {
	ca, err := os.ReadFile(n.path("data", "ca.crt")) // a rotation changes it
	if err != nil {
		return 0, err.Error()
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return send(&tls.Config{RootCAs: roots}, authorization, method, "https://"+n.http+path, body, headers...)
}

func send(config *tls.Config, authorization, method, url, body string, headers ...header) (status int, response string) {
	req, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return 0, err.Error()
	}
	req.Header.Set("Content-Type", "application/json")
	if strings.HasPrefix(body, "grant_type=") {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if authorization != "" {
		req.Header.Set("Authorization", authorization)
	}
	for _, h := range headers {
		req.Header.Set(h.name, h.value)
	}
	client := http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	res, err := client.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = res.Body.Close() }()
	data, err := io.ReadAll(res.Body)
	if err != nil {
		return 0, err.Error()
	}
	return res.StatusCode, string(data)
}

// response has the fields of all responses that the tests read.
type response struct {
	Token        struct{ Value string }
	AccessToken  string `json:"access_token"`
	RefreshToken string `json:"refresh_token"`
	Found        bool
	Level        int
	Username     string
	Roles        []string
}

// as sends a request that must succeed.
func (n *node) as(authorization, method, path, body string) (r response) {
	n.t.Helper()
	status, text := n.try(authorization, method, path, body)
	if status != http.StatusOK {
		n.t.Fatalf("%s %s at %s: %d %s", method, path, n.name, status, text)
	}
	must(n.t, json.Unmarshal([]byte(text), &r))
	return r
}

func (n *node) do(method, path, body string) response {
	n.t.Helper()
	return n.as(elastic, method, path, body)
}

func tokenPath(account, name string) string {
	return "/_security/service/" + account + "/credential/token/" + name
}

// createToken returns the Authorization header of a new service token.
func (n *node) createToken(account, name, body string) string {
	n.t.Helper()
	return "Bearer " + n.do(http.MethodPost, tokenPath(account, name), body).Token.Value
}

func passwordGrant(user, password string) string {
	return fmt.Sprintf(`{"grant_type":"password","username":%q,"password":%q}`, user, password)
}

func refreshGrant(r response) string {
	return fmt.Sprintf(`{"grant_type":"refresh_token","refresh_token":%q}`, r.RefreshToken)
}

func (n *node) wantStatus(want int, what, authorization string) {
	n.t.Helper()
	if status, text := n.try(authorization, http.MethodGet, whoAmI, ""); status != want {
		n.t.Errorf("%s at %s: %d %s, want %d", what, n.name, status, text, want)
	}
}

// urls returns the value of JETON_URL.
func (n *node) urls() string {
	urls := "https://" + n.http
	for _, other := range n.others {
		urls += ",https://" + other.http
	}
	return urls
}

// tryCommand runs a command of the program against the node, in the node's directory.
func (n *node) tryCommand(program string, args ...string) (stdout, stderr string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var out, errOut bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = n.dir, &out, &errOut
	cmd.Env = []string{"JETON_URL=" + n.urls(), "JETON_CACERT=" + n.path("data", "ca.crt"), "JETON_USER=elastic", "JETON_PASSWORD=" + password}
	err = cmd.Run()
	return strings.TrimSpace(out.String()), errOut.String(), err
}

// command runs a command that must succeed, and returns its standard output.
func (n *node) command(program string, args ...string) string {
	n.t.Helper()
	stdout, stderr, err := n.tryCommand(program, args...)
	if err != nil {
		n.t.Fatalf("jeton %s at %s: %v\n%s\n%s", strings.Join(args, " "), n.name, err, stdout, stderr)
	}
	return stdout
}

// step is a command line, and a part of what it must print.
type step struct{ line, prints string }

func (n *node) commands(program string, steps []step) {
	n.t.Helper()
	for _, s := range steps {
		stdout, stderr, err := n.tryCommand(program, strings.Fields(s.line)...)
		if err != nil || !strings.Contains(stdout+stderr, s.prints) {
			n.t.Errorf("jeton %s: %v, want success and %q in:\n%s\n%s", s.line, err, s.prints, stdout, stderr)
		}
	}
}

func (n *node) write(name, text string) {
	n.t.Helper()
	must(n.t, os.WriteFile(n.path(name), []byte(text), 0o600))
}
