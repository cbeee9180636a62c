package server

import (
	"slices"
	"strings"
	"testing"

	"jeton/cmd/internal/cli"
	"jeton/node"
)

func TestDevAllowsPlainHTTPOnlyIfItsOwnNodesNeedThat(t *testing.T) {
	for flags, want := range map[string]bool{
		"":                    false,
		"http.host=192.0.2.1": false,
		"http.host=192.0.2.1 xpack.security.http.ssl.enabled=false": true,
	} {
		o := anyPorts(1)
		o.settings = strings.Fields(flags)
		plan, err := planDev(t.TempDir(), o)
		if err != nil {
			t.Fatal(err)
		}
		c := &devCluster{plan: plan, nodes: []*node.Node{new(node.Node)}} // nothing listens
		if environ := c.environ(new(cli.Program), "p"); slices.Contains(environ, "JETON_ALLOW_PLAIN_HTTP=true") != want {
			t.Errorf("with %q, a command gets %q", flags, environ)
		}
		if line := c.welcome(posixShell, func(string) string { return "" }).Export; strings.Contains(line, "JETON_ALLOW_PLAIN_HTTP=true") != want {
			t.Errorf("with %q, the line is: %s", flags, line)
		}
	}
}
