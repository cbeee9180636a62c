package account_test

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"jeton/model/account"
)

func TestAccountsAreTheDocumentedOnesSortedByPrincipal(t *testing.T) {
	want := []struct {
		principal string
		cluster   []string // the first ones
		indices   int
	}{
		{"elastic/auto-ops", []string{"monitor", "read_ilm", "read_slm"}, 1},
		{"elastic/fleet-server", []string{"monitor", "manage_own_api_key", "read_fleet_secrets", "cluster:admin/xpack/connector/*"}, 16},
		{"elastic/fleet-server-remote", []string{"monitor", "manage_own_api_key"}, 1},
		{"elastic/kibana", []string{"monitor", "manage_index_templates", "manage_inference"}, 83},
	}
	all := account.All()
	if len(all) != len(want) {
		t.Fatalf("got %d accounts, want %d", len(all), len(want))
	}
	for i, w := range want {
		a := all[i]
		if a.Principal() != w.principal {
			t.Errorf("account %d is %s, want %s", i, a.Principal(), w.principal)
		}
		if got := a.Role.Cluster[:len(w.cluster)]; !slices.Equal(got, w.cluster) {
			t.Errorf("%s: cluster privileges %v, want %v", w.principal, got, w.cluster)
		}
		if len(a.Role.Indices) != w.indices {
			t.Errorf("%s: %d index entries, want %d", w.principal, len(a.Role.Indices), w.indices)
		}
	}
}

// The file has the API's response, so a missing or moved field of Descriptor is a
// difference.
func TestDescriptorsKeepEveryKeyAndItsOrder(t *testing.T) {
	file, err := os.ReadFile("accounts.json")
	if err != nil {
		t.Fatal(err)
	}
	var want bytes.Buffer
	if err := json.Compact(&want, file); err != nil {
		t.Fatal(err)
	}
	type shown struct {
		Role account.Descriptor `json:"role_descriptor"`
	}
	byPrincipal := map[string]shown{}
	for _, a := range account.All() {
		byPrincipal[a.Principal()] = shown{a.Role}
	}
	got := encode(t, byPrincipal)
	if got != want.String() {
		t.Errorf("the accounts' wire form differs from accounts.json:\n got %s\nwant %s", got, want.String())
	}
}

func TestLookupFindsEveryAccountAndNothingElse(t *testing.T) {
	for _, a := range account.All() {
		got, ok := account.Lookup(a.Namespace, a.Service)
		if !ok || got.Principal() != a.Principal() {
			t.Errorf("Lookup(%s) = %v, %v", a.Principal(), got.Principal(), ok)
		}
	}
	for _, no := range [][2]string{
		{"elastic", ""}, {"", "kibana"}, {"", ""}, {"elastic", "foo"}, {"foo", "fleet-server"},
		{"Elastic", "kibana"}, {"elastic", "Kibana"}, {"elastic/kibana", ""}, {"kibana", "elastic"},
	} {
		if a, ok := account.Lookup(no[0], no[1]); ok {
			t.Errorf("Lookup(%q, %q) = %s, want none", no[0], no[1], a.Principal())
		}
	}
}

func TestLookupAllocatesNothing(t *testing.T) {
	account.All() // the first use reads the accounts
	if n := testing.AllocsPerRun(100, func() { account.Lookup("elastic", "kibana") }); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}

func TestCallersCannotChangeTheListOfAccounts(t *testing.T) {
	account.All()[0] = account.Account{Service: "mine"}
	if got := account.All()[0].Principal(); got != "elastic/auto-ops" {
		t.Errorf("first account is %s after another caller changed its own list", got)
	}
}

// encode is JSON without HTML escapes, as the wire writes it.
func encode(t *testing.T, v any) string {
	t.Helper()
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		t.Fatal(err)
	}
	return string(bytes.TrimSpace(b.Bytes()))
}

func TestNamesOfUsersAndRolesAreBoundedAndPrintable(t *testing.T) {
	for name, want := range map[string]bool{
		"bob": true, "a b~!": true, strings.Repeat("a", 1024): true, "_x": true, "elastic/fleet-server": true,
		"": false, " a": false, "a ": false, strings.Repeat("a", 1025): false, "é": false, "a\tb": false, "a\x7f": false,
	} {
		err := account.CheckName("user", name)
		if (err == nil) != want {
			t.Errorf("CheckName(%q) = %v", name, err)
		}
	}
	want := "Role names must be at least 1 and no more than 1024 characters. They can contain alphanumeric characters (a-z, A-Z, 0-9), " +
		"spaces, punctuation, and printable symbols in the Basic Latin (ASCII) block. Leading or trailing whitespace is not allowed."
	if err := account.CheckName("role", ""); err == nil || err.Error() != want {
		t.Errorf("got %v", err)
	}
}

