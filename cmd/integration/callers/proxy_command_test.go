//go:build unix

package callers_test

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

func TestTheCommand(t *testing.T) {
	t.Parallel()
	tellEach(t, onTheRealClock, map[string]func(shop){
		"the proxy ends with its job":                jobs,
		"a job gets no credential":                   environment,
		"a job gets signals and keeps its ports":     signals,
		"short jobs renew their token only once":     shortJobs,
		"a proxy that stops finishes its requests":   drain,
		"a Unix socket is private and is taken over": unixSocket,
	})
}

func TestAMistakeIsExplained(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) { mistakes(newShop(t)) })
}

func mistakes(s shop) {
	service, token := s.record(s.serve(describe), "")+"=0", "--token-file="+s.tokenFile
	for want, c := range map[string]struct {
		code int
		args []string
	}{
		"never as a person":              {64, []string{service}},
		"--jwt-file is empty":            {64, []string{service, "--jwt-file="}},
		"exclude each other":             {64, []string{service, token, "--jwt-file", s.tokenFile}},
		"name a service":                 {64, []string{token}},
		"put -- before a command":        {64, []string{service, token, "curl"}},
		"after -- is missing":            {64, []string{service, token, "--"}},
		"--to needs SERVICE=URL":         {64, []string{service, token, "--to", "shop/other=https://other.example"}},
		"cannot log in as shop/other":    {1, []string{service, token, "--account", "shop/other"}},
		"--to shop/none=URL":             {1, []string{"shop/none=0", token}},
		"http://orders.example would":    {1, []string{s.record("http://orders.example", "") + "=0", token, "--", "echo", "started"}},
		"http://node.example:9200 would": {1, []string{service, token, "--url", "http://node.example:9200"}},
	} {
		s.admin().Jeton(proxyArgs(c.args)...).Expect(s.T, c.code, "", want)
	}
}

func jobs(s shop) {
	service := s.record(s.serve(describe), "") + "=0"
	for script, code := range map[string]int{"exit 0": 0, "exit 7": 7, "kill -PIPE $$": 128 + int(syscall.SIGPIPE)} {
		cmd := s.command(service, "--token-file", s.tokenFile, "--", "sh", "-c", `cat; printf %s "$0"; `+script, "--a line\n")
		cmd.Stdin = strings.NewReader("input ")
		programtest.Finish(s.T, cmd).Expect(s.T, code, "input --a line\n", "")
	}
	programtest.Finish(s.T, s.command(service, "--token-file", s.tokenFile, "--", "no-such-program")).Expect(s.T, 127, "", "cannot run the command")
}

func environment(s shop) {
	script := "env"
	if os.Geteuid() != 0 { // root may read everything
		script += "; cat /proc/$PPID/environ; true"
	}
	cmd, token := s.command(s.record(s.serve(describe), "")+"=0", "--", "sh", "-c", script), strings.TrimSpace(testkit.ReadFile(s.T, s.tokenFile))
	cmd.Env = append(cmd.Env, "JETON_TOKEN="+token, "COPY=Bearer "+token, "JETON_JWT=secret", "ACTIONS_ID_TOKEN_REQUEST_TOKEN=secret", "KEPT=1", "JETON_ALLOW_PLAIN_HTTP=true")
	o := programtest.Finish(s.T, cmd)
	if o.Code != 0 || !strings.Contains(o.Stdout, "KEPT=1") || !strings.Contains(o.Stdout, "JETON_URL=") || !strings.Contains(o.Stdout, "JETON_ALLOW_PLAIN_HTTP=true") {
		s.Errorf("%+v", o)
	}
	for _, secret := range []string{token, programtest.Password, "=secret"} {
		if strings.Contains(o.Stdout, secret) {
			s.Errorf("the job sees %s", secret)
		}
	}
}

