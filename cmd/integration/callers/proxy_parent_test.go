//go:build unix

package callers_test

import (
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
)

func TestTheProxyAsAParent(t *testing.T) {
	t.Parallel()
	tellEach(t, onTheRealClock, map[string]func(shop){
		"Ctrl-C stops the surrounding script":      ctrlC,
		"a job's access tokens end with it":        jobTokens,
		"a job bypasses http_proxy for its ports":  httpProxy,
		"as process 1, the proxy reaps orphans":    orphans,
		"without a command, SIGHUP does not count": hangup,
	})
}

func (s shop) need(program string) {
	if _, err := exec.LookPath(program); err != nil {
		s.Skip(err)
	}
}

// commandWithin is command, run by another one.
func (s shop) commandWithin(within []string, args ...string) *exec.Cmd {
	cmd := programtest.CommandWithin(s.T, within, proxyArgs(args)...)
	cmd.Env = append(cmd.Env, s.admin().Env...)
	return cmd
}

func ctrlC(s shop) {
	s.need("bash")
	service := s.record(s.serve(describe), "") + "=0"
	for moment, node := range map[string]string{"started": s.url, "the cluster is unavailable": "http://" + testkit.FreeAddress(s.T)} {
		cmd := s.commandWithin([]string{"bash", "-c", `"$@"; echo next step >&2`, "script"},
			service, "--token-file", s.tokenFile, "--url", node, "--", "sh", "-c", "echo started >&2; exec sleep 60")
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		script := programtest.NewProcess(s.T, "script")
		script.Run(cmd)
		script.WaitLogged(moment)
		s.must(syscall.Kill(-cmd.Process.Pid, syscall.SIGINT)) // a terminal signals the whole group
		if <-script.Gone; script.Logged("next step") {
			s.Errorf("the script continues after a Ctrl-C that follows %q", moment)
		}
	}
}

func jobTokens(s shop) {
	s.need("curl")
	const audience = "https://jeton.example"
	issuer, jwt := testissuer.Offline("https://token.actions.githubusercontent.com", "ES256"), filepath.Join(s.TempDir(), "jwt")
	s.put("/_cluster/settings", `{"persistent":{"oauth.issuer":"`+audience+`"}}`)
	s.put("/_jeton/issuer/github", `{"preset":"github","jwks":`+string(issuer.JWKS())+`}`)
	s.admin().Must("trust", "create", "shop/web/main", "--issuer", "github", "--claim", "repository_id=42", "--claim", "event_name=push", "--claim", "ref=refs/heads/main")
	testkit.WriteFile(s.T, jwt, issuer.Sign(issuer.GitHub(audience)))

	tokens := make(chan string, 2)
	service := s.record(s.serve(func(w http.ResponseWriter, r *http.Request) {
		tokens <- r.Header.Get("Authorization")
		w.WriteHeader(http.StatusUnauthorized) // so that the job has two tokens
	}), "")
	check := s.url + "/_jeton/auth?service=" + service
	neighbour := s.get(s.proxy(service, "--to", service+"="+s.serve(describe))).sent("Authorization")
	for _, credential := range []string{"--token-file=" + s.tokenFile, "--jwt-file=" + jwt} {
		address := testkit.FreeAddress(s.T)
		programtest.Finish(s.T, s.command(service+"="+address, credential, "--", "curl", "-sf", address)).Expect(s.T, 22, "", "")
		for len(tokens) > 0 {
			if status := s.get(check, "Authorization", <-tokens).status; status != http.StatusUnauthorized {
				s.Errorf("after a job with %s, its token gets %d", credential, status)
			}
		}
	}
	if status := s.get(check, "Authorization", neighbour).status; status != http.StatusOK {
		s.Errorf("the token of a different proxy gets %d", status)
	}
}

func httpProxy(s shop) {
	s.need("curl")
	service := s.record(s.serve(func(http.ResponseWriter, *http.Request) {}), "")
	company := "http_proxy=" + s.serve(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
	for environ, want := range map[string]string{
		"":                              " ",
		company:                         "localhost,127.0.0.1 localhost,127.0.0.1",
		company + " NO_PROXY=a.example": "a.example,localhost,127.0.0.1 a.example,localhost,127.0.0.1",
		company + " no_proxy=*":         "* *",
	} {
		address := testkit.FreeAddress(s.T)
		cmd := s.command(service+"="+address, "--token-file", s.tokenFile, "--", "sh", "-c", `curl -fsS "$0" && echo "$no_proxy $NO_PROXY"`, address)
		cmd.Env = append(cmd.Env, strings.Fields(environ)...)
		programtest.Finish(s.T, cmd).Expect(s.T, 0, want+"\n", "")
	}
}

func orphans(s shop) {
	container := []string{"unshare", "--pid", "--fork", "--kill-child"}
	if out, err := exec.Command(container[0], append(container[1:], "true")...).CombinedOutput(); err != nil {
		s.Skipf("no namespace for processes: %v %s", err, out)
	}
	// A zombie still accepts signals. Process 1 cannot die by a signal, so it has the shell's exit code.
	const job = `orphan=$(true & echo $!); for i in $(seq 300); do kill -0 $orphan 2>/dev/null || kill -TERM $$; sleep 0.1; done`
	cmd := s.commandWithin(container, s.record(s.serve(describe), "")+"=0", "--token-file", s.tokenFile, "--", "sh", "-c", job)
	// The program would exit when it misses the tests' process, which it cannot see from there.
	variable, _, _ := strings.Cut(testkit.AsProgram(), "=")
	cmd.Env = append(cmd.Env, variable+"=1")
	programtest.Finish(s.T, cmd).Expect(s.T, 128+int(syscall.SIGTERM), "", "")
}

func hangup(s shop) {
	p := s.spawn(s.record(s.serve(describe), "")+"=0", "--token-file", s.tokenFile)
	local := p.Ready()
	s.must(p.Cmd.Process.Signal(syscall.SIGHUP))
	testkit.Eventually(s.T, "the proxy to react", func() bool { return p.Logged("SIGHUP ignored") || p.HasEnded() })
	s.get(local).want(http.StatusOK, "")
}
