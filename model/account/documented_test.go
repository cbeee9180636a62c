package account_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/model/account"
)

// Most of Elasticsearch's privileges grant only actions that Jeton never checks. The page
// lists the others, and every built-in role, user and account.
func TestThePageOfPrivilegesIsComplete(t *testing.T) {
	const path = "docs/reference/privileges.md"
	want := func(heading string, names ...string) {
		t.Helper()
		section := testkit.ReadSection(t, "../../"+path, heading)
		for _, name := range names {
			if !regexp.MustCompile("(?m)^\\|.*`" + regexp.QuoteMeta(name) + "`").MatchString(section) {
				t.Errorf("%s: the table under %q lacks %s", path, heading, name)
			}
		}
	}

	var privileges []string
	for _, action := range restrictedActions(t) {
		privileges = append(privileges, account.GrantedBy(action)...)
	}
	slices.Sort(privileges)
	want("Cluster privileges", slices.Compact(privileges)...)

	builtIn := account.ReservedRoles()
	for _, user := range account.ReservedUsers() {
		builtIn = append(builtIn, user.Name)
	}
	for _, a := range account.All() {
		builtIn = append(builtIn, a.Principal())
	}
	want("Built-in roles and users", builtIn...)
}

// restrictedActions returns the package's Action constants, except for the actions that need no privilege.
func restrictedActions(t *testing.T) (actions []string) {
	t.Helper()
	constant := regexp.MustCompile(`\bAction\w+ += "(cluster:[^"]+)"`)
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range constant.FindAllStringSubmatch(string(source), -1) {
			if action := match[1]; !account.GrantedToEveryone(action) && !account.GrantedToSelf(action) {
				actions = append(actions, action)
			}
		}
	}
	if !slices.Contains(actions, account.ActionRotateCA) {
		t.Fatalf("the constants were not recognized; found only %q", actions)
	}
	return actions
}