func signals(s shop) {
	address := testkit.FreeAddress(s.T)
	p := s.spawn(s.record(s.serve(describe), "")+"="+address, "--token-file", s.tokenFile, "--", "sh", "-c", `
		for s in INT TERM HUP; do trap "echo got $s >&2" $s; done
		trap 'exit 3' USR1
		echo started >&2
		while kill -0 $PPID; do sleep 0.05; done`)
	p.WaitLogged("started")
	for name, signal := range map[string]syscall.Signal{"INT": syscall.SIGINT, "TERM": syscall.SIGTERM, "HUP": syscall.SIGHUP} {
		s.get("http://"+address).want(http.StatusOK, "")
		s.must(p.Cmd.Process.Signal(signal))
		p.WaitLogged("got " + name)
	}
	s.must(p.Cmd.Process.Signal(syscall.SIGUSR1))
	if <-p.Gone; p.Cmd.ProcessState.ExitCode() != 3 {
		s.Errorf("the proxy ends with %v", p.Cmd.ProcessState)
	}
}

// The jobs share one file, and run side by side. Two different renewals of a value would lock one of them out.
func shortJobs(s shop) {
	service := s.record(s.serve(describe), "") + "=0"
	file := s.newToken("shop/web", "jobs", "--renewable", "--expires", "1h")
	runJobs := func() {
		var running []*programtest.Process
		for range 3 {
			running = append(running, s.spawn(service, "--token-file", file, "--", "true"))
		}
		for _, p := range running {
			if <-p.Gone; !p.Cmd.ProcessState.Success() || len(p.LogLines(0)) > 0 {
				s.Fatalf("a job ends with %v", p.Cmd.ProcessState)
			}
		}
	}
	first := testkit.ReadFile(s.T, file)
	s.ahead.Store(int64(31 * time.Minute)) // a renewal is refused in the first half of a value's life
	if runJobs(); testkit.ReadFile(s.T, file) == first {
		s.Fatal("the token was not renewed")
	}
	runJobs()
}

func drain(s shop) {
	release := make(chan struct{})
	p := s.spawn(s.record(s.serve(func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).Flush()
		select {
		case <-release:
			_, _ = io.WriteString(w, "done")
		case <-r.Context().Done():
		}
	}), "")+"=0", "--token-file", s.tokenFile)
	response, err := testkit.Client(s.T).Get(p.Ready())
	s.must(err)
	defer response.Body.Close()
	s.must(p.Cmd.Process.Signal(syscall.SIGTERM))
	p.WaitLogged("stopping")
	close(release)
	if body, err := io.ReadAll(response.Body); string(body) != "done" || err != nil {
		s.Errorf("the response ends with %q, %v", body, err)
	}
	if <-p.Gone; !p.Cmd.ProcessState.Success() {
		s.Errorf("the proxy ends with %v", p.Cmd.ProcessState)
	}
}

func unixSocket(s shop) {
	dir, err := os.MkdirTemp("", "proxy") // the path of a socket must be short
	s.must(err)
	s.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "s")
	args := []string{s.record(s.serve(describe), "") + "=unix:" + socket, "--token-file", s.tokenFile}
	start := func(want fs.FileMode) *programtest.Process {
		p := s.spawn(args...)
		p.Ready()
		if info, err := os.Stat(socket); err != nil || info.Mode().Perm() != want {
			s.Fatalf("the socket is %v, %v; want the mode %v", info, err, want)
		}
		transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }}
		s.callWith(transport, http.MethodGet, "http://orders/", nil).want(http.StatusOK, "")
		return p
	}
	first := start(0o600)
	programtest.Finish(s.T, s.command(args...)).Expect(s.T, 1, "", "address already in use")
	first.Kill()

	// A pod's containers share such a directory, and run as different users.
	s.must(os.Chmod(dir, 0o770|fs.ModeSetgid))
	code := start(0o660).Terminate()
	if _, err := os.Stat(socket); code != 0 || !errors.Is(err, fs.ErrNotExist) {
		s.Errorf("the proxy ends with %d, and its socket with %v", code, err)
	}
}
