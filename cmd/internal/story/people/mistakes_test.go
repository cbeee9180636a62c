package people_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func (c company) partOfAName(t *testing.T) {
	admin, _ := c.login(t, "admin", "admin@example.com")
	c.login(t, "zoe", "zoe@example.com")
	for _, command := range []string{"user disable", "user show", "user left-behind", "token list --created-by"} {
		for _, name := range []string{"zoe", "zoe@exmaple.com"} {
			has(t, c.jeton(t, 1, admin, strings.Fields(command+" "+name)...), "nobody is named "+name, "did you mean zoe@example.com?")
		}
	}
	has(t, c.jeton(t, 1, admin, "user", "left-behind", "gone"), "nobody is named gone", "if they were deleted")
	has(t, c.jeton(t, 1, admin, "user", "left-behind", "gone", "--local"), "no local user is named gone", "if they were deleted")
	c.jeton(t, 0, admin, "account", "create", "apps/idle")
	for _, known := range []string{"zoe@example.com", "apps/idle", "elastic"} {
		c.jeton(t, 0, admin, "user", "left-behind", known)
	}
}

func TestAPersonDoesNotLoseTheirRolesUnawares(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := newCompany(t)
		ann, _ := c.login(t, "ann", "ann@example.com")
		file := filepath.Join(t.TempDir(), "mappings.yml")
		if err := os.WriteFile(file, []byte("role_mappings: {renamed: {roles: [superuser], rules: {field: {groups: platform-team}}}}"), 0o600); err != nil {
			t.Fatal(err)
		}
		has(t, c.jeton(t, 1, ann, "apply", "-f", file, "--prune", "--yes"), "would delete the role mapping platform, which gives you the role superuser")
		c.jeton(t, 2, ann, "apply", "-f", file, "--prune", "--check")
		c.jeton(t, 0, ann, "apply", "-f", file)
		c.jeton(t, 0, ann, "apply", "-f", file, "--prune", "--yes")
		has(t, c.jeton(t, 0, ann, "role-mapping", "delete", "renamed"), "warning: you have lost the role superuser")
	})
}
