package processes_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

// userShell is an interactive shell with its default options, in a user's network.
type userShell struct {
	command []string // starts the shell without startup files and without a line editor, which would echo
	quiet   string   // removes the prompts
	proxy   bool     // http_proxy is set, but only in this terminal
}

var (
	bash = userShell{command: []string{"bash", "--norc", "--noediting", "-i"}, quiet: "PS1= PS2="}
	// zsh would lower the priority of background jobs, which starves a node on a busy machine.
	zsh = userShell{command: []string{"zsh", "-f", "+Z", "-i"}, quiet: "PS1= PS2=; unsetopt prompt_cr prompt_sp bg_nice"}
)

// inEveryShell follows a page in bash and zsh, with and without an HTTP proxy. A plain `go test` takes
// only the hardest case that this machine can run.
func inEveryShell(t *testing.T, story func(t *testing.T, r reader)) {
	t.Helper()
	_, err := exec.LookPath("zsh")
	hasZsh := err == nil
	for _, c := range []struct {
		name  string
		shell userShell
		slow  bool
	}{
		{"bash", bash, true},
		{"bash behind a proxy", bash.behindProxy(), hasZsh},
		{"zsh", zsh, true},
		{"zsh behind a proxy", zsh.behindProxy(), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if c.slow {
				testkit.OnlyIn(t, testkit.Slow)
			}
			needPrograms(t, c.shell.command[0], "curl", "go")
			story(t, newReader(t, c.shell.open))
		})
	}
}

func (s userShell) behindProxy() userShell {
	s.proxy = true
	return s
}

// open starts the shell on a pseudo-terminal in the root of the repository, and pastes the export line.
func (s userShell) open(t *testing.T, path, export string) *terminal {
	t.Helper()
	keyboard, tty := commandtest.NewPTY(t)
	showOnlyOutput(t, tty)
	// Errors go to stdout, because curl writes to stderr byte by byte, and another command's output would land
	// in the middle of its line.
	home := t.TempDir()
	testkit.WriteFile(t, filepath.Join(home, ".curlrc"), "silent\nshow-error\nstderr = -\n")

	shell := exec.Command(s.command[0], s.command[1:]...)
	shell.Dir, shell.Stdin, shell.Stdout, shell.Stderr = filepath.Join("..", "..", ".."), tty, tty, tty
	shell.Env = append(s.network(t), testkit.AsProgram(), "JETON_TOKEN=", "CURL_HOME="+home, "XDG_CONFIG_HOME="+home, "PATH="+path, "TERM=dumb", "HISTFILE=")
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	term := &terminal{t: t, keyboard: keyboard}
	go func() { _, _ = io.Copy(&term.screen, keyboard) }() // it ends when the test closes the terminal
	t.Cleanup(func() {
		killSession(t, shell.Process.Pid)
		if _ = shell.Wait(); t.Failed() {
			t.Logf("the terminal shows:\n%s", term.screen.String())
		}
	})
	term.paste(s.quiet + `; trap 'echo "` + failed + `"' ERR` + "\n" + export)
	if s.proxy {
		if got := term.paste("printenv no_proxy"); !strings.HasSuffix(got, ",intranet.example\n") {
			t.Errorf("the export line has replaced the user's exceptions by %s", got)
		}
	}
	return term
}

// network returns the environment with the shell's proxy settings. The proxy must get no request.
func (s userShell) network(t *testing.T) []string {
	t.Helper()
	environ := slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return strings.HasSuffix(strings.ToLower(name), "_proxy")
	})
	if !s.proxy {
		return environ
	}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("the HTTP proxy got %s %s, with credentials: %t", r.Method, r.URL, r.Header.Get("Authorization") != "")
		w.WriteHeader(http.StatusBadGateway)
	}))
	t.Cleanup(proxy.Close)
	return append(environ, "http_proxy="+proxy.URL, "https_proxy="+proxy.URL, "NO_PROXY=intranet.example")
}

// showOnlyOutput turns off the echo of typed text, and the carriage returns.
func showOnlyOutput(t *testing.T, tty *os.File) {
	t.Helper()
	modes, err := unix.IoctlGetTermios(int(tty.Fd()), unix.TCGETS)
	if err != nil {
		t.Fatal(err)
	}
	modes.Lflag &^= unix.ECHO
	modes.Oflag &^= unix.ONLCR
	if err := unix.IoctlSetTermios(int(tty.Fd()), unix.TCSETS, modes); err != nil {
		t.Fatal(err)
	}
}

// killSession kills a shell and its jobs, each of which has its own process group.
func killSession(t *testing.T, leader int) {
	t.Helper()
	_ = syscall.Kill(leader, syscall.SIGKILL) // first, so that the shell starts no further job
	entries, err := os.ReadDir("/proc")
	if err != nil {
		t.Error(err)
	}
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		if session, err := unix.Getsid(pid); err == nil && session == leader {
			_ = syscall.Kill(-pid, syscall.SIGKILL) // also a child that began after the listing
			_ = syscall.Kill(pid, syscall.SIGKILL)  // the process may have ended
		}
	}
}
