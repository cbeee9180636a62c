// Package child runs the command after --, for the commands proxy and dev. It passes signals on, and ends as
// that command does.
package child

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"jeton/cmd/internal/cli"
)

// These are the exit codes of a shell.
const (
	exitCannotRun = 126
	exitNotFound  = 127
	exitSignaled  = 128 // plus the signal's number
)

// NoProxy returns the variables that keep a command from sending its requests for this machine and the further hosts
// to an HTTP proxy. Without such a proxy it returns none, because Python would then ignore the system's settings.
func NoProxy(p *cli.Program, further ...string) (variables []string) {
	if !slices.ContainsFunc([]string{"http_proxy", "https_proxy", "all_proxy", "grpc_proxy"}, func(name string) bool {
		return p.Getenv(name)+p.Getenv(strings.ToUpper(name)) != ""
	}) {
		return nil
	}
	hosts := []string{"localhost", "127.0.0.1"}
	for _, host := range further {
		if host != "" && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	for _, name := range []string{"no_proxy", "NO_PROXY"} { // programs differ in which one they prefer
		value := cmp.Or(p.Getenv(name), p.Getenv("no_proxy"), p.Getenv("NO_PROXY"))
		if value != "*" { // is a wildcard only when it stands alone
			value = strings.TrimPrefix(value+","+strings.Join(hosts, ","), ",")
		}
		variables = append(variables, name+"="+value)
	}
	return variables
}

// MayHoldCredential also covers the variables with which a job of GitHub or Forgejo requests a JWT.
func MayHoldCredential(variable string) bool {
	name, _, _ := strings.Cut(strings.ToUpper(variable), "=") // Windows ignores the case
	return name != "JETON_URL" && name != "JETON_CACERT" && name != "JETON_LOGIN_DIR" && name != "JETON_ALLOW_PLAIN_HTTP" &&
		slices.ContainsFunc([]string{"JETON_", "ELASTIC_PASSWORD", "ACTIONS_ID_TOKEN_REQUEST_"}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// Run runs the command to its end, unless a signal has ended ctx already.
func Run(ctx context.Context, child *exec.Cmd) error {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // the child would inherit that it is ignored
	signals := make(chan os.Signal, len(passedSignals))
	for _, s := range passedSignals {
		if !signal.Ignored(s) { // as under nohup
			signal.Notify(signals, s)
		}
	}
	defer signal.Stop(signals)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	hideFromChild()
	release, err := start(child)
	defer release()
	if err != nil {
		code := exitCannotRun
		if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
			code = exitNotFound
			err = fmt.Errorf("%w; check the program's name, and put no quotes around the whole command", err)
		}
		return &cli.ExitError{Code: code, Message: fmt.Sprint("cannot run the command: ", err)}
	}
	ended := make(chan error, 1)
	go func() { ended <- wait(child) }()
	for {
		select {
		case s := <-signals:
			// A terminal has sent Ctrl-C to the child too, and many programs give up at once after a second one.
			if typed := s == os.Interrupt || s == syscall.SIGQUIT; !typed || !isInForeground(child.Stdin) {
				_ = child.Process.Signal(s) // it may have ended
			}
		case err := <-ended:
			return err
		}
	}
}

func exitOf(err error) error {
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok {
		return err
	}
	if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return ExitBy(status.Signal())
	}
	return &cli.ExitError{Code: exit.ExitCode()}
}

// ExitBy ends this process like a command that a signal has killed. After Ctrl-C, a shell continues its script unless
// the command has died by SIGINT. The Go runtime dies quietly only by these three signals.
func ExitBy(s syscall.Signal) *cli.ExitError {
	exit := &cli.ExitError{Code: exitSignaled + int(s)}
	if s == syscall.SIGINT || s == syscall.SIGTERM || s == syscall.SIGHUP {
		exit.Signal = s
	}
	return exit
}
