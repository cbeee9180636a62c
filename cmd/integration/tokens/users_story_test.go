package tokens_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/auth/files"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAFileUserBelongsToItsNodeAlone(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.QuickHashing}})
		owner, config := c.Nodes[1], filepath.Join(c.Nodes[1].Dir, "config")
		ok := story.Edited(t)
		ok(files.AddUser(config, "jane", story.QuickHash(t, "first-password"), nil))
		jane := story.As("jane", "first-password")
		a := story.Answers(t, c, owner, http.StatusOK, story.WhoAmI, jane)
		if !strings.Contains(a.Body, `"authentication_realm":{"name":"default_file","type":"file"}`) {
			t.Errorf("authenticated otherwise than from the file: %s", a.Body)
		}
		for _, n := range c.Nodes {
			if n != owner {
				story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", jane), "the file user at "+n.Name)
			}
		}
		story.WantStatus(t, http.StatusForbidden, owner.Do(http.MethodGet, "/_cluster/health", "", jane), "without a role")

		// A change of only one of the two files counts, too.
		ok(files.ChangeUserRoles(config, "jane", []string{"superuser"}, nil))
		story.Answers(t, c, owner, http.StatusOK, "/_cluster/health", jane)
		ok(files.ChangeUserRoles(config, "jane", nil, []string{"superuser"}))
		story.Answers(t, c, owner, http.StatusForbidden, "/_cluster/health", jane)
		ok(files.SetPassword(config, "jane", story.QuickHash(t, "second-password")))
		story.Answers(t, c, owner, http.StatusUnauthorized, story.WhoAmI, jane)
		jane = story.As("jane", "second-password")
		story.Must(t, owner, http.MethodGet, story.WhoAmI, "", jane)
		ok(files.DeleteUser(config, "jane"))
		story.Answers(t, c, owner, http.StatusUnauthorized, story.WhoAmI, jane)
	})
}

// If a name is both in the file and in the state, both passwords work on the file's node, and the
// file is checked first. Reserved names are refused in both.
func TestTheFileRealmComesBeforeTheNativeOne(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 2, nodetest.Options{Settings: []string{story.QuickHashing}})
		owner := c.Nodes[0]
		config := filepath.Join(owner.Dir, "config")
		story.Must(t, owner, http.MethodPut, "/_security/user/jane", `{"password":"native-password","roles":[]}`)
		story.Edited(t)(files.AddUser(config, "jane", story.QuickHash(t, "file-password"), nil))
		if err := os.WriteFile(story.ConfigOf(owner, "roles.yml"), []byte("superuser: { cluster: [ none ] }\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		story.Answers(t, c, owner, http.StatusOK, story.WhoAmI, story.As("jane", "file-password"))
		for _, n := range c.Nodes {
			a := story.Must(t, n, http.MethodGet, story.WhoAmI, "", story.As("jane", "native-password"))
			if !strings.Contains(a.Body, `"authentication_realm":{"name":"default_native","type":"native"}`) {
				t.Errorf("at %s: %s", n.Name, a.Body)
			}
		}
		users, err := os.ReadFile(story.ConfigOf(owner, "users"))
		if err != nil {
			t.Fatal(err)
		}
		text := "elastic:" + story.QuickHash(t, "another-password").Text() + "\njim:" + story.QuickHash(t, "jims-password").Text() + "\n"
		if err := os.WriteFile(story.ConfigOf(owner, "users"), append(users, text...), 0o600); err != nil {
			t.Fatal(err)
		}
		story.Answers(t, c, owner, http.StatusOK, story.WhoAmI, story.As("jim", "jims-password"))
		story.WantStatus(t, http.StatusUnauthorized, owner.Do(http.MethodGet, story.WhoAmI, "", story.As("elastic", "another-password")), "a reserved name in the file")
		story.Must(t, owner, http.MethodGet, "/_security/user", "") // superuser is what it was
	})
}

