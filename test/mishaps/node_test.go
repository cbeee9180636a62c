//go:build linux

package mishaps

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// These follow jeton.service.
const (
	account                  = "65534"
	restartDelay             = 2 * time.Second
	restartPreventExitStatus = 64
	stopTimeout              = 30 * time.Second
)

// node is a service that does not run as root. Its path.data is the directory data in Dir.
type node struct {
	*programtest.Process
	enabled   bool
	restartAt time.Time
	restarts  int
	disk      disktest.Disk // only on btrfs
	cures     []func()      // these end failReads
}

func newNode(t *testing.T, program, name string) *node {
	n := &node{Process: programtest.NewProcess(t, name)}
	n.Program, n.Within = program, []string{"setpriv", "--reuid", account, "--regid", account, "--clear-groups"}
	n.sh("chmod 755 .. ../..; mkdir -m 700 data; chown -R $OWNER .")
	t.Cleanup(func() {
		n.Kill()
		for _, dir := range []string{"data/raft", "data", "volume"} {
			_ = syscall.Unmount(n.path(dir), syscall.MNT_DETACH) // most are no mount points
		}
	})
	return n
}

func (n *node) configure(settings string) {
	testkit.WriteFile(n.T, n.path("config/jeton.yml"), fmt.Sprintf(
		"node.name: %s\npath.data: %s\nxpack.security.authc.password_hashing.algorithm: bcrypt4\n%s", n.Name, n.path("data"), settings))
	n.sh("chown -R $OWNER config")
}

func (n *node) path(name string) string { return filepath.Join(n.Dir, name) }
func (n *node) url() string             { return "http://" + n.HTTPAddress }

// sh runs a script as root in the node's directory.
func (n *node) sh(script string) {
	n.T.Helper()
	programtest.RunIn(n.T, n.Dir, "env", "OWNER="+account+":"+account, "sh", "-ec", script)
}

// start starts the node unless it runs. The flags apply to this start only.
func (n *node) start(flags ...string) {
	if n.enabled, n.restartAt = true, (time.Time{}); n.Cmd == nil || n.HasEnded() {
		n.Start(flags...)
	}
}

// supervise is systemd's Restart=on-failure.
func (n *node) supervise() {
	switch {
	case !n.enabled || !n.HasEnded():
	case n.Cmd.ProcessState.Success() || n.Cmd.ProcessState.ExitCode() == restartPreventExitStatus:
	case n.restartAt.IsZero():
		n.restartAt = time.Now().Add(restartDelay)
	case time.Now().After(n.restartAt):
		n.restarts++
		n.start()
	}
}

func start(nodes ...*node) {
	for _, n := range nodes {
		n.start()
	}
}

func stop(nodes ...*node) {
	for _, n := range nodes {
		n.enabled = false
		_ = n.Cmd.Process.Signal(syscall.SIGTERM) // it may have exited
	}
	for _, n := range nodes {
		select {
		case <-n.Gone:
		case <-time.After(stopTimeout):
			n.Kill()
		}
	}
}

// jeton runs a command as root on the node's machine.
func (n *node) jeton(args ...string) (programtest.Outcome, error) {
	cmd := exec.Command(n.Program, args...)
	cmd.Dir, cmd.Env = n.Dir, []string{"JETON_URL=" + n.url(), "JETON_USER=elastic", "JETON_PASSWORD=" + programtest.Password}
	o := programtest.Finish(n.T, cmd)
	if o.Code != 0 {
		return o, fmt.Errorf("jeton %s at %s: exit code %d: %.500s", strings.Join(args, " "), n.Name, o.Code, o.Stderr)
	}
	return o, nil
}

func (n *node) mustRun(args ...string) string {
	n.T.Helper()
	o, err := n.jeton(args...)
	must(n.T, err)
	return strings.TrimSpace(o.Stdout)
}

// prints returns all output of a command, whatever its exit code.
func (n *node) prints(args ...string) string {
	o, _ := n.jeton(args...)
	return o.Stdout + o.Stderr
}

// send sends a request as the superuser, and returns an error unless it succeeds.
func (n *node) send(method, path string) error {
	status, body, err := programtest.Send(method, n.url()+path, "")
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("%s %s at %s: %d %s", method, path, n.Name, status, body)
	}
	return err
}

func (n *node) ready() error { return n.send(http.MethodGet, "/readyz") }

// present returns the status with which the node answers a token, or 0.
func (n *node) present(secret string) int {
	status, _, _ := programtest.Send(http.MethodGet, n.url()+"/_security/_authenticate", secret)
	return status
}

// has returns an error unless a file in the node's directory matches the pattern.
func (n *node) has(pattern string) error {
	if files, _ := filepath.Glob(n.path(pattern)); len(files) == 0 {
		return fmt.Errorf("%s has lost %s", n.Name, pattern)
	}
	return nil
}
