package cli_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/internal/text/safetext"
	"jeton/node/nodetest"
)

type listedUser struct {
	Username string
	Roles    []string
	Enabled  bool
}

func userNamed(o commandtest.Operator, name string) (u listedUser) {
	o.Helper()
	var list struct{ Users []listedUser }
	if err := json.Unmarshal([]byte(o.Must("user", "list", "-o", "json")), &list); err != nil {
		o.Fatal(err)
	}
	if i := slices.IndexFunc(list.Users, func(u listedUser) bool { return u.Username == name }); i >= 0 {
		return list.Users[i]
	}
	return u
}

func TestEveryAcceptedNameWorksAndTouchesNothingElse(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		o.Must("role", "create", "kim")
		o.Must("user", "create", "kim", "--role", "kim")
		users, roles := o.Must("user", "list"), o.Must("role", "list")
		for _, name := range []string{
			"CN=kim,OU=x", "kim,superuser", "kim,", ",", "read only", `it's "$HOME"`, `"kim"`, "k%69m", "kim/_disable", "*", "kim?", "kim#1", "a+b",
			"-h", ".", "..", "_privileges", "_password", "_has_privileges", "_all",
		} {
			o.FollowAdvice(o.Jeton("role", "show", "--", name).Stderr)
			o.Jeton("role", "create", "--", name).Expect(t, exit.Failed, "", "already exists")
			o.Must("role", "show", "--", name)

			o.FollowAdvice(o.Jeton("user", "disable", "--", name).Stderr)
			o.Must("user", "disable", "--", name)
			o.Jeton("user", "create", "--", name).Expect(t, exit.Failed, "", "already exists")
			o.Jeton("user", "create", "--replace", "--role", name, "--role", "viewer,kim", "--", name).Expect(t, exit.OK, name+" was merged with its previous settings\n", "the built-in role viewer")
			o.Must("user", "password", "--", name)
			if u := userNamed(o, name); u.Enabled || !slices.Equal(u.Roles, []string{name, "viewer", "kim"}) {
				t.Errorf("user %s is %+v", name, u)
			}
			o.Must("user", "delete", "--", name)
			o.Must("role", "delete", "--", name)
			if o.Must("user", "list") != users || o.Must("role", "list") != roles {
				t.Fatalf("the name %s has changed another user or role", name)
			}
		}
	})
}

func TestACommaInAPathIsPartOfANameAndSeparatesNames(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		for _, kind := range []string{"user", "role"} {
			for _, name := range []string{"a", "b", "c,d"} {
				o.Must(kind, "create", name)
			}
			for list, want := range map[string][]string{"a,b": {"a", "b"}, "a%2Cb": {"a", "b"}, "c,d": {"c,d"}, "c%2Cd": {"c,d"}} {
				found := o.Node.Do(http.MethodGet, "/_security/"+kind+"/"+list, "").JSON(t)
				if len(found) != len(want) || slices.ContainsFunc(want, func(name string) bool { return found[name] == nil }) {
					t.Errorf("%s %s: %v", kind, list, found)
				}
			}
		}
		o.Must("account", "create", "apps/ci", "--role", "c,d", "--role", `"not,yet"`, "--role", "a,b")
		if shown := o.Must("account", "show", "apps/ci"); !strings.Contains(shown, `"c,d"`) || !strings.Contains(shown, `"not,yet"`) || strings.Contains(shown, `"a,b"`) {
			t.Error(shown)
		}
	})
}

