package main

import (
	"encoding/json"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/internal/text/safetext"
	"jeton/node/nodetest"
)

// operator runs commands as elastic against a node in this process.
type operator struct {
	t    *testing.T
	node *nodetest.Node
	env  []string
}

func newOperator(t *testing.T) operator { return operatorAt(t, nodetest.Start(t, 1).Nodes[0]) }

func operatorAt(t *testing.T, n *nodetest.Node) operator {
	ca := filepath.Join(n.Dir, "data", "ca.crt")
	return operator{t, n, []string{"JETON_URL=" + n.URL(), "JETON_CACERT=" + ca, "JETON_PASSWORD=" + nodetest.Password}}
}

// run runs a command. Like nodetest's Do, it retries a 503 only on the real clock.
func (o operator) run(args ...string) outcome {
	o.t.Helper()
	var got outcome
	testkit.Eventually(o.t, "a decision", func() bool {
		got = jeton(o.t, o.env, "a-new-password\n", args...)
		return testkit.IsVirtual(o.t) || got.code != exitFailed || !strings.Contains(got.stderr, "(HTTP 503)")
	})
	return got
}

func (o operator) must(args ...string) string {
	o.t.Helper()
	got := o.run(args...)
	if got.code != exitOK {
		o.t.Fatalf("jeton %q: %+v", args, got)
	}
	return got.stdout
}

// paste lets sh read the command at the end of a message, and runs it.
func (o operator) paste(message string) string {
	o.t.Helper()
	_, line, _ := strings.Cut(message, ": jeton ")
	words, err := exec.Command("sh", "-c", `printf '%s\0' `+line).Output()
	if err != nil {
		o.t.Fatalf("the command in %q: %v", message, err)
	}
	return o.must(strings.Split(strings.TrimSuffix(string(words), "\x00"), "\x00")...)
}

type listedUser struct {
	Username string
	Roles    []string
	Enabled  bool
}

func (o operator) user(name string) (u listedUser) {
	o.t.Helper()
	var list struct{ Users []listedUser }
	if err := json.Unmarshal([]byte(o.must("user", "list", "-o", "json")), &list); err != nil {
		o.t.Fatal(err)
	}
	if i := slices.IndexFunc(list.Users, func(u listedUser) bool { return u.Username == name }); i >= 0 {
		return list.Users[i]
	}
	return u
}

func TestEveryAcceptedNameWorksAndTouchesNothingElse(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := newOperator(t)
		o.must("role", "create", "kim")
		o.must("user", "create", "kim", "--role", "kim")
		users, roles := o.must("user", "list"), o.must("role", "list")
		for _, name := range []string{
			"CN=kim,OU=x", "kim,superuser", "kim,", ",", "read only", `it's "$HOME"`, `"kim"`, "k%69m", "kim/_disable", "*", "kim?", "kim#1", "a+b",
			"-h", ".", "..", "_privileges", "_password", "_has_privileges", "_all",
		} {
			o.paste(o.run("role", "show", "--", name).stderr)
			o.run("role", "create", "--", name).expect(t, exitFailed, "", "already exists")
			o.must("role", "show", "--", name)

			o.paste(o.run("user", "disable", "--", name).stderr)
			o.must("user", "disable", "--", name)
			o.run("user", "create", "--", name).expect(t, exitFailed, "", "already exists")
			o.run("user", "create", "--replace", "--role", name, "--role", "viewer,kim", "--", name).expect(t, exitOK, name+" was replaced\n", "the built-in role viewer")
			o.must("user", "password", "--", name)
			if u := o.user(name); u.Enabled || !slices.Equal(u.Roles, []string{name, "viewer", "kim"}) {
				t.Errorf("user %s is %+v", name, u)
			}
			o.must("user", "delete", "--", name)
			o.must("role", "delete", "--", name)
			if o.must("user", "list") != users || o.must("role", "list") != roles {
				t.Fatalf("the name %s has changed another user or role", name)
			}
		}
	})
}

