package services_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestATeamSeesItsBudgetAndIsWarnedBeforeItIsRefused(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		admin.Must("role", "create", "shop-admin", "--manage", "shop/*")
		admin.Must("user", "create", "ann", "--role", "shop-admin")
		admin.Must("account", "create", "billing/api")
		if status := admin.Must("status"); strings.Contains(status, "budget") {
			t.Errorf("a new cluster needs no advice:\n%s", status)
		}
		admin.Must("settings", "set", "namespace.budget=1kb")

		ann := admin.As("ann", "a-new-password")
		const warning = "warning: with this change, the namespace [shop] uses 80% or more of its budget of "
		expectWarnings := func(want int, args ...string) {
			t.Helper()
			if got := ann.Jeton(args...); got.Code != exit.OK || strings.Count(got.Stderr, warning) != want {
				t.Errorf("jeton %q: %+v, want %d warnings", args, got, want)
			}
		}
		expectWarnings(0, "account", "create", "shop/api")
		expectWarnings(1, "token", "create", "shop/api/a")
		if shown := ann.Must("budget"); !strings.Contains(shown, "of 1kb (81%)") || strings.Contains(shown, "billing") {
			t.Error(shown)
		}
		if status := admin.Must("status"); !strings.Contains(status, "the namespace [shop] uses 81% of its budget") {
			t.Error(status)
		}
		ann.Jeton("token", "create", "shop/api/b").Expect(t, exit.Failed, "", "raise the cluster setting [namespace.budget]")
		expectWarnings(0, "token", "rotate", "shop/api/a")

		admin.Must("settings", "set", "namespace.budget=3kb")
		file := filepath.Join(t.TempDir(), "shop.yml")
		if err := os.WriteFile(file, []byte("accounts: {shop/a: {roles: []}, shop/b: {roles: []}, shop/c: {roles: []}, shop/d: {roles: []}}"), 0o600); err != nil {
			t.Fatal(err)
		}
		expectWarnings(1, "apply", "-f", file, "--dry-run")
		expectWarnings(1, "apply", "-f", file)
	})
}

func TestBudgetAndStatusNameTheAccountThatLogsInForEveryRequest(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.OperatorAt(t, nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.TokenServiceOn}}).Nodes[0])
		admin.Must("settings", "set", "namespace.budget=4mb")
		admin.Must("account", "create", "shop/web")
		for _, host := range []string{"host1", "host2"} {
			secret := story.BearerOf(t, story.Must(t, admin.Node, http.MethodPut, "/_security/service/shop/web/credential/token/"+host, ""))
			for range 750 {
				story.Form(t, admin.Node, "/oauth2/token", story.As("shop/web", secret), "grant_type", "client_credentials")
			}
		}
		for command, want := range map[string]string{
			"budget":         "  shop/web (",
			"budget -o json": `"largest_login_account": "shop/web"`,
			"status":         "[shop/web]",
			"status -o json": `"code": "budget_low"`,
		} {
			if shown := admin.Must(strings.Fields(command)...); !strings.Contains(shown, want) {
				t.Errorf("jeton %s lacks %s:\n%s", command, want, shown)
			}
		}
	})
}
