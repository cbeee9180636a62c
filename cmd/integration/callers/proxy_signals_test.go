//go:build unix

package callers_test

import (
	"net/http"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// timeout(1) signals its command, and then the whole process group.
func TestADuplicateSignalDoesNotCutAShutdownShort(t *testing.T) {
	t.Parallel()
	tellEach(t, onTheRealClock, map[string]func(shop){
		"guard": func(s shop) {
			name := s.record("http://"+testkit.FreeAddress(s.T), "")
			s.admin().Must("account", "create", name)
			p := programtest.NewProcess(s.T, "guard")
			p.Run(programtest.Command(s.T, "guard", name, "--url", s.url, "--token-file", s.newToken(name, "guard"), "--listen", "0", "--upstream", s.serve(describe)))
			s.stopWithDuplicates(p)
		},
		"proxy": func(s shop) {
			s.stopWithDuplicates(s.spawn(s.record(s.serve(describe), "")+"=0", "--token-file", s.tokenFile))
		},
		"node": func(s shop) {
			p := programtest.NewProcess(s.T, "node")
			p.Start("--bootstrap")
			s.stopWithDuplicates(p)
		},
	})
}

// stopWithDuplicates repeats the signal briefly, so that a duplicate arrives after the first signal was handled.
func (s shop) stopWithDuplicates(p *programtest.Process) {
	p.Ready()
	began := time.Now()
	s.must(p.Cmd.Process.Signal(syscall.SIGTERM))
	for time.Since(began) < 200*time.Millisecond && p.Cmd.Process.Signal(syscall.SIGTERM) == nil {
		time.Sleep(100 * time.Microsecond)
	}
	if testkit.Eventually(s.T, "the end of the process", p.HasEnded); !p.Cmd.ProcessState.Success() {
		s.Errorf("the %s ended with %s", p.Name, p.Cmd.ProcessState)
	}
}

func TestALaterSignalEndsAShutdown(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	p := s.spawn(s.record(s.serve(func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}), "")+"=0", "--token-file", s.tokenFile)
	stream, err := (&http.Client{Transport: s.transport}).Get(p.Ready())
	s.must(err)
	defer stream.Body.Close()
	testkit.Eventually(t, "the end of the proxy", func() bool { return p.Cmd.Process.Signal(syscall.SIGTERM) != nil })
	if <-p.Gone; p.Cmd.ProcessState.Exited() {
		t.Error("the proxy has waited for the open request")
	}
}

func TestAKilledProxyTakesItsCommandWithIt(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	cmd := s.command(s.record(s.serve(describe), "")+"=0", "--token-file", s.tokenFile, "--", "sh", "-c", `trap "" TERM HUP; echo started >&2; read line`)
	input, err := cmd.StdinPipe()
	s.must(err)
	defer input.Close() // ends a command that has survived
	p := programtest.NewProcess(t, "proxy")
	p.Run(cmd)
	p.WaitLogged("started")
	s.must(cmd.Process.Kill())
	testkit.Eventually(t, "the command to close its standard error", p.HasEnded)
}
