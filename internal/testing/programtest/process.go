// Package programtest runs the program as a process, for tests that kill nodes or read their logs.
package programtest

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// passwordHashing is the variable that gives a node cheap hashes, as nodetest does. It overrides jeton.yml, so a test
// of a different algorithm must set this variable or use -E.
const passwordHashing = "JETON_XPACK_SECURITY_AUTHC_PASSWORD_HASHING_ALGORITHM"

// Main is the TestMain of a package that starts the program. The test binary is then the program,
// and calls main.
func Main(m *testing.M, main func()) {
	if testkit.IsProgram() {
		if _, chosen := os.LookupEnv(passwordHashing); !chosen {
			_ = os.Setenv(passwordHashing, "bcrypt4")
		}
		main()
	}
	// nohup has processes ignore SIGHUP, and a script's & has them ignore SIGINT. Those that a process
	// starts then inherit that, unless it handles the signal.
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(s) {
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}
	testkit.Main(m)
}

// Patience bounds every wait, so that a broken test ends.
const Patience = testkit.Patience

// Password is that of the user elastic.
const Password = "correct-horse-battery"

// Process is a node that runs `jeton start`.
type Process struct {
	Name string
	Dir  string
	// Ports are settings. They are the same for every start: the nodes could not find each
	// other if all of them changed their ports.
	Ports []string
	// HTTPAddress and TransportAddress are the addresses with those ports.
	HTTPAddress, TransportAddress string
	// Within is the start of the command line, such as a command that enters a namespace.
	Within []string
	// Program is the path of the program. If it is empty, the test binary is the program.
	Program string
	// Env is added to the environment.
	Env    []string
	T      *testing.T
	Cmd    *exec.Cmd
	Gone   chan struct{} // closed when the process has ended
	Stderr io.Closer     // the end from which the test reads the log

	mu    sync.Mutex
	url   string
	lines []string
}

// Command is a command line of the program, without the environment of this process.
func Command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	return CommandWithin(t, nil, args...)
}

// CommandWithin is Command, run by the command within.
func CommandWithin(t *testing.T, within []string, args ...string) *exec.Cmd {
	t.Helper()
	return command(t, within, "", args)
}

func command(t *testing.T, within []string, program string, args []string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	words := slices.Concat(within, []string{cmp.Or(program, self)}, args)
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = Environ("PATH="+os.Getenv("PATH"), "ELASTIC_PASSWORD="+Password)
	return cmd
}

// Environ returns an environment with these variables, in which the test binary runs as the program.
func Environ(variables ...string) []string {
	env := append([]string{testkit.AsProgram()}, variables...)
	if testing.CoverMode() != "" { // without this directory, the process would lose its coverage, and print a warning
		env = append(env, "GOCOVERDIR="+os.Getenv("GOCOVERDIR"))
	}
	return env
}

// NewProcess prepares a node with its own directory. It does not start it.
func NewProcess(t *testing.T, name string) *Process {
	t.Helper()
	p := &Process{Name: name, Dir: filepath.Join(t.TempDir(), name), T: t, HTTPAddress: testkit.FreeAddress(t), TransportAddress: testkit.FreeAddress(t)}
	_, httpPort, _ := net.SplitHostPort(p.HTTPAddress)
	_, transportPort, _ := net.SplitHostPort(p.TransportAddress)
	p.Ports = []string{"-E", "http.port=" + httpPort, "-E", "transport.port=" + transportPort}
	if err := os.MkdirAll(filepath.Join(p.Dir, "config"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.Kill()
		if t.Failed() {
			p.mu.Lock()
			defer p.mu.Unlock()
			testkit.ShowLog(t, name, strings.Join(p.lines, "\n"))
		}
	})
	return p
}

// Start starts the node with more flags for `jeton start`.
func (p *Process) Start(flags ...string) {
	p.T.Helper()
	args := []string{"start", "--config", filepath.Join(p.Dir, "config"),
		"-E", "node.name=" + p.Name, "-E", "path.data=" + filepath.Join(p.Dir, "data"),
		"-E", "logger.format=json"}
	cmd := command(p.T, p.Within, p.Program, slices.Concat(args, p.Ports, flags))
	cmd.Env = append(cmd.Env, p.Env...)
	p.Run(cmd)
}

