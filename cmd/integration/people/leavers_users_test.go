package people_test

import (
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/node/nodetest"
)

const password = "a-long-password"

// secret runs a command that prints the value of a token.
func secret(at commandtest.Terminal, line string) nodetest.Option {
	at.Helper()
	return nodetest.Bearer(strings.TrimSpace(at.Succeeds(line).Stdout))
}

func addUser(t *testing.T, n *nodetest.Node, name, role string, by ...nodetest.Option) commandtest.Terminal {
	t.Helper()
	story.Must(t, n, http.MethodPut, "/_security/user/"+name, `{"password":"`+password+`","roles":["`+role+`"]}`, by...)
	return commandtest.Admin(t, n.URL()).As(name, password)
}

func wantNotIn(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("%q is in:\n%s", part, text)
		}
	}
}
