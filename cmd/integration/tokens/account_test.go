package tokens_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// From a role to a revoked token, then people, with commands alone.
func TestAccountsTokensRolesAndUsersAreManagedWithCommands(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		run := admin.Jeton
		done := func(stdout string, args ...string) { t.Helper(); run(args...).Expect(t, exit.OK, stdout, "") }
		fails := func(stderr string, args ...string) { t.Helper(); run(args...).Expect(t, exit.Failed, "", stderr) }

		fails("account apps/ci does not exist; check the name in 'jeton account list', or create it with: jeton account create apps/ci", "token", "create", "apps/ci/build")
		fails("account apps/ci does not exist", "token", "list", "apps/ci")
		fails("account apps/ci does not exist", "token", "list", "apps/ci", "--unused", "90d")
		fails("account apps/ci does not exist", "token", "inspect", "apps/ci")
		fails("account apps/ci does not exist", "token", "revoke", "apps/ci", "build")
		fails("account apps/ci does not exist", "account", "show", "apps/ci")
		run("account", "create", "apps/ci", "--role", "inventory-read").Expect(t, exit.OK, "apps/ci was created\n", "warning: role inventory-read does not exist; check the name in 'jeton role list', or create it with: jeton role create inventory-read")
		done("inventory-read was created\n", "role", "create", "inventory-read", "--application", "inventory:read")
		fails("account apps/ci already exists; change it with 'jeton account update'", "account", "create", "apps/ci")
		done("apps/ci was updated\n", "account", "update", "apps/ci", "--description", "builds the inventory")
		const table = "" +
			"NAME     ENABLED  ROLES           DESCRIPTION\n" +
			"apps/ci  yes      inventory-read  builds the inventory\n"
		done(table, "account", "show", "apps/ci")
		done(table, "account", "list")
		if all := admin.Must("account", "list", "--all"); !strings.Contains(all, "\nelastic/fleet-server ") {
			t.Errorf("all accounts:\n%s", all)
		}

		run("token", "create", "apps/ci/build", "--expires", "10").Expect(t, exit.Usage, "", `invalid value "10" for --expires: must be a duration such as 90d`)
		created := run("token", "create", "apps/ci/build", "--expires", "10d")
		created.Expect(t, exit.OK, created.Stdout, "created apps/ci/build, which expires 2")
		bearer := strings.TrimSpace(created.Stdout)
		expectStatus := func(want int, bearer string) {
			t.Helper()
			story.WantStatus(t, want, admin.Node.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(bearer)), "the token")
		}
		fails("token apps/ci/build already exists; give it a new secret with: jeton token rotate apps/ci/build", "token", "create", "apps/ci/build")
		expectStatus(http.StatusOK, bearer)
		if o := run("status"); o.Code != exit.OK || !strings.Contains(o.Stdout, "and its leader is node0\n") || !strings.Contains(o.Stdout, "tokens that expire within 30 days:\n") || !strings.Contains(o.Stdout, "\napps/ci/build ") {
			t.Errorf("status: %+v", o)
		}
		done("apps/ci was disabled\n", "account", "disable", "apps/ci")
		expectStatus(http.StatusUnauthorized, bearer)
		run("account", "update", "apps/ci", "--role", "inventory-read,viewer").Expect(t, exit.OK, "apps/ci was updated\n", "the built-in role viewer")
		expectStatus(http.StatusUnauthorized, bearer) // it is still disabled
		if o := run("account", "show", "apps/ci", "-o", "json"); !strings.Contains(o.Stdout, `"description": "builds the inventory"`) || !strings.Contains(o.Stdout, `"updated_by": {`) {
			t.Errorf("it lost its description, or who disabled it: %+v", o)
		}
		done("apps/ci was enabled\n", "account", "enable", "apps/ci")

		rotated := run("token", "rotate", "apps/ci/build", "--grace", "1h")
		rotated.Expect(t, exit.OK, rotated.Stdout, "rotated apps/ci/build, which expires 2")
		expectStatus(http.StatusOK, bearer)
		expectStatus(http.StatusOK, strings.TrimSpace(rotated.Stdout))
		admin.Must("token", "rotate", "apps/ci/build", "--grace", "0")
		expectStatus(http.StatusUnauthorized, bearer)
		fails("token apps/ci/gone does not exist; check the name in 'jeton token list', or create it with: jeton token create apps/ci/gone", "token", "rotate", "apps/ci/gone")
		done("NAME  NODES  EXPIRES  LAST USED  PREVIOUS SECRET UNTIL  GIVEN TO\n", "token", "list", "--unused", "90d")

		fails("account apps/ci has the tokens build; to delete it with them: jeton account delete apps/ci --force", "account", "delete", "apps/ci")
		done("apps/ci was deleted\n", "account", "delete", "apps/ci", "--force")
		fails("account apps/ci does not exist", "account", "delete", "apps/ci", "--force")
		done("{\n  \"name\": \"apps/ci\",\n  \"result\": \"created\"\n}\n", "account", "create", "apps/ci", "-o", "json")

		file := filepath.Join(t.TempDir(), "role.json")
		testkit.WriteFile(t, file, admin.Must("role", "show", "inventory-read"))
		done("copy was created\n", "role", "create", "copy", "--file", file)
		done(""+
			"NAME            CLUSTER  APPLICATIONS\n"+
			"copy            -        inventory:read\n"+
			"inventory-read  -        inventory:read\n", "role", "list")
		done("copy was deleted\n", "role", "delete", "copy")
		fails("role copy does not exist", "role", "show", "copy")

		testkit.WriteFile(t, file, "a-long-password\n")
		run("user", "create", "jane", "--role", "viewer", "--new-password-file", file).Expect(t, exit.OK, "jane was created\n", "the built-in role viewer")
		fails("user jane already exists", "user", "create", "jane", "--new-password-file", file)
		asJane := func(want int) {
			t.Helper()
			if o := run("health", "--user", "jane", "--password-file", file); o.Code != want {
				t.Errorf("as jane: %+v", o)
			}
		}
		run("user", "create", "jane", "--role", "remote_monitoring_collector,viewer", "--replace").Expect(t, exit.OK, "jane was merged with its previous settings\n", "the built-in role viewer")
		asJane(exit.OK)
		done("jane was disabled\n", "user", "disable", "jane")
		asJane(exit.Failed)
		done("jane was enabled\n", "user", "enable", "jane")
		testkit.WriteFile(t, file, "another-long-password")
		done("jane was updated\n", "user", "password", "jane", "--new-password-file", file)
		asJane(exit.OK)
		if list := admin.Must("user", "list"); !strings.Contains(list, "\njane ") || !strings.Contains(list, "remote_monitoring_collector,viewer") {
			t.Errorf("users:\n%s", list)
		}
		done("jane was deleted\n", "user", "delete", "jane")
		for _, verb := range []string{"delete", "disable", "enable"} {
			fails("user jane does not exist; check the name in 'jeton user list', or create it with: jeton user create jane", "user", verb, "jane")
		}
		fails("user jane does not exist", "user", "password", "jane", "--new-password-file", file)
	})
}