func TestTheNameOfAUserManagedAccountIsChecked(t *testing.T) {
	const reserved = "the [elastic] namespace is reserved for built-in service accounts"
	const rule = " must begin with a letter or digit and may contain only letters, digits, hyphens (-) and underscores (_)"
	long := strings.Repeat("a", 129)
	for name, want := range map[string][]string{
		"apps/worker_1": nil, "1/elastic": nil, "elastic-team/x": nil, long[1:] + "/x": nil,
		"elastic/x":      {reserved},
		"Elastic/-x":     {reserved, "service account service name [-x]" + rule},
		"/":              {"service account namespace is missing", "service account service name is missing"},
		"my*team/_x":     {"service account namespace [my*team]" + rule, "service account service name [_x]" + rule},
		"apps/a.b":       {"service account service name [a.b]" + rule},
		long + "/\u00e9": {"service account namespace may not be more than 128 characters long, but [" + long + "] is 129", "service account service name [\u00e9]" + rule + ", all in ASCII (A-Z, a-z, 0-9)"},
	} {
		namespace, service, _ := strings.Cut(name, "/")
		if got := account.CheckServiceName(namespace, service); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestAnApplicationPrivilegeIsChecked(t *testing.T) {
	good := account.ApplicationPrivilege{Application: "kibana-.kibana", Name: "feature_x.read", Actions: []string{"data:read/*"}}
	if err := good.Check(); err != nil {
		t.Errorf("%+v: %v", good, err)
	}
	for want, change := range map[string]func(*account.ApplicationPrivilege){
		"Application names cannot be blank":                                                 func(p *account.ApplicationPrivilege) { p.Application = "" },
		"Application names may not contain '*' (found 'kib*')":                              func(p *account.ApplicationPrivilege) { p.Application = "kib*" },
		"Application names may not contain whitespace (found 'kib a')":                      func(p *account.ApplicationPrivilege) { p.Application = "kib a" },
		"An application name prefix must be at least 3 characters long (found 'ki')":        func(p *account.ApplicationPrivilege) { p.Application = "ki-x" },
		"prefix must match the pattern ^[a-z][A-Za-z0-9]*$ (found 'Kib')":                   func(p *account.ApplicationPrivilege) { p.Application = "Kib" },
		`An application name suffix may not contain any of the characters`:                  func(p *account.ApplicationPrivilege) { p.Application = "kib-a/b" },
		"privilege names must match the pattern ^[a-z][a-zA-Z0-9_.-]*$ (found 'Read')":      func(p *account.ApplicationPrivilege) { p.Name = "Read" },
		"Application privileges must have at least one action":                              func(p *account.ApplicationPrivilege) { p.Actions = nil },
		"action [read] must contain one of [ '/' , '*' , ':' ]":                             func(p *account.ApplicationPrivilege) { p.Actions = []string{"a:b", "read"} },
		`must match the pattern ^\p{Graph}*$ (found 'a: b')`:                                func(p *account.ApplicationPrivilege) { p.Actions = []string{"a: b"} },
		"metadata keys may not start with [_] (in privilege kibana-.kibana feature_x.read)": func(p *account.ApplicationPrivilege) { p.Metadata = map[string]any{"_a": 1} },
	} {
		p := good
		change(&p)
		if err := p.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", p, err, want)
		}
	}
}

func TestARoleCanGrantOnApplicationsWithACommonPrefix(t *testing.T) {
	for name, want := range map[string]bool{
		"*": true, "kibana-*": true, "k*": true, "kib": true, "kib-a*": true, "k-*": false, "*a": false, "k*b": false, "K*": false, "ki": false,
	} {
		_, err := account.ParseDescriptor(work(), []byte(`{"applications":[{"application":"`+name+`","privileges":"a","resources":"*"}]}`))
		if (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestListsOfPrivilegesAreCompleteAndSorted(t *testing.T) {
	for what, list := range map[string][]string{
		"cluster": account.ClusterPrivileges(), "index": account.IndexPrivilegeNames(), "remote": account.RemoteClusterPrivilegeNames(),
	} {
		if !slices.IsSorted(list) {
			t.Errorf("%s: %v is not sorted", what, list)
		}
	}
	for _, name := range []string{"all", "manage_service_account", "monitor_stats", "write_connector_secrets", "manage_esql", "none"} {
		if !slices.Contains(account.ClusterPrivileges(), name) {
			t.Errorf("no cluster privilege %s", name)
		}
	}
	if n := len(account.ClusterPrivileges()); n != 65 {
		t.Errorf("%d cluster privileges", n)
	}
	if n := len(account.IndexPrivilegeNames()); n != 24 {
		t.Errorf("%d index privileges", n)
	}
}
