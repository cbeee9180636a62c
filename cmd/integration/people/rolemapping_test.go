package people_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAnAdministratorManagesRoleMappings(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		for _, part := range []struct {
			name string
			run  func(*testing.T, commandtest.Operator)
		}{
			{"with flags", mappingsFromFlags},
			{"with mistakes", mappingsWithMistakes},
			{"with files", mappingsFromFiles},
		} {
			testkit.Case(t, part.name, func(t *testing.T) { part.run(t, commandtest.OperatorAt(t, n)) })
		}

		admin := commandtest.OperatorAt(t, n)
		n.Do(http.MethodPut, "/_security/role/auditors", `{"cluster": ["read_security"]}`)
		admin.Must("account", "create", "audit/reader", "--role", "auditors")
		reader := nodetest.Bearer(admin.Value("token", "create", "audit/reader/ci"))
		for method, want := range map[string]int{http.MethodGet: http.StatusNotFound, http.MethodDelete: http.StatusForbidden} {
			if got := n.Do(method, "/_security/role_mapping/platform", "", reader); got.Status != want {
				t.Errorf("%s with read_security: %v", method, got)
			}
		}
	})
}

func mappingsFromFlags(t *testing.T, admin commandtest.Operator) {
	admin.Exits(exit.OK, "role-mapping create platform --group R&D --role superuser", "created")
	admin.Exits(exit.OK, "role-mapping list", "platform", "superuser", `{"field":{"groups":["R&D"]}}`)
	admin.Exits(exit.Failed, "role-mapping create platform --group other --role viewer", "role mapping platform already exists")
	admin.Exits(exit.OK, "role-mapping update platform --enabled=false", "was updated")
	admin.Exits(exit.OK, "role-mapping show platform -o json", `"name": "platform"`, `"enabled": false`, "superuser", "groups")
	saved := filepath.Join(t.TempDir(), "backup")
	admin.Must("backup", "save", saved)
	admin.Has(admin.Jeton("backup", "inspect", saved), exit.OK, "role mappings")
	admin.Has(admin.Jeton("backup", "inspect", saved, "-o", "json"), exit.OK, `"role_mappings": 1`)

	admin.Exits(exit.OK, "role-mapping create mixed --group a --username ann --claim level=7 --claim level=high --role veiwer", "did you mean viewer?")
	admin.Exits(exit.OK, "role-mapping show mixed",
		`{"all":[{"field":{"metadata.oidc(level)":["7","high",7]}},{"any":[{"field":{"groups":["a"]}},{"field":{"username":["ann"]}}]}]}`)

	broken := testkit.TempFile(t, "{\"field\":\n {\"username\": \"*\",}}")
	admin.Has(admin.Jeton("role-mapping", "create", "broken", "--role", "viewer", "--rules-file", broken), exit.Failed, "line 2 has a trailing comma")
	file := testkit.TempFile(t, "\ufeff{\"field\":\r\n {\"username\": \"*\"}}\r\n")
	admin.Has(admin.Jeton("role-mapping", "create", "All staff", "--role", "viewer", "--rules-file", file), exit.OK, "match everybody")
	admin.Has(admin.Jeton("role-mapping", "show", "All staff"), exit.OK, "match everybody")
	admin.Exits(exit.OK, "role-mapping list", "role mapping All staff: the [rules] match everybody")
	if got := admin.Jeton("status"); !strings.Contains(got.Stdout, "role mappings that match everybody who can sign in at the provider: All staff") {
		t.Errorf("the status does not warn: %+v", got)
	}
	admin.Has(admin.Jeton("role-mapping", "delete", "All staff"), exit.OK, "deleted")
}

func mappingsWithMistakes(_ *testing.T, admin commandtest.Operator) {
	admin.Exits(exit.Usage, "role-mapping create x --role viewer", "one of --group")
	admin.Exits(exit.Usage, "role-mapping create x --group a", "needs --role")
	admin.Exits(exit.Usage, "role-mapping create x --role viewer --group=", "need a value")
	admin.Exits(exit.Usage, "role-mapping create x --role viewer --claim hd", "NAME=VALUE")
	admin.Exits(exit.Failed, "role-mapping create a,b --role viewer --group a", "without a comma")
	admin.Exits(exit.Failed, "role-mapping show x", "role mapping x does not exist", "jeton role-mapping create")
	admin.Exits(exit.Failed, "role-mapping delete x", "role mapping x does not exist", "jeton role-mapping list")
}

func mappingsFromFiles(t *testing.T, admin commandtest.Operator) {
	dir := t.TempDir()
	apply := func(text string, flags ...string) []string {
		testkit.WriteFile(t, filepath.Join(dir, "jeton.yml"), text)
		return append([]string{"apply", "--yes", "-f", dir}, flags...)
	}
	admin.Has(admin.Jeton(apply("accounts: {shop/web: {}}", "--prune")...), exit.OK, "0 to delete")
	admin.Has(admin.Jeton(apply("accounts: {shop/web: {}}\nrole_mappings:\n", "--prune")...), exit.OK, "No changes")
	admin.Has(admin.Jeton(apply("role_mappings: {x: {roles: viewer, rules: {field: {groups: }}}}")...), exit.Failed, "jeton.yml:1", "a value in rules is missing")
	admin.Has(admin.Jeton(apply("role_mappings: {x: {roles: viewer, rules: {field: {group: a}}}}")...), exit.Failed, "no field [group]")

	const file = `
role_mappings:
  platform: {enabled: true, roles: [superuser], rules: {field: {groups: [042, "7"]}}}
  staff:
    roles: [viewer, nobodys]
    rules: {all: [{except: {field: {"metadata.oidc(guest)": [true, 1.50]}}}]}
    metadata: {ticket: null}
`
	admin.Has(admin.Jeton(apply(file)...), exit.OK, "+ role mapping staff", "match everybody", "role nobodys does not exist", "ENABLES it", `["042","7"]`, "0 to delete")
	admin.Has(admin.Jeton(apply(file)...), exit.OK, "No changes", "match everybody")

	skipped := filepath.Join(dir, "more.yml.txt")
	testkit.WriteFile(t, skipped, "role_mappings: {mixed: {}}")
	admin.Has(admin.Jeton(apply(file, "--prune")...), exit.Failed, "more.yml.txt", "is not read")
	if err := os.Remove(skipped); err != nil {
		t.Fatal(err)
	}
	admin.Has(admin.Jeton(apply(file, "--prune")...), exit.OK, "- role mapping mixed", "1 to delete")
	admin.Has(admin.Jeton(apply(admin.Must("export"), "--prune")...), exit.OK, "No changes")
	admin.Has(admin.Jeton(apply("role_mappings: {}", "--prune")...), exit.OK, "2 to delete")
}
