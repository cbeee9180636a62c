//go:build linux

package windows

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// clusterDir has a space, as the directories of many Windows users do.
const clusterDir = `C:\dev cluster`

// cluster is `jeton dev` with three nodes.
type cluster struct {
	*wine
	dev       *process
	firstPort int
	password  string
}

func startCluster(t *testing.T, w *wine) *cluster {
	c := &cluster{wine: w, firstPort: testkit.FreePorts(t, 4)}
	c.dev = c.terminal(t).start("dev", "--data", clusterDir,
		"--http-port", strconv.Itoa(c.firstPort), "--transport-port", strconv.Itoa(testkit.FreePorts(t, 4)))
	c.dev.waitForOutput("jeton node join-token")
	_, rest, _ := strings.Cut(c.dev.output(), "\n  password ")
	c.password = strings.Fields(rest)[0]
	return c
}

func (c *cluster) url(node int) string { return fmt.Sprint("http://127.0.0.1:", c.firstPort+node) }

// terminal runs a story's commands, in a directory of that story.
type terminal struct {
	*cluster
	t       *testing.T
	workDir string
	vars    []string
}

// terminal returns a terminal that knows the cluster's address, and has no credentials.
func (c *cluster) terminal(t *testing.T) terminal {
	dir, err := os.MkdirTemp(c.linuxPath(`C:\`), "story")
	must(t, err)
	return terminal{c, t, dir, []string{"JETON_URL=" + c.url(0)}}
}

func (at terminal) with(vars ...string) terminal {
	at.vars = slices.Concat(at.vars, vars)
	return at
}

func (at terminal) asElastic() terminal {
	return at.with("JETON_USER=elastic", "JETON_PASSWORD="+at.password)
}

func (at terminal) path(name string) string { return filepath.Join(at.workDir, name) }

func (at terminal) read(name string) string {
	return strings.TrimSpace(testkit.ReadFile(at.t, at.path(name)))
}

func (at terminal) exe(name string, args ...string) *exec.Cmd {
	cmd := at.command("wine", append([]string{filepath.Join(at.dir, name)}, args...)...)
	cmd.Dir, cmd.Env = at.workDir, append(cmd.Env, at.vars...)
	return cmd
}

func (at terminal) start(args ...string) *process { return start(at.t, at.exe("jeton.exe", args...)) }

func (at terminal) jeton(args ...string) programtest.Outcome {
	at.t.Helper()
	return at.start(args...).wait()
}

// must returns the standard output of a command that must succeed.
func (at terminal) must(args ...string) string {
	at.t.Helper()
	return succeed(at.t, at.jeton(args...))
}

// sharing is what a program that has a file open allows other programs.
type sharing string

const (
	reading   sharing = "reading"   // they can read the file, and cannot replace it
	exclusive sharing = "exclusive" // they cannot open the file
)

// keepOpen opens a file in a Windows program, because Wine does not know which files a Linux program has open.
func (at terminal) keepOpen(name string, mode sharing) (closeFile func()) {
	cmd := at.exe("holder.exe", string(mode), name)
	stdin, err := cmd.StdinPipe()
	must(at.t, err)
	holder := start(at.t, cmd)
	holder.waitForOutput("open")
	return func() {
		must(at.t, stdin.Close())
		succeed(at.t, holder.wait())
	}
}

// get sends a request with a bearer token, and returns the status and the body.
func get(t *testing.T, url, token string) (status int, body string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	must(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	return send(t, req)
}

// api sends a request as the user elastic, and returns the body of the successful response.
func (at terminal) api(method, url, body string) string {
	at.t.Helper()
	req, err := http.NewRequestWithContext(at.t.Context(), method, url, strings.NewReader(body))
	must(at.t, err)
	req.SetBasicAuth("elastic", at.password)
	req.Header.Set("Content-Type", "application/json")
	status, response := send(at.t, req)
	if status != http.StatusOK {
		at.t.Fatalf("%s %s: %d %s", method, url, status, response)
	}
	return response
}

// send returns the status 0 if nothing responds.
func send(t *testing.T, req *http.Request) (status int, body string) {
	t.Helper()
	resp, err := programtest.HTTP.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	must(t, err)
	return resp.StatusCode, string(data)
}

// expectStatus checks how a node responds to a token.
func (at terminal) expectStatus(want, node int, token string) {
	at.t.Helper()
	if status, body := get(at.t, at.url(node)+"/_security/_authenticate", token); status != want {
		at.t.Fatalf("node%d responds with %d, want %d: %s", node, status, want, body)
	}
}