// A role in roles.yml applies on its node to everybody who has it: file users, native users, and
// holders of existing tokens.
func TestAChangedRoleFileAppliesToEveryHolderOfTheRole(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 2, nodetest.Options{Settings: []string{story.TokenServiceOn, story.QuickHashing}})
		owner, other := c.Nodes[0], c.Nodes[1]
		story.Edited(t)(files.AddUser(filepath.Join(owner.Dir, "config"), "jane", story.QuickHash(t, "janes-password"), []string{"watcher"}))
		story.Must(t, other, http.MethodPut, "/_security/user/jim", `{"password":"jims-password","roles":["watcher"]}`)
		story.Answers(t, c, owner, http.StatusOK, story.WhoAmI, story.As("jane", "janes-password"))
		access := story.PairOf(t, story.Must(t, owner, http.MethodPost, story.OAuth, story.PasswordGrant("jim", "jims-password"))).Access
		callers := map[string]nodetest.Option{
			"a file user": story.As("jane", "janes-password"), "a native user": story.As("jim", "jims-password"), "a token": nodetest.Bearer(access),
		}
		roles := func(text string, want int) {
			t.Helper()
			if err := os.WriteFile(story.ConfigOf(owner, "roles.yml"), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			story.Answers(t, c, owner, want, "/_cluster/health", story.As("jane", "janes-password"))
			for who, caller := range callers {
				story.WantStatus(t, want, owner.Do(http.MethodGet, "/_cluster/health", "", caller), who)
			}
			for _, who := range []string{"a native user", "a token"} {
				story.WantStatus(t, http.StatusForbidden, other.Do(http.MethodGet, "/_cluster/health", "", callers[who]), who+" at the other node")
			}
		}
		roles("watcher: { cluster: [ monitor ] }\n", http.StatusOK)
		roles("watcher: { cluster: [ manage_token ] }\n", http.StatusForbidden)
		roles("broken\nwatcher: { cluster: [ all ] }\n", http.StatusOK)
		roles("watcher: { cluster: [ nonsense ] }\nother: {}\n", http.StatusForbidden)
		roles("---\n# by hand\nwatcher:\n  cluster: [ monitor ]\n", http.StatusOK)
		roles("", http.StatusForbidden)
	})
}

// Once one node has acknowledged a change, it applies on every node.
func TestUsersAndRolesMadeAtOneNodeCountAtTheOthersAtOnce(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.QuickHashing}})
		for i := range 6 {
			n, user, role := c.Nodes[i%3], fmt.Sprint("user", i), fmt.Sprint("role", i)
			caller := story.As(user, "a-long-password")
			everywhere := func(what string, want int, path string) {
				t.Helper()
				for _, at := range c.Nodes {
					story.WantStatus(t, want, at.Do(http.MethodGet, path, "", caller), what+" at "+at.Name)
				}
			}
			story.Must(t, n, http.MethodPut, "/_security/user/"+user, `{"password":"a-long-password","roles":["`+role+`"]}`)
			everywhere("a user that was made", http.StatusOK, story.WhoAmI)
			everywhere("a role that does not exist", http.StatusForbidden, "/_cluster/health")
			story.Must(t, n, http.MethodPut, "/_security/role/"+role, `{"cluster":["monitor"]}`)
			everywhere("a role that was made", http.StatusOK, "/_cluster/health")
			for _, at := range c.Nodes {
				story.Must(t, at, http.MethodGet, "/_security/user/"+user, "")
				story.Must(t, at, http.MethodGet, "/_security/role/"+role, "")
			}
			story.Must(t, n, http.MethodPut, "/_security/user/"+user+"/_password", `{"password":"another-password"}`)
			caller = story.As(user, "another-password")
			everywhere("a new password", http.StatusOK, "/_cluster/health")
		}
	})
}

// The patterns are costly to match, and come from a user without any privilege.
func TestAUserWithoutPrivilegesCannotSubmitCostlyPatterns(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.QuickHashing}}).Nodes[0]
		story.Must(t, n, http.MethodPut, "/_security/user/joe", `{"password":"joes-password","roles":[]}`)
		joe := story.As("joe", "joes-password")
		costly := make([]string, 150)
		for i := range costly {
			costly[i] = fmt.Sprintf(`"/.*a.{600}b.{600}%d/"`, i)
		}
		entry := `[{"names":[` + strings.Join(costly, ",") + `],"privileges":["read"]}]`

		a := story.Must(t, n, http.MethodPost, "/_security/user/_has_privileges", `{"index":`+entry+`}`, joe)
		if strings.Contains(a.Body, "true") {
			t.Errorf("joe has privileges: %s", a.Body)
		}
		// Only a user who may put roles learns what is wrong with the patterns.
		for path, body := range map[string]string{
			"/_security/role/r": `{"indices":` + entry + `}`, "/_security/role": `{"roles":{"r":{"indices":` + entry + `}}}`,
		} {
			story.WantStatus(t, http.StatusForbidden, n.Do(http.MethodPost, path, body, joe), "joe's POST "+path)
			if a := n.Do(http.MethodPost, path, body); !strings.Contains(a.Body, "it is too large: use fewer or smaller repetitions") {
				t.Errorf("POST %s: %d %s", path, a.Status, a.Body)
			}
		}
		story.WantStatus(t, http.StatusForbidden, n.Do(http.MethodPut, "/_security/user/jim", `{"password":`, joe), "joe's PUT of half a user")
	})
}
