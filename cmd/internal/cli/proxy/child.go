package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"jeton/client"
	"jeton/cmd/internal/cli"
)

// These are the exit codes of a shell.
const (
	exitCannotRun = 126
	exitNotFound  = 127
	exitSignaled  = 128 // plus the signal's number
)

// newChild prepares the command after --. It must precede the logger, which replaces p.Stderr.
func newChild(ctx context.Context, p *cli.Program, o options, l client.Login) (*exec.Cmd, error) {
	source := l.Token
	if source == nil {
		source = l.JWT
	}
	holdsSecret := func(string) bool { return false } // a session is only in its file
	if source != nil {
		secret, err := source(ctx)
		if err != nil {
			return nil, err
		}
		holdsSecret = func(variable string) bool { return strings.Contains(variable, strings.TrimSpace(secret.Reveal())) }
	}
	child := exec.Command(o.command[0], o.command[1:]...)
	child.Stdin, child.Stdout, child.Stderr = p.Stdin, p.Stdout, p.Stderr
	child.Env = []string{} // nil would inherit everything
	for _, variable := range p.Environ {
		if !mayHoldCredential(variable) && !holdsSecret(variable) {
			child.Env = append(child.Env, variable)
		}
	}
	child.Env = append(child.Env, o.noProxy(p)...) // the last value of a variable counts
	return child, nil
}

// noProxy returns the variables that keep a command from sending its requests for the ports to an HTTP proxy.
// Without such a proxy it returns none, because Python would then ignore the system's settings.
func (o options) noProxy(p *cli.Program) (variables []string) {
	if !slices.ContainsFunc([]string{"http_proxy", "https_proxy", "all_proxy", "grpc_proxy"}, func(name string) bool {
		return p.Getenv(name)+p.Getenv(strings.ToUpper(name)) != ""
	}) {
		return nil
	}
	hosts := slices.Concat([]string{"localhost", "127.0.0.1"}, o.allowedHosts)
	for _, port := range o.ports {
		if host, _, _ := net.SplitHostPort(string(port.address)); host != "" && !slices.Contains(hosts, host) {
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

// mayHoldCredential also covers the variables with which a job of GitHub or Forgejo requests a JWT.
func mayHoldCredential(variable string) bool {
	name, _, _ := strings.Cut(strings.ToUpper(variable), "=") // Windows ignores the case
	return name != "JETON_URL" && name != "JETON_CACERT" &&
		slices.ContainsFunc([]string{"JETON_", "ELASTIC_PASSWORD", "ACTIONS_ID_TOKEN_REQUEST_"}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// runChild runs the command to its end, unless a signal has ended ctx already.
func runChild(ctx context.Context, child *exec.Cmd) error {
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
	if err := child.Start(); err != nil {
		code := exitCannotRun
		if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
			code = exitNotFound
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
		return exitBy(status.Signal())
	}
	return &cli.ExitError{Code: exit.ExitCode()}
}

// exitBy ends the proxy like a command that a signal has killed. After Ctrl-C, a shell continues its script unless
// the command has died by SIGINT. The Go runtime dies quietly only by these three signals.
func exitBy(s syscall.Signal) *cli.ExitError {
	exit := &cli.ExitError{Code: exitSignaled + int(s)}
	if s == syscall.SIGINT || s == syscall.SIGTERM || s == syscall.SIGHUP {
		exit.Signal = s
	}
	return exit
}
