package main

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// says runs a command that must end with the code, and print each of the texts.
func (o operator) says(code int, args []string, texts ...string) {
	o.t.Helper()
	got := o.run(args...)
	for _, text := range texts {
		if got.code != code || !strings.Contains(got.stdout+got.stderr, text) {
			o.t.Errorf("jeton %q should exit with %d and say %q: %+v", args, code, text, got)
		}
	}
}

func writtenTo(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAnAdministratorManagesRoleMappings(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		for _, part := range []struct {
			name string
			run  func(*testing.T, operator)
		}{
			{"with flags", mappingsFromFlags},
			{"with mistakes", mappingsWithMistakes},
			{"with files", mappingsFromFiles},
		} {
			testkit.Case(t, part.name, func(t *testing.T) { part.run(t, operator{t: t}.at(n)) })
		}

		admin := operator{t: t}.at(n)
		n.Do(http.MethodPut, "/_security/role/auditors", `{"cluster": ["read_security"]}`)
		admin.must("account", "create", "audit/reader", "--role", "auditors")
		reader := nodetest.Bearer(strings.TrimSpace(admin.must("token", "create", "audit/reader", "ci")))
		for method, want := range map[string]int{http.MethodGet: http.StatusNotFound, http.MethodDelete: http.StatusForbidden} {
			if got := n.Do(method, "/_security/role_mapping/platform", "", reader); got.Status != want {
				t.Errorf("%s with read_security: %v", method, got)
			}
		}
	})
}

func mappingsFromFlags(t *testing.T, admin operator) {
	words := strings.Fields
	admin.says(exitOK, words("role-mapping create platform --group R&D --role superuser"), "created")
	admin.says(exitOK, words("role-mapping list"), "platform", "superuser", `{"field":{"groups":["R&D"]}}`)
	admin.says(exitFailed, words("role-mapping create platform --group other --role viewer"), "role mapping platform already exists")
	admin.says(exitOK, words("role-mapping create platform --replace --enabled=false"), "replaced")
	admin.says(exitOK, words("role-mapping show platform -o json"), `"name": "platform"`, `"enabled": false`, "superuser", "groups")
	saved := filepath.Join(t.TempDir(), "backup")
	admin.must("backup", "save", saved)
	admin.says(exitOK, []string{"backup", "inspect", saved}, "role mappings")
	admin.says(exitOK, []string{"backup", "inspect", saved, "-o", "json"}, `"role_mappings": 1`)

	admin.says(exitOK, words("role-mapping create mixed --group a --username ann --claim level=7 --claim level=high --role veiwer"), "did you mean viewer?")
	admin.says(exitOK, words("role-mapping show mixed"),
		`{"all":[{"field":{"metadata.oidc(level)":["7","high",7]}},{"any":[{"field":{"groups":["a"]}},{"field":{"username":["ann"]}}]}]}`)

	broken := writtenTo(t, filepath.Join(t.TempDir(), "rules.json"), "{\"field\":\n {\"username\": \"*\",}}")
	admin.says(exitFailed, []string{"role-mapping", "create", "broken", "--role", "viewer", "--rules-file", broken}, "line 2 has a trailing comma")
	file := writtenTo(t, filepath.Join(t.TempDir(), "rules.json"), "\ufeff{\"field\":\r\n {\"username\": \"*\"}}\r\n")
	admin.says(exitOK, []string{"role-mapping", "create", "All staff", "--role", "viewer", "--rules-file", file}, "match everybody")
	admin.says(exitOK, []string{"role-mapping", "show", "All staff"}, "match everybody")
	admin.says(exitOK, words("role-mapping list"), "role mapping All staff: the [rules] match everybody")
	if got := admin.run("status"); !strings.Contains(got.stdout, "role mappings that match everybody who can sign in at the provider: All staff") {
		t.Errorf("the status does not warn: %+v", got)
	}
	admin.says(exitOK, []string{"role-mapping", "delete", "All staff"}, "deleted")
}

func mappingsWithMistakes(_ *testing.T, admin operator) {
	words := strings.Fields
	admin.says(exitUsage, words("role-mapping create x --role viewer"), "one of --group")
	admin.says(exitUsage, words("role-mapping create x --group a"), "needs --role")
	admin.says(exitUsage, words("role-mapping create x --role viewer --group="), "need a value")
	admin.says(exitUsage, words("role-mapping create x --role viewer --claim hd"), "NAME=VALUE")
	admin.says(exitFailed, words("role-mapping create a,b --role viewer --group a"), "without a comma")
	admin.says(exitFailed, words("role-mapping show x"), "role mapping x does not exist", "jeton role-mapping create")
	admin.says(exitFailed, words("role-mapping delete x"), "role mapping x does not exist", "jeton role-mapping list")
}

func mappingsFromFiles(t *testing.T, admin operator) {
	dir := t.TempDir()
	apply := func(text string, flags ...string) []string {
		writtenTo(t, filepath.Join(dir, "jeton.yml"), text)
		return append([]string{"apply", "--yes", "-f", dir}, flags...)
	}
	admin.says(exitOK, apply("accounts: {shop/web: {}}", "--prune"), "0 to delete")
	admin.says(exitOK, apply("accounts: {shop/web: {}}\nrole_mappings:\n", "--prune"), "No changes")
	admin.says(exitFailed, apply("role_mappings: {x: {roles: viewer, rules: {field: {groups: }}}}"), "jeton.yml:1", "a value in rules is missing")
	admin.says(exitFailed, apply("role_mappings: {x: {roles: viewer, rules: {field: {group: a}}}}"), "no field [group]")

	const file = `
role_mappings:
  platform: {roles: [superuser], rules: {field: {groups: [042, "7"]}}}
  staff:
    roles: [viewer, nobodys]
    rules: {all: [{except: {field: {"metadata.oidc(guest)": [true, 1.50]}}}]}
    metadata: {ticket: null}
`
	admin.says(exitOK, apply(file), "+ role mapping staff", "match everybody", "role nobodys does not exist", "ENABLES it", `["042","7"]`, "0 to delete")
	admin.says(exitOK, apply(file), "No changes", "match everybody")

	skipped := writtenTo(t, filepath.Join(dir, "more.yml.txt"), "role_mappings: {mixed: {}}")
	admin.says(exitFailed, apply(file, "--prune"), "more.yml.txt", "is not read")
	if err := os.Remove(skipped); err != nil {
		t.Fatal(err)
	}
	admin.says(exitOK, apply(file, "--prune"), "- role mapping mixed", "1 to delete")
	admin.says(exitOK, apply(admin.must("export"), "--prune"), "No changes")
	admin.says(exitOK, apply("role_mappings: {}", "--prune"), "2 to delete")
}
