package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestATeamSeesItsBudgetAndIsWarnedBeforeItIsRefused(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := newOperator(t)
		admin.must("role", "create", "shop-admin", "--manage", "shop/*")
		admin.must("user", "create", "ann", "--role", "shop-admin")
		admin.must("account", "create", "billing/api")
		if status := admin.must("status"); strings.Contains(status, "budget") {
			t.Errorf("a new cluster needs no advice:\n%s", status)
		}
		admin.must("settings", "set", "namespace.budget=1kb")

		ann := admin
		ann.env = append(admin.env[:2:2], "JETON_USER=ann", "JETON_PASSWORD=a-new-password")
		const warning = "warning: with this change, the namespace [shop] uses 80% or more of its budget of "
		expectWarnings := func(want int, args ...string) {
			t.Helper()
			if got := ann.run(args...); got.code != exitOK || strings.Count(got.stderr, warning) != want {
				t.Errorf("jeton %q: %+v, want %d warnings", args, got, want)
			}
		}
		expectWarnings(0, "account", "create", "shop/api")
		expectWarnings(1, "token", "create", "shop/api", "a")
		if shown := ann.must("budget"); !strings.Contains(shown, "of 1kb (81%)") || strings.Contains(shown, "billing") {
			t.Error(shown)
		}
		if status := admin.must("status"); !strings.Contains(status, "the namespace [shop] uses 81% of its budget") {
			t.Error(status)
		}
		ann.run("token", "create", "shop/api", "b").expect(t, exitFailed, "", "raise the cluster setting [namespace.budget]")
		expectWarnings(0, "token", "rotate", "shop/api", "a")

		admin.must("settings", "set", "namespace.budget=3kb")
		file := filepath.Join(t.TempDir(), "shop.yml")
		if err := os.WriteFile(file, []byte("accounts: {shop/a: {roles: []}, shop/b: {roles: []}, shop/c: {roles: []}, shop/d: {roles: []}}"), 0o600); err != nil {
			t.Fatal(err)
		}
		expectWarnings(1, "apply", "-f", file, "--dry-run")
		expectWarnings(1, "apply", "-f", file)
	})
}