// Run starts the node with the command.
func (p *Process) Run(cmd *exec.Cmd) {
	p.T.Helper()
	p.Cmd = cmd
	stderr, err := p.Cmd.StderrPipe()
	if err != nil {
		p.T.Fatal(err)
	}
	if err := p.Cmd.Start(); err != nil {
		p.T.Fatal(err)
	}
	p.Gone, p.Stderr = make(chan struct{}), stderr
	p.mu.Lock()
	p.url = ""
	p.mu.Unlock()
	go func() {
		defer close(p.Gone)
		p.read(stderr)
		_ = p.Cmd.Wait()
	}()
}

// read stores the log, and finds the node's address in the line "ready".
func (p *Process) read(r io.Reader) {
	scanner := bufio.NewScanner(r)
	for scanner.Scan() {
		var line struct{ Msg, URL string }
		_ = json.Unmarshal(scanner.Bytes(), &line)
		p.mu.Lock()
		p.lines = append(p.lines, scanner.Text())
		if line.Msg == "ready" {
			p.url = line.URL
		}
		p.mu.Unlock()
	}
}

// Ready waits until the log says that the node is ready, and returns its address.
func (p *Process) Ready() string {
	p.T.Helper()
	var url string
	testkit.Eventually(p.T, p.Name+" to be ready", func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		if url = p.url; url == "" {
			return errors.New("it has not said so")
		}
		return nil
	})
	return url
}

// HasEnded reports whether the process that was last started has ended.
func (p *Process) HasEnded() bool {
	select {
	case <-p.Gone:
		return true
	default:
		return false
	}
}

// Kill is kill -9.
func (p *Process) Kill() {
	if p.Cmd == nil {
		return
	}
	_ = p.Cmd.Process.Kill()
	<-p.Gone
}

// Terminate is kill -15. It returns the exit code.
func (p *Process) Terminate() int {
	p.T.Helper()
	if err := p.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
		p.T.Fatal(err)
	}
	select {
	case <-p.Gone:
	case <-time.After(Patience):
		p.T.Fatalf("%s does not stop", p.Name)
	}
	return p.Cmd.ProcessState.ExitCode()
}

// Logged reports whether the node's log contains the text.
func (p *Process) Logged(text string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Contains(strings.Join(p.lines, "\n"), text)
}

// WaitLogged waits until the log contains the text.
func (p *Process) WaitLogged(text string) {
	p.T.Helper()
	testkit.Eventually(p.T, p.Name+" to say: "+text, func() error {
		if !p.Logged(text) {
			return errors.New("it has not")
		}
		return nil
	})
}

// LogLines returns the lines of the node's log from line since on.
func (p *Process) LogLines(since int) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.lines[since:])
}

// ForgetLog drops the lines that the node has logged so far.
func (p *Process) ForgetLog() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lines = nil
}

// BlockLog stops reading the node's log, until resume is called.
func (p *Process) BlockLog() (resume func()) {
	p.mu.Lock()
	return p.mu.Unlock
}

// Outcome is the result of a command.
type Outcome struct {
	Code           int
	Stdout, Stderr string
}

// Text returns the standard output, followed by the standard error.
func (o Outcome) Text() string { return o.Stdout + o.Stderr }

// Expect fails the test unless the command exited with code and printed exactly stdout.
// stderr must occur in its standard error.
func (o Outcome) Expect(t *testing.T, code int, stdout, stderr string) {
	t.Helper()
	if o.Code != code {
		t.Errorf("exit code %d, want %d", o.Code, code)
	}
	if o.Stdout != stdout {
		t.Errorf("stdout\n%s\nwant\n%s", o.Stdout, stdout)
	}
	if !strings.Contains(o.Stderr, stderr) || stderr == "" && o.Stderr != "" {
		t.Errorf("stderr\n%s\nwant in it\n%s", o.Stderr, stderr)
	}
}

