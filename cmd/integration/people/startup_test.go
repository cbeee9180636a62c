package people_test

import (
	"net/http"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

// startup is a node at which the group platform-team are superusers.
type startup struct {
	node     *nodetest.Node
	provider *signintest.Provider
}

func newStartup(t *testing.T) startup {
	p := signintest.NewProvider(t)
	c := startup{nodetest.StartWith(t, 1, nodetest.Options{Settings: append(p.Settings, story.TokenServiceOn)}).Nodes[0], p}
	story.Must(t, c.node, http.MethodPut, "/_security/role_mapping/platform", `{"enabled":true,"roles":["superuser"],"rules":{"field":{"groups":"platform-team"}}}`)
	return c
}

func member(subject, name string) testissuer.Claims {
	return testissuer.Claims{"sub": subject, "email": name, "email_verified": true, "groups": []string{"platform-team"}}
}

// login returns a member's session of the command line, and their principal.
func (c startup) login(t *testing.T, subject, name string) (token, principal string) {
	t.Helper()
	token = c.provider.Token(t, c.node, member(subject, name))
	principal, _ = story.Must(t, c.node, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(token)).JSON(t)["username"].(string)
	return token, principal
}

// as returns a terminal whose commands use the token.
func (c startup) as(t *testing.T, token string) commandtest.Terminal {
	return commandtest.NewTerminal(t, "JETON_URL="+c.node.URL(), "JETON_TOKEN="+token)
}
