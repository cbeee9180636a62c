// Package leavers has the stories of what a user or a person leaves behind.
package leavers

import (
	"bytes"
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/node/nodetest"
)

func TestMain(m *testing.M) { story.Main(m) }

const password = "a-long-password"

// terminal is where somebody runs commands.
type terminal struct {
	environ []string
	stdin   string
}

func terminalOf(n *nodetest.Node, user, password string) terminal {
	return terminal{environ: []string{"JETON_URL=" + n.URL(), "JETON_USER=" + user, "JETON_PASSWORD=" + password}}
}

// output is what a command has printed.
type output struct{ stdout, stderr string }

// exits runs a command line without quotes, and expects an exit code.
func (at terminal) exits(t *testing.T, want int, line string) output {
	t.Helper()
	var stdout, stderr bytes.Buffer
	if code := commandtest.Run(t, strings.Fields(line), strings.NewReader(at.stdin), &stdout, &stderr, at.environ); code != want {
		t.Fatalf("%s exited with %d, want %d: %s%s", line, code, want, &stdout, &stderr)
	}
	return output{stdout.String(), stderr.String()}
}

func (at terminal) run(t *testing.T, line string) output {
	t.Helper()
	return at.exits(t, 0, line)
}

// secret runs a command that prints the value of a token.
func (at terminal) secret(t *testing.T, line string) nodetest.Option {
	t.Helper()
	return nodetest.Bearer(strings.TrimSpace(at.run(t, line).stdout))
}

func addUser(t *testing.T, n *nodetest.Node, name, role string, by ...nodetest.Option) terminal {
	t.Helper()
	story.Must(t, n, http.MethodPut, "/_security/user/"+name, `{"password":"`+password+`","roles":["`+role+`"]}`, by...)
	return terminalOf(n, name, password)
}

func wantIn(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}

func wantNotIn(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("%q is in:\n%s", part, text)
		}
	}
}
