package server

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/child"
)

// environ returns the user's environment with this cluster in it. Their own variables of Jeton may be for
// production, so none of them stays.
func (c *devCluster) environ(p *cli.Program, password string) []string {
	environ := slices.DeleteFunc(slices.Clone(p.Environ), func(variable string) bool {
		return child.MayHoldCredential(variable) || strings.HasPrefix(strings.ToUpper(variable), "JETON_") // Windows ignores the case
	})
	first := c.plan[0]
	environ = append(environ,
		"JETON_URL="+c.nodes[0].URL(), "JETON_USER=elastic", "JETON_PASSWORD="+password, "DEV_DIR="+first.clusterDir(),
		// A test that unsets the password must not act as the person who runs it, nor replace their sign-in.
		"JETON_LOGIN_DIR="+filepath.Join(first.clusterDir(), "logins"),
	)
	if first.settings.HTTPTLS() && first.settings.HTTPSSLCertificate == "" {
		environ = append(environ, "JETON_CACERT="+filepath.Join(first.settings.PathData, "ca.crt"))
	}
	if c.isPlainBeyondLoopback() {
		environ = append(environ, "JETON_ALLOW_PLAIN_HTTP=true")
	}
	return append(environ, child.NoProxy(p)...)
}

// runDevCommand runs the command after -- to its end, in the environment of p. There, jeton means this program
// if that is its name, as after the export line.
func runDevCommand(ctx context.Context, p *cli.Program, command []string) error {
	name, environ := command[0], p.Environ
	if program := programNotOnPath(); isNamedJeton(program) {
		path := append([]string{filepath.Dir(program)}, filepath.SplitList(os.Getenv("PATH"))...)
		environ = append(environ, "PATH="+strings.Join(path, string(os.PathListSeparator))) // the last value counts
		if name == "jeton" {
			name = program
		}
	}
	cmd := exec.Command(name, command[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.Env = p.Stdin, p.Stdout, p.Stderr, environ
	return child.Run(ctx, cmd)
}