func TestACommaInAPathIsPartOfANameAndSeparatesNames(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := newOperator(t)
		for _, kind := range []string{"user", "role"} {
			for _, name := range []string{"a", "b", "c,d"} {
				o.must(kind, "create", name)
			}
			for list, want := range map[string][]string{"a,b": {"a", "b"}, "a%2Cb": {"a", "b"}, "c,d": {"c,d"}, "c%2Cd": {"c,d"}} {
				found := o.node.Do(http.MethodGet, "/_security/"+kind+"/"+list, "").JSON(t)
				if len(found) != len(want) || slices.ContainsFunc(want, func(name string) bool { return found[name] == nil }) {
					t.Errorf("%s %s: %v", kind, list, found)
				}
			}
		}
		o.must("account", "create", "apps/ci", "--role", "c,d", "--role", `"not,yet"`, "--role", "a,b")
		if shown := o.must("account", "show", "apps/ci"); !strings.Contains(shown, `"c,d"`) || !strings.Contains(shown, `"not,yet"`) || strings.Contains(shown, `"a,b"`) {
			t.Error(shown)
		}
	})
}

func TestAnOfferedCommandReachesTheSameCluster(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := newOperator(t)
		o.env[0] = "JETON_URL=http://127.0.0.1:1"
		offered := func(args ...string) string {
			return o.run(append([]string{"--url", o.node.URL()}, args...)...).stderr
		}
		o.paste(offered("token", "create", "apps/ci"))
		o.paste(offered("token", "rotate", "--", "apps/ci", "-h"))
		o.paste(offered("token", "create", "--", "apps/ci", "-h"))
		if list := o.paste(offered("token", "revoke", "apps/ci", "other")); !strings.Contains(list, "\n-h ") {
			t.Error(list)
		}
		if note := offered("token", "revoke", "apps/ci", "-h"); !strings.Contains(note, "nothing was done") {
			t.Errorf("a name that is taken for -h: %q", note)
		}
		if done := o.paste(offered("account", "delete", "apps/ci")); done != "apps/ci was deleted\n" {
			t.Error(done)
		}
	})
}

func TestNothingPrintedCanControlATerminal(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const hostile = "a\u009b31m\u202e\x1b\x7f"
		o := newOperator(t)
		o.must("account", "create", "apps/ci", "--description", hostile)
		description, _ := json.Marshal(hostile)
		o.node.Do(http.MethodPut, "/_security/role/r", `{"description":`+string(description)+`}`)
		for _, args := range [][]string{
			{"account", "list"}, {"account", "list", "-o", "json"}, {"account", "show", "apps/ci", "-o", "json"},
			{"role", "show", "r"}, {"role", "list", "-o", "json"}, {"role", "show", hostile}, {"role", "create", "x", "--file", hostile},
			{"token", "revoke", "apps/ci", hostile}, {"status", "--\u202e"}, {"users", "\u202e"},
		} {
			got := o.run(args...)
			if all := strings.ReplaceAll(got.stdout+got.stderr, "\n", ""); all == "" || strings.ContainsFunc(all, safetext.Hidden) {
				t.Errorf("%q prints %q", args, all)
			}
		}
		var a struct{ Description string }
		if err := json.Unmarshal([]byte(o.must("account", "show", "apps/ci", "-o", "json")), &a); err != nil || a.Description != hostile {
			t.Errorf("the description is %q: %v", a.Description, err)
		}
	})
}

func TestErrorsDoNotRepeatAMisplacedSecret(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := newOperator(t)
		o.must("account", "create", "apps/ci")
		bearer := strings.TrimSpace(o.must("token", "create", "apps/ci"))
		check := func(secret string, lines ...string) {
			for _, line := range lines {
				got := o.run(strings.Fields(strings.ReplaceAll(line, "@@", secret))...)
				if got.code == exitOK || strings.Contains(got.stderr, secret[len(secret)-8:]) {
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
		o := newOperator(t)
		for _, file := range []string{"token.txt", "secrets/kim.password", "./secrets/kim", "../no/such"} {
			if got := o.run("user", "create", "kim", "--new-password-file", file); got.code != exitFailed || !strings.Contains(got.stderr, file) {
				t.Errorf("%s: %+v", file, got)
			}
		}
	})
}
