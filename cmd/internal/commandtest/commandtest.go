// Package commandtest runs the program's commands in the process of a test, and so in virtual time
// within testkit.Virtual. Tests of signals, child processes and file descriptors need programtest.
package commandtest

import (
	"context"
	"encoding/json"
	"io"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/program"
	"jeton/internal/system/machine"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

// Main is the TestMain of a package below cmd/integration. The test binary is also the program that
// programtest starts.
func Main(m *testing.M) {
	story.RelaxTimeouts()
	programtest.Main(m, func() { program.Main("dev") })
}

// Run runs a command line, which begins with the program's name, and returns the exit code.
func Run(t testing.TB, args []string, stdin io.Reader, stdout, stderr io.Writer, environ []string) int {
	if testkit.IsVirtual(t) {
		// A process takes time to start. Without that, events of two commands would have the same time.
		time.Sleep(5 * time.Millisecond)
	}
	return program.Run(t.Context(), newProgram(t, stdin, stdout, stderr, environ), args)
}

// Outcome is the result of a command, in this process or in its own.
type Outcome = programtest.Outcome

// Jeton runs a command with only the variables of environ. A Terminal is handier for several commands.
func Jeton(t testing.TB, environ []string, stdin string, args ...string) Outcome {
	return CalledAs(t, "/usr/bin/jeton", environ, stdin, args...)
}

// CalledAs runs the program under the name of a link, such as elasticsearch-users.
func CalledAs(t testing.TB, name string, environ []string, stdin string, args ...string) Outcome {
	var stdout, stderr testkit.Log
	code := Run(t, append([]string{name}, args...), strings.NewReader(stdin), &stdout, &stderr, environ)
	return Outcome{Code: code, Stdout: stdout.String(), Stderr: stderr.String()}
}

func newProgram(t testing.TB, stdin io.Reader, stdout, stderr io.Writer, environ []string) *cli.Program {
	return &cli.Program{Stdin: stdin, Stdout: stdout, Stderr: stderr, Environ: environ, Version: "dev", Machine: testkit.Machine(t)}
}

// Server is a command that runs until it is stopped, such as `jeton guard`.
type Server struct {
	Stdout, Stderr testkit.Log

	t      testing.TB
	signal context.CancelFunc
	gone   chan struct{}
	code   int
}

// Start starts a command. Unlike Run, it takes the arguments without the program's name. The command
// is stopped when the test ends.
func Start(t testing.TB, environ []string, args ...string) *Server {
	return StartOn(t, testkit.Machine(t), environ, args...)
}

// StartOn is Start on another machine, such as one that the test can cut off.
func StartOn(t testing.TB, on machine.Machine, environ []string, args ...string) *Server {
	ctx, signal := context.WithCancel(context.Background())
	s := &Server{t: t, signal: signal, gone: make(chan struct{})}
	p := newProgram(t, strings.NewReader(""), &s.Stdout, &s.Stderr, environ)
	p.Machine = on
	go func() {
		defer close(s.gone)
		s.code = program.Run(ctx, p, append([]string{"jeton"}, args...))
	}()
	t.Cleanup(func() {
		if s.Stop(); t.Failed() {
			testkit.ShowLog(t, "jeton "+args[0], s.Stderr.String())
		}
	})
	return s
}

// WaitLogged waits until standard error contains the text.
func (s *Server) WaitLogged(text string) {
	s.t.Helper()
	testkit.Eventually(s.t, "the command to say: "+text, func() bool { return s.Stderr.Count(text) > 0 })
}

// Ready waits until the log says that the command is ready, and returns the first URL that it serves.
func (s *Server) Ready() (url string) {
	s.t.Helper()
	testkit.Eventually(s.t, "the command to be ready", func() bool {
		for text := range strings.Lines(s.Stderr.String()) {
			var line struct{ Msg, URL string }
			if json.Unmarshal([]byte(text), &line) == nil && line.Msg == "ready" {
				url = line.URL
				return true
			}
		}
		return false
	})
	return url
}

// Stop acts like SIGTERM, and returns the exit code.
func (s *Server) Stop() int {
	s.t.Helper()
	s.signal()
	return s.Wait()
}

// Wait waits until the command ends, and returns the exit code.
func (s *Server) Wait() int {
	s.t.Helper()
	select {
	case <-s.gone:
	case <-time.After(testkit.Patience):
		s.t.Fatalf("the command does not end:\n%s", &s.Stderr)
	}
	return s.code
}
