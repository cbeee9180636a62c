package signin

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// terminal runs commands against the cluster, with a configuration directory of its own.
type terminal struct {
	t       *testing.T
	program string
	env     []string
	// opened is the file into which the terminal's $BROWSER writes the address that it was given.
	opened string
}

func (c *cluster) newTerminal() *terminal {
	c.t.Helper()
	home := c.t.TempDir()
	opener, opened := filepath.Join(home, "browser"), filepath.Join(home, "opened")
	must(c.t, os.WriteFile(opener, []byte("#!/bin/sh\ncd \"$HOME\" && printf %s \"$1\" >opening && mv opening opened\n"), 0o700))
	return &terminal{c.t, c.program, []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + home, "BROWSER=" + opener, "JETON_URL=" + c.url, "JETON_CACERT=" + c.certificate.file,
	}, opened}
}

func (term *terminal) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(term.t.Context(), term.program, args...)
	cmd.Env = term.env
	return cmd
}

// run returns all output of a command that must succeed.
func (term *terminal) run(args ...string) string {
	term.t.Helper()
	return term.finish(true, args)
}

// fail returns all output of a command that must fail.
func (term *terminal) fail(args ...string) string {
	term.t.Helper()
	return term.finish(false, args)
}

func (term *terminal) finish(succeeds bool, args []string) string {
	term.t.Helper()
	o := programtest.Finish(term.t, term.command(args...))
	term.t.Logf("$ jeton %s\n%s%s", strings.Join(args, " "), o.Stdout, o.Stderr)
	if (o.Code == 0) != succeeds {
		term.t.Fatalf("the exit code is %d", o.Code)
	}
	return o.Stdout + o.Stderr
}

// login is a running `jeton login`.
type login struct {
	t      *testing.T
	cmd    *exec.Cmd
	stdin  io.Writer
	output *testkit.Log
	// address is the page that the person must open.
	address string
}

// startLogin starts `jeton login`, and waits until it has called the browser.
func (term *terminal) startLogin() *login {
	term.t.Helper()
	l := term.start("login")
	testkit.Eventually(term.t, "jeton login to open the browser", func() error {
		address, err := os.ReadFile(term.opened)
		if l.address = string(address); err != nil {
			return fmt.Errorf("it says: %s", l.output)
		}
		return os.Remove(term.opened)
	})
	return l
}

// startLoginWithoutBrowser starts `jeton login --no-browser`, and waits until it has printed the address.
func (term *terminal) startLoginWithoutBrowser() *login {
	term.t.Helper()
	l, line := term.start("login", "--no-browser"), regexp.MustCompile(`(?m)^https://\S+\n`)
	testkit.Eventually(term.t, "jeton login to print an address", func() error {
		if l.address = strings.TrimSpace(line.FindString(l.output.String())); l.address == "" {
			return fmt.Errorf("it says: %s", l.output)
		}
		return nil
	})
	return l
}

func (term *terminal) start(args ...string) *login {
	term.t.Helper()
	l := &login{t: term.t, cmd: term.command(args...), output: new(testkit.Log)}
	l.cmd.Stdout, l.cmd.Stderr = l.output, l.output
	var err error
	l.stdin, err = l.cmd.StdinPipe()
	must(term.t, err)
	must(term.t, l.cmd.Start())
	return l
}

func (l *login) paste(code string) {
	l.t.Helper()
	_, err := fmt.Fprintln(l.stdin, code)
	must(l.t, err)
}

// wait returns the command's output, and fails the test unless it has the exit code.
func (l *login) wait(code int) string {
	l.t.Helper()
	overdue := time.AfterFunc(programtest.Patience, func() { _ = l.cmd.Process.Kill() })
	defer overdue.Stop()
	_ = l.cmd.Wait()
	l.t.Logf("$ jeton %s\n%s", strings.Join(l.cmd.Args[1:], " "), l.output)
	if got := l.cmd.ProcessState.ExitCode(); got != code {
		l.t.Fatalf("the exit code is %d, want %d", got, code)
	}
	return l.output.String()
}