func TestAnOfferedCommandReachesTheSameCluster(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		o.Terminal = o.With("JETON_URL=http://127.0.0.1:1")
		offered := func(args ...string) string {
			return o.Jeton(append([]string{"--url", o.Node.URL()}, args...)...).Stderr
		}
		o.FollowAdvice(offered("token", "create", "apps/ci"))
		o.FollowAdvice(offered("token", "rotate", "apps/ci/-h"))
		o.FollowAdvice(offered("token", "create", "apps/ci/-h"))
		if list := o.FollowAdvice(offered("token", "revoke", "apps/ci", "other")); !strings.Contains(list, "\n-h ") {
			t.Error(list)
		}
		if note := offered("token", "revoke", "apps/ci", "-h"); !strings.Contains(note, "nothing was done") {
			t.Errorf("a name that is taken for -h: %q", note)
		}
		if done := o.FollowAdvice(offered("account", "delete", "apps/ci")); done != "apps/ci was deleted\n" {
			t.Error(done)
		}
	})
}

func TestNothingPrintedCanControlATerminal(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const hostile = "a\u009b31m\u202e\x1b\x7f"
		o := commandtest.NewOperator(t)
		o.Must("account", "create", "apps/ci", "--description", hostile)
		description, _ := json.Marshal(hostile)
		o.Node.Do(http.MethodPut, "/_security/role/r", `{"description":`+string(description)+`}`)
		for _, args := range [][]string{
			{"account", "list"}, {"account", "list", "-o", "json"}, {"account", "show", "apps/ci", "-o", "json"},
			{"role", "show", "r"}, {"role", "list", "-o", "json"}, {"role", "show", hostile}, {"role", "create", "x", "--file", hostile},
			{"token", "revoke", "apps/ci", hostile}, {"status", "--\u202e"}, {"users", "\u202e"},
		} {
			got := o.Jeton(args...)
			if all := strings.ReplaceAll(got.Stdout+got.Stderr, "\n", ""); all == "" || strings.ContainsFunc(all, safetext.Hidden) {
				t.Errorf("%q prints %q", args, all)
			}
		}
		var a struct{ Description string }
		if err := json.Unmarshal([]byte(o.Must("account", "show", "apps/ci", "-o", "json")), &a); err != nil || a.Description != hostile {
			t.Errorf("the description is %q: %v", a.Description, err)
		}
	})
}

func TestErrorsDoNotRepeatAMisplacedSecret(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		o.Must("account", "create", "apps/ci")
		bearer := o.Value("token", "create", "apps/ci")
		check := func(secret string, lines ...string) {
			for _, line := range lines {
				got := o.Jeton(strings.Fields(strings.ReplaceAll(line, "@@", secret))...)
				if got.Code == exit.OK || strings.Contains(got.Stderr, secret[len(secret)-8:]) {
					t.Errorf("%s: %+v", line, got)
				}
			}
		}
		for _, secret := range []string{bearer, "hunter2-hunter2"} {
			check(secret, "@@", "token @@", "status @@", "status -p@@", "status --password=@@", "status --password:@@", "status ---@@",
				"status -o @@", "health --timeout @@", "status --token-file @@", "status --password-file @@", "status --user kim:@@",
				"status --url http://kim:@@@127.0.0.1:1", "status --url http://127.0.0.1:1/@@@127.0.0.1:1", "status --url @@",
				"token show @@", "user create kim @@", "user create kim --new-password-file @@", "user create kim --replace --new-password-file @@",
				"role create r --application @@", "users @@", "users useradd kim @@", "users useradd kim -x@@", "service-tokens delete elastic/kibana a @@")
		}
		check(bearer, "token revoke apps/ci @@", "token rotate apps/ci @@", "user delete @@", "status --user @@", "status --cacert @@",
			"status --url http://127.0.0.1:1/@@", "node remove @@", "service-tokens delete @@ a")
		check(nodetest.Password, "user password @@", "status --user @@")
	})
}

func TestAMissingFileIsNamedIfItsNameIsNoPassword(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		for _, file := range []string{"token.txt", "secrets/kim.password", "./secrets/kim", "../no/such"} {
			if got := o.Jeton("user", "create", "kim", "--new-password-file", file); got.Code != exit.Failed || !strings.Contains(got.Stderr, file) {
				t.Errorf("%s: %+v", file, got)
			}
		}
	})
}