// Client runs a client command of the program against a node.
func Client(t *testing.T, url string, args ...string) Outcome {
	t.Helper()
	cmd := Command(t, args...)
	cmd.Env = append(cmd.Env, "JETON_URL="+url, "JETON_USER=elastic", "JETON_PASSWORD="+Password)
	return Finish(t, cmd)
}

// Finish runs a command and waits for its exit.
func Finish(t *testing.T, cmd *exec.Cmd) Outcome {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	overdue := time.AfterFunc(Patience, func() { _ = cmd.Process.Kill() })
	defer overdue.Stop()
	err := cmd.Wait()
	if exit := new(exec.ExitError); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return Outcome{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

// MustClient is Client for a command that must succeed. It returns stdout without the
// last line feed.
func MustClient(t *testing.T, url string, args ...string) string {
	t.Helper()
	o := Client(t, url, args...)
	if o.Code != 0 {
		t.Fatalf("jeton %s: exit code %d: %s", strings.Join(args, " "), o.Code, o.Stderr)
	}
	return strings.TrimSuffix(o.Stdout, "\n")
}

// StartThree bootstraps a cluster of three nodes, with more flags for `jeton start`.
func StartThree(t *testing.T, flags ...string) []*Process {
	t.Helper()
	nodes := []*Process{NewProcess(t, "node0"), NewProcess(t, "node1"), NewProcess(t, "node2")}
	nodes[0].Start(append([]string{"--bootstrap"}, flags...)...)
	url := nodes[0].Ready()
	for _, p := range nodes[1:] {
		p.Start(append([]string{"--join", MustClient(t, url, "node", "join-token")}, flags...)...)
	}
	for _, p := range nodes {
		p.Ready()
	}
	WaitGreen(t, url, 3)
	return nodes
}

// WaitGreen waits until a cluster of that many nodes is green.
func WaitGreen(t *testing.T, url string, nodes int) {
	t.Helper()
	testkit.Eventually(t, "a green cluster", func() error {
		status, body, err := Send(http.MethodGet, url+"/_cluster/health", "")
		if err == nil && (status != http.StatusOK || !strings.Contains(body, `"status":"green"`) || !strings.Contains(body, fmt.Sprintf(`"number_of_nodes":%d,`, nodes))) {
			err = errors.New(body)
		}
		return err
	})
}

// LeaderOf finds the leader.
func LeaderOf(t *testing.T, nodes []*Process, url string) *Process {
	t.Helper()
	var leader *Process
	testkit.Eventually(t, "a leader", func() error {
		var list struct {
			Nodes []struct {
				Name   string
				Leader bool
			}
		}
		if err := json.Unmarshal([]byte(MustClient(t, url, "node", "list", "-o", "json")), &list); err != nil {
			return err
		}
		for _, n := range list.Nodes {
			for _, p := range nodes {
				if n.Leader && n.Name == p.Name {
					leader = p
					return nil
				}
			}
		}
		return errors.New("nobody leads")
	})
	return leader
}

// HTTP is the client of Send.
var HTTP = &http.Client{Timeout: 40 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: 64}}

// Send sends a request once, as elastic or with a bearer token.
func Send(method, url, bearer string) (status int, body string, err error) {
	r, err := http.NewRequest(method, url, nil)
	if err != nil {
		return 0, "", err
	}
	if r.SetBasicAuth("elastic", Password); bearer != "" {
		r.Header.Set("Authorization", "Bearer "+bearer)
	}
	res, err := HTTP.Do(r)
	if err != nil {
		return 0, "", err
	}
	defer res.Body.Close()
	data, err := io.ReadAll(res.Body)
	return res.StatusCode, string(data), err
}

// SendAs sends a request once, as this user.
func SendAs(method, url, user, password, body string) (status int, answer string, err error) {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	r.SetBasicAuth(user, password)
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	res, err := HTTP.Do(r)
	if err != nil {
		return 0, "", err
	}
	defer res.Body.Close()
	data, err := io.ReadAll(res.Body)
	return res.StatusCode, string(data), err
}
