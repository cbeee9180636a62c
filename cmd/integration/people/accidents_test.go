package people_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
)

const doubtfulMappings = `role_mappings:
  everybody:
    roles: [viewer]
    rules: {field: {groups: developers}}
  but-eve:
    roles: [superuser]
    rules: {all: [{field: {groups: developers}}, {except: {field: {username: eve@example.com}}}]}
  but-contractors:
    roles: [superuser]
    rules: {all: [{field: {groups: developers}}, {except: {field: {groups: "contractors, interns"}}}]}
  but-a-cost-center:
    roles: [superuser]
    rules: {all: [{field: {groups: developers}}, {except: {field: {metadata.oidc(cost_center): 42}}}]}
`

func TestAnExcludedPersonGainsNothingByHidingTheirAddress(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := newStartup(t)
		admin, _ := c.login(t, "admin", "admin@example.com")
		file := filepath.Join(t.TempDir(), "mappings.yml")
		if err := os.WriteFile(file, []byte(doubtfulMappings), 0o600); err != nil {
			t.Fatal(err)
		}
		// The file only narrows this mapping, so its mistake is accepted.
		c.as(t, admin).Must("role-mapping", "create", "but-contractors", "--role", "superuser", "--group", "developers")
		for range 2 { // the second run changes nothing, and warns again
			testkit.WantIn(t, c.as(t, admin).Printed(0, "apply", "-f", file), "mappings.yml:10", "[contractors, interns] probably matches nobody: it looks like a list")
		}

		testkit.WantIn(t, c.as(t, admin).Printed(0, "role-mapping", "create", "a-copy", "--role", "viewer", "--group", "x", "--claim", "iss=https://old.example"), "[iss] matches nobody")
		testkit.WantIn(t, c.as(t, admin).Printed(0, "status"), "role mappings with warnings: a-copy, but-contractors; in a-copy, the field [iss] matches nobody")

		eve := c.provider.Token(t, c.node, testissuer.Claims{"sub": "eve", "preferred_username": "eve-x", "groups": []string{"developers", "/Contractors"}, "cost_center": "42"})
		for _, shown := range []string{c.as(t, eve).Printed(0, "whoami"), c.as(t, admin).Printed(0, "user", "show", "eve-x")} {
			testkit.WantIn(t, shown, "roles         viewer, from",
				"the role mapping but-eve gives no role, because the claim [email] is missing",
				"the role mapping but-contractors gives no role, because the group [/Contractors] nearly matches",
				"the role mapping but-a-cost-center gives no role, because the value [42] of [cost_center] nearly matches")
			if strings.Contains(shown, "superuser") {
				t.Errorf("Eve is a superuser:\n%s", shown)
			}
		}

		ann := member("ann", "ann@example.com")
		ann["groups"], ann["cost_center"] = []string{"developers"}, "7"
		testkit.WantIn(t, c.as(t, c.provider.Token(t, c.node, ann)).Printed(0, "whoami"), "superuser, from the role mapping but-a-cost-center and but-contractors and but-eve")
	})
}

func TestANestedClaimGrantsOnlyInItsOwnForm(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := newStartup(t)
		admin, _ := c.login(t, "admin", "admin@example.com")
		testkit.WantIn(t, c.as(t, admin).Printed(0, "role-mapping", "create", "earlier", "--claim", "realm_access.roles=ops", "--role", "superuser"), "with a leading dot")
		c.as(t, admin).Must("role-mapping", "create", "nested", "--claim", ".realm_access.roles=ops", "--role", "viewer")
		ann := c.provider.Token(t, c.node, testissuer.Claims{"sub": "ann", "realm_access": testissuer.Claims{"roles": []string{"ops"}}})
		testkit.WantIn(t, c.as(t, ann).Printed(0, "whoami"), "roles         viewer, from the role mapping nested\nundecided     ", "only as the field metadata.oidc(realm_access).roles")
	})
}

func TestASignInWithMFADoesNotStrengthenOtherSessions(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := newStartup(t)
		story.Must(t, c.node, http.MethodPut, "/_security/role_mapping/staff", `{"roles":["viewer"],"rules":{"field":{"groups":"staff"}}}`)
		admin, _ := c.login(t, "admin", "admin@example.com")
		c.as(t, admin).Must("role-mapping", "create", "strong", "--group", "staff", "--claim", "amr=mfa", "--role", "superuser")
		signIn := func(methods ...string) string {
			ann := member("ann", "ann@example.com")
			ann["groups"], ann["amr"] = "staff", methods
			return c.provider.Token(t, c.node, ann)
		}
		weak, strong := signIn("pwd"), signIn("pwd", "mfa")
		c.as(t, weak).Printed(1, "account", "create", "apps/weak")
		signIn("pwd")
		c.as(t, strong).Must("account", "create", "apps/strong")
	})
}
