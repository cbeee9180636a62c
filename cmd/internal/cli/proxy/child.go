package proxy

import (
	"context"
	"net"
	"os/exec"
	"slices"
	"strings"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/child"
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
	cmd := exec.Command(o.command[0], o.command[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = p.Stdin, p.Stdout, p.Stderr
	cmd.Env = []string{} // nil would inherit everything
	for _, variable := range p.Environ {
		if !child.MayHoldCredential(variable) && !holdsSecret(variable) {
			cmd.Env = append(cmd.Env, variable)
		}
	}
	cmd.Env = append(cmd.Env, child.NoProxy(p, o.hosts()...)...) // the last value of a variable counts
	return cmd, nil
}

// hosts returns the names by which callers may reach the ports.
func (o options) hosts() []string {
	hosts := slices.Clone(o.allowedHosts)
	for _, port := range o.ports {
		host, _, _ := net.SplitHostPort(string(port.address))
		hosts = append(hosts, host)
	}
	return hosts
}
