// Stories of people who have signed in: who they are, where their sessions work, how they call services, and how
// they are offboarded.
package people_test

import (
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

func TestMain(m *testing.M) { story.Main(m) }

// company is a node at which the group platform-team are superusers.
type company struct {
	node     *nodetest.Node
	provider *signintest.Provider
}

func newCompany(t *testing.T) company {
	p := signintest.NewProvider(t)
	c := company{nodetest.StartWith(t, 1, nodetest.Options{Settings: append(p.Settings, story.TokenServiceOn)}).Nodes[0], p}
	story.Must(t, c.node, http.MethodPut, "/_security/role_mapping/platform", `{"enabled":true,"roles":["superuser"],"rules":{"field":{"groups":"platform-team"}}}`)
	return c
}

func member(subject, name string) testissuer.Claims {
	return testissuer.Claims{"sub": subject, "email": name, "email_verified": true, "groups": []string{"platform-team"}}
}

// login returns a member's session of the command line, and their principal.
func (c company) login(t *testing.T, subject, name string) (token, principal string) {
	t.Helper()
	token = c.provider.Token(t, c.node, member(subject, name))
	principal, _ = story.Must(t, c.node, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(token)).JSON(t)["username"].(string)
	return token, principal
}

// jeton runs a command with the token, and returns all that it prints.
func (c company) jeton(t *testing.T, wantCode int, token string, args ...string) string {
	t.Helper()
	var out strings.Builder
	env := []string{"JETON_URL=" + c.node.URL(), "JETON_TOKEN=" + token}
	if code := commandtest.Run(t, append([]string{"jeton"}, args...), strings.NewReader(""), &out, &out, env); code != wantCode {
		t.Fatalf("jeton %s exits with %d: %s", args, code, &out)
	}
	return out.String()
}

func has(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}
