package people_test

import (
	"net/http"
	"regexp"
	"testing"

	"jeton/cmd/internal/commandtest"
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
		admin := commandtest.Admin(t, n.URL())
		story.Must(t, n, http.MethodPut, "/_security/role_mapping/platform", `{"enabled":true,"roles":["superuser"],"rules":{"field":{"groups":"platform"}}}`)
		admin.Succeeds("jeton account create shop/web")
		create := func(subject, name, token string) {
			session := provider.Token(t, n, testissuer.Claims{"sub": subject, "email": name, "email_verified": true, "groups": []string{"platform"}})
			story.Must(t, n, http.MethodPost, "/_security/service/shop/web/credential/token/"+token, "", nodetest.Bearer(session))
		}
		create("1", "ann@example.com", "first-name")
		create("1", "ann.lee@example.com", "second-name")

		testkit.WantIn(t, admin.Succeeds("jeton token list --created-by ann@example.com").Stdout, "first-name", "second-name")
		testkit.WantIn(t, admin.Succeeds("jeton token list --created-by Ann@Example.com").Stdout, "first-name", "second-name")
		testkit.WantIn(t, admin.Succeeds("jeton user disable ann.lee@example.com").Stderr, "ann.lee@example.com created, changed or last rotated", "--account 'oidc:*#", "first-name", "second-name")

		// The provider gives her first address to somebody else, and a local user has it too.
		create("2", "ann@example.com", "namesake")
		addUser(t, n, "ann@example.com", "superuser").Succeeds("jeton token create shop/web/local")
		choices := regexp.MustCompile(`(local|oidc):[^],]+`).FindAllString(admin.Exits(1, "jeton token list --created-by ann@example.com").Stderr, -1)
		if len(choices) != 3 {
			t.Fatalf("the choices are %q", choices)
		}
		found := ""
		for _, name := range choices {
			found += admin.Succeeds("jeton user left-behind " + name).Stdout
		}
		if tokens := regexp.MustCompile(`service token \S+`).FindAllString(found, -1); len(tokens) != 4 {
			t.Errorf("each token belongs to one of them, but they have %q", tokens)
		}
		wantNotIn(t, admin.Succeeds("jeton user disable ann@example.com --local").Stderr, "-name", "namesake")

		admin.Succeeds("jeton user enable ann.lee@example.com") // or Jeton would remember her, to keep her out
		testkit.WantIn(t, admin.Succeeds("jeton user delete ann.lee@example.com").Stderr, "first-name", "second-name")
		testkit.WantIn(t, admin.Succeeds("jeton token list --created-by ann.lee@example.com").Stdout, "first-name", "second-name")
	})
}
