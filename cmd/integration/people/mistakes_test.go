package people_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func (c startup) partOfAName(t *testing.T) {
	admin, _ := c.login(t, "admin", "admin@example.com")
	c.login(t, "zoe", "zoe@example.com")
	for _, command := range []string{"user disable", "user show", "user left-behind", "token list --created-by"} {
		for _, name := range []string{"zoe", "zoe@exmaple.com"} {
			testkit.WantIn(t, c.as(t, admin).Printed(1, strings.Fields(command+" "+name)...), "nobody is named "+name, "did you mean zoe@example.com?")
		}
	}
	testkit.WantIn(t, c.as(t, admin).Printed(1, "user", "left-behind", "gone"), "nobody is named gone", "if they were deleted")
	testkit.WantIn(t, c.as(t, admin).Printed(1, "user", "left-behind", "gone", "--local"), "no local user is named gone", "if they were deleted")
	c.as(t, admin).Must("account", "create", "apps/idle")
	for _, known := range []string{"zoe@example.com", "apps/idle", "elastic"} {
		c.as(t, admin).Must("user", "left-behind", known)
	}
}

func TestAPersonDoesNotLoseTheirRolesUnawares(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := newStartup(t)
		ann, _ := c.login(t, "ann", "ann@example.com")
		file := filepath.Join(t.TempDir(), "mappings.yml")
		if err := os.WriteFile(file, []byte("role_mappings: {renamed: {roles: [superuser], rules: {field: {groups: platform-team}}}}"), 0o600); err != nil {
			t.Fatal(err)
		}
		testkit.WantIn(t, c.as(t, ann).Printed(1, "apply", "-f", file, "--prune", "--yes"), "would delete the role mapping platform, which gives you the role superuser")
		c.as(t, ann).Printed(2, "apply", "-f", file, "--prune", "--check")
		c.as(t, ann).Must("apply", "-f", file)
		c.as(t, ann).Must("apply", "-f", file, "--prune", "--yes")
		testkit.WantIn(t, c.as(t, ann).Printed(0, "role-mapping", "delete", "renamed"), "warning: you have lost the role superuser")
	})
}
