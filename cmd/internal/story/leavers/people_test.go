package leavers

import (
	"net/http"
	"regexp"
	"testing"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAPersonIsFoundUnderEachNameAndNeverMergedWithANamesake(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		provider := signintest.NewProvider(t)
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: provider.Settings})
		n := c.Nodes[0]
		admin := terminalOf(n, "elastic", c.Password)
		story.Must(t, n, http.MethodPut, "/_security/role_mapping/platform", `{"enabled":true,"roles":["superuser"],"rules":{"field":{"groups":"platform"}}}`)
		admin.run(t, "jeton account create shop/web")
		create := func(subject, name, token string) {
			session := provider.Token(t, n, testissuer.Claims{"sub": subject, "email": name, "email_verified": true, "groups": []string{"platform"}})
			story.Must(t, n, http.MethodPost, "/_security/service/shop/web/credential/token/"+token, "", nodetest.Bearer(session))
		}
		create("1", "ann@example.com", "first-name")
		create("1", "ann.lee@example.com", "second-name")

		wantIn(t, admin.run(t, "jeton token list --created-by ann@example.com").stdout, "first-name", "second-name")
		wantIn(t, admin.run(t, "jeton token list --created-by Ann@Example.com").stdout, "first-name", "second-name")
		wantIn(t, admin.run(t, "jeton user disable ann.lee@example.com").stderr, "ann.lee@example.com created, changed or last rotated", "--account 'oidc:*#", "first-name", "second-name")

		// The provider gives her first address to somebody else, and a local user has it too.
		create("2", "ann@example.com", "namesake")
		addUser(t, n, "ann@example.com", "superuser").run(t, "jeton token create shop/web local")
		choices := regexp.MustCompile(`(local|oidc):[^],]+`).FindAllString(admin.exits(t, 1, "jeton token list --created-by ann@example.com").stderr, -1)
		if len(choices) != 3 {
			t.Fatalf("the choices are %q", choices)
		}
		found := ""
		for _, name := range choices {
			found += admin.run(t, "jeton user left-behind "+name).stdout
		}
		if tokens := regexp.MustCompile(`service token \S+`).FindAllString(found, -1); len(tokens) != 4 {
			t.Errorf("each token belongs to one of them, but they have %q", tokens)
		}
		wantNotIn(t, admin.run(t, "jeton user disable ann@example.com --local").stderr, "-name", "namesake")

		admin.run(t, "jeton user enable ann.lee@example.com") // or Jeton would remember her, to keep her out
		wantIn(t, admin.run(t, "jeton user delete ann.lee@example.com").stderr, "first-name", "second-name")
		wantIn(t, admin.run(t, "jeton token list --created-by ann.lee@example.com").stdout, "first-name", "second-name")
	})
}
