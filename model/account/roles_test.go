package account_test

import (
	"context"
	"testing"

	"jeton/model/account"
)

func work() *account.Work { return account.NewWork(context.Background()) }

func hasCluster(roles account.Roles, privilege string) bool {
	return roles.Check(work(), account.PrivilegesRequest{Cluster: []string{privilege}}, definitions).HasAll
}

func hasIndex(roles account.Roles, name, privilege string, restricted bool) bool {
	return roles.Check(work(), account.PrivilegesRequest{Index: []account.IndexPrivileges{
		{Names: []string{name}, Privileges: []string{privilege}, AllowRestrictedIndices: restricted},
	}}, nil).HasAll
}

// The application kib-a defines read and write; kib-b defines read otherwise.
func definitions(application, privilege string) []string {
	return map[string][]string{
		"kib-a read":  {"data:read/*"},
		"kib-a write": {"data:write/*", "data:read/*"},
		"kib-a all":   {"*"},
		"kib-b read":  {"data:read/one"},
	}[application+" "+privilege]
}

func parse(t *testing.T, body string) account.Descriptor {
	t.Helper()
	d, err := account.ParseDescriptor(work(), []byte(body))
	if err != nil {
		t.Fatalf("%s: %v", body, err)
	}
	return d
}

// A role that was stored by a release with another matcher.
func TestAnUnsupportedRegexDoesNotAffectTheRestOfAStoredRole(t *testing.T) {
	const body = `{"cluster":["monitor"],"run_as":["/a<1-2>/","bob"],"indices":[{"names":["/a<1-2>/","b"],"privileges":["read"]}]}`
	if _, err := account.ParseDescriptor(work(), []byte(body)); err == nil {
		t.Error("a new role may have it")
	}
	d, err := account.ParseDescriptor(nil, []byte(body))
	if err != nil {
		t.Fatal(err)
	}
	roles := account.Roles{&d}
	if !hasCluster(roles, "monitor") || !hasIndex(roles, "b", "read", false) || !roles.RunsAs("bob") {
		t.Error("the rest is not granted")
	}
	if hasIndex(roles, "a1", "read", false) || hasIndex(roles, "/a<1-2>/", "read", false) || roles.RunsAs("a1") {
		t.Error("it grants something")
	}
}

func TestRunningAsFollowsPatterns(t *testing.T) {
	d := parse(t, `{"run_as":["svc-*","/team-[ab]/","bob"]}`)
	for user, want := range map[string]bool{
		"svc-": true, "svc-1": true, "team-a": true, "bob": true, "team-c": false, "elastic": false, "": false, "Bob": false,
	} {
		if got := (account.Roles{nil, &d}).RunsAs(user); got != want {
			t.Errorf("runs as %q: %v, want %v", user, got, want)
		}
	}
}

func TestGrantingAllocatesNothing(t *testing.T) {
	kibana, _ := account.ReservedRole("kibana_system")
	roles := account.Roles{{Cluster: []string{"cluster:monitor/*", "cluster:admin/?/x*y"}}, kibana}
	for _, action := range []string{account.ActionHealth, account.ActionCreateServiceToken} {
		if n := testing.AllocsPerRun(100, func() { roles.Grants(action) }); n != 0 {
			t.Errorf("%s: %v allocations, want 0", action, n)
		}
	}
}
