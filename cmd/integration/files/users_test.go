package files_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/auth/files"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
)

// userTool is the users command with its own config directory and fast hashing.
type userTool struct {
	*testing.T
	dir string
}

func newUserTool(t *testing.T) userTool {
	u := userTool{t, t.TempDir()}
	u.write("jeton.yml", "xpack.security.authc.password_hashing.algorithm: bcrypt4\n")
	return u
}

func (u userTool) run(args ...string) commandtest.Outcome {
	u.Helper()
	return u.runWith("", args...)
}

func (u userTool) runWith(stdin string, args ...string) commandtest.Outcome {
	u.Helper()
	return commandtest.Jeton(u.T, []string{"JETON_PATH_CONF=" + u.dir}, stdin, append([]string{"users"}, args...)...)
}

func (u userTool) path(file string) string { return filepath.Join(u.dir, file) }

func (u userTool) write(file, text string) {
	u.Helper()
	testkit.WriteFile(u.T, u.path(file), text)
}

func (u userTool) expectPassword(name, password string) {
	u.Helper()
	users, wrong, err := files.ReadUsers(u.dir)
	if err != nil || wrong != nil {
		u.Fatal(wrong, err)
	}
	user, ok := users.Lookup(name)
	if !ok || !user.Hash.Verify(token.SecretFrom(password)) {
		u.Errorf("%s: there %v, and the file does not verify %q", name, ok, password)
	}
}

func TestAFileUsersLife(t *testing.T) {
	u := newUserTool(t)
	u.write("roles.yml", "watcher: { cluster: [ monitor ] }\n")
	u.run("useradd", "jane", "-p", "first-password", "-r", "watcher,superuser").Expect(t, exit.OK, "", "")
	u.run("useradd", "bob", "--password", "bobs-password").Expect(t, exit.OK, "", "")
	u.expectPassword("jane", "first-password")
	u.run("list").Expect(t, exit.OK, "bob            : -\njane           : superuser,watcher\n", "")

	u.run("passwd", "jane", "-p", "second-password").Expect(t, exit.OK, "", "")
	u.expectPassword("jane", "second-password")
	u.run("roles", "jane", "-a", "viewer", "-r", "superuser").Expect(t, exit.OK, "", "")
	u.run("roles", "bob", "--add", "watcher").Expect(t, exit.OK, "", "")
	u.run("roles", "jane").Expect(t, exit.OK, "jane           : viewer,watcher\n", "")
	u.run("list", "bob").Expect(t, exit.OK, "bob            : watcher\n", "")

	u.run("userdel", "jane").Expect(t, exit.OK, "", "")
	u.run("list").Expect(t, exit.OK, "bob            : watcher\n", "")
	u.run("userdel", "bob").Expect(t, exit.OK, "", "")
	u.run("list").Expect(t, exit.OK, "No users found\n", "")
	if info, err := os.Stat(u.path("users")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}
}

func TestAnUnknownRoleIsAddedWithAWarning(t *testing.T) {
	u := newUserTool(t)
	u.write("roles.yml", "known: { cluster: [ monitor ] }\nbroken: { cluster: [ nonsense ] }\n")
	warning := "WARNING: The following roles [mistyped,broken] are not in the [" + u.path("roles.yml") + "] file."
	u.run("useradd", "jane", "-p", "password", "-r", "known,mistyped,broken").Expect(t, exit.OK, "", warning)
	legend := "\n [*]   Role is not in the [" + u.path("roles.yml") + "] file. If the role has been created using the API, please disregard this message.\n"
	u.run("list").Expect(t, exit.OK, "jane           : broken*,known,mistyped*\n"+legend, `] line 2: role "broken" is refused: `)
	u.run("roles", "jane", "-a", "other", "-s").Expect(t, exit.OK, "", "")
	u.run("list", "-s").Expect(t, exit.OK, "jane           : broken*,known,mistyped*,other*\n"+legend, "")
}

func TestANewPasswordComesFromAFlagAFileOrStdin(t *testing.T) {
	u := newUserTool(t)
	u.write("secret", "from-a-file\n")
	u.runWith("unused\n", "useradd", "file", "--password-file", u.path("secret")).Expect(t, exit.OK, "", "")
	u.expectPassword("file", "from-a-file")
	u.runWith("from-stdin\n", "useradd", "stdin").Expect(t, exit.OK, "", "")
	u.expectPassword("stdin", "from-stdin")
	u.runWith("from-stdin\r\nfrom-stdin\r\n", "useradd", "twice").Expect(t, exit.OK, "", "")
	u.expectPassword("twice", "from-stdin")
	u.runWith("from-a-dash", "passwd", "twice", "--password-file", "-").Expect(t, exit.OK, "", "")
	u.expectPassword("twice", "from-a-dash")

	u.runWith("from-stdin\nfrom-elsewhere\n", "passwd", "twice").Expect(t, exit.Data, "", "ERROR: Password mismatch, with exit code 65")
	u.runWith("", "passwd", "twice").Expect(t, exit.IO, "", "ERROR: The new password cannot be read from stdin or the file of --password-file: ")
	u.run("passwd", "twice", "--password-file", u.path("absent")).Expect(t, exit.IO, "", "ERROR: The new password cannot be read")
	u.run("passwd", "twice", "-p", "password", "--password-file", "-").Expect(t, exit.Usage, "", "ERROR: Options -p and --password-file exclude each other")
	u.expectPassword("twice", "from-a-dash")
}

func TestPasswordsHaveAMinimumLengthAndAMaximumForBcrypt(t *testing.T) {
	u := newUserTool(t)
	short := "ERROR: Invalid password...passwords must be at least [6] characters long, with exit code 65"
	u.run("useradd", "jane", "-p", "12345").Expect(t, exit.Data, "", short)
	u.run("useradd", "jane", "-p", "").Expect(t, exit.Usage, "", "--password is empty")
	u.run("useradd", "jane", "-p", "äöüäö").Expect(t, exit.Data, "", short)
	u.run("useradd", "jane", "-p", "äöüäöü").Expect(t, exit.OK, "", "")

	long := strings.Repeat("x", 73)
	u.run("passwd", "jane", "-p", long[:72]).Expect(t, exit.OK, "", "")
	o := u.run("passwd", "jane", "-p", long)
	o.Expect(t, exit.Data, "", "ERROR: Invalid password...passwords must be at most [72] bytes long for [bcrypt4]")
	if strings.Contains(o.Stderr, long[:6]) {
		t.Error("the password is printed")
	}
	u.run("passwd", "jane", "-p", long, "-Expack.security.authc.password_hashing.algorithm=pbkdf2_stretch_1000").Expect(t, exit.OK, "", "")
	u.expectPassword("jane", long)
}

func TestThePasswordHashingComesFromTheSettingsFile(t *testing.T) {
	u := newUserTool(t)
	u.run("useradd", "jane", "-p", "password")
	if data, err := os.ReadFile(u.path("users")); !strings.HasPrefix(string(data), "jane:$2a$04$") {
		t.Errorf("the file holds another hash than bcrypt's of cost 4, or none (%d bytes, %v)", len(data), err)
	}
}

func TestUserFailuresHaveTheDocumentedTextsAndCodes(t *testing.T) {
	u := newUserTool(t)
	u.run("useradd", "jane", "-p", "password")
	ruleOf := func(kind string) string { return kind + " names must be at least 1 and no more than 1024 characters." }
	tests := []struct {
		args    string
		code    int
		message string
	}{
		{"useradd jane -p password", 70, "User [jane] already exists"},
		{"passwd joe -p password", 67, "User [joe] doesn't exist"},
		{"roles joe -a superuser", 67, "User [joe] doesn't exist"},
		{"roles joe", 67, "User [joe] doesn't exist"},
		{"list joe", 67, "User [joe] doesn't exist"},
		{"userdel joe", 67, "User [joe] doesn't exist"},
		{"useradd jöe -p password", 65, "Invalid username [jöe]... " + ruleOf("User")},
		{"useradd elastic -p password", 65, "Invalid username [elastic]... Username [elastic] is reserved and may not be used."},
		{"passwd kibana_system -p password", 65, "Invalid username [kibana_system]... Username [kibana_system] is reserved"},
		{"userdel elastic", 65, "Invalid username [elastic]... Username [elastic] is reserved"},
		{"useradd a:b -p password", 65, `user name "a:b" cannot be written to the files`},
		{"useradd joe -p password -r a,", 65, "Invalid role []... " + ruleOf("Role")},
		{"roles jane -a röle", 65, "Invalid role [röle]... " + ruleOf("Role")},
		{"roles jane -a a:b", 65, `role name "a:b" cannot be written to the files`},
		{"list -Efoo=bar", 78, "unknown setting [foo] in -E"},
		{"list --config no-such-directory", 78, "The config directory cannot be used, name it with --config: "},
		{"useradd joe -p password --config no-such-directory", 78, "The config directory cannot be used, name it with --config: "},
	}
	for _, test := range tests {
		o := u.run(strings.Fields(test.args)...)
		if o.Code != test.code || o.Stdout != "" || !strings.Contains(o.Stderr, "\nERROR: "+test.message) {
			t.Errorf("%s: %+v, want %d %s", test.args, o, test.code, test.message)
		}
	}
	u.run("list").Expect(t, exit.OK, "jane           : -\n", "")
}

func TestOnlyUseraddCreatesTheUsersFile(t *testing.T) {
	u := newUserTool(t)
	for _, args := range []string{"list", "list jane", "roles jane", "roles jane -a superuser", "passwd jane -p password", "userdel jane"} {
		u.run(strings.Fields(args)...).Expect(t, exit.Config, "", "\nERROR: Configuration file ["+u.path("users")+"] is missing, with exit code 78\n")
	}
	u.run("useradd", "jane", "-p", "password").Expect(t, exit.OK, "", "")
	u.expectPassword("jane", "password")
}

func TestWrongUseOfTheUserToolShowsItsHelp(t *testing.T) {
	u := newUserTool(t)
	tests := map[string]string{
		"":             "Missing command",
		"usermod":      "Unknown command [usermod]",
		"useradd":      "Missing username argument",
		"useradd a b":  "Expected a single username argument, found extra: [a, b]",
		"passwd":       "Missing username argument",
		"roles":        "Missing username argument",
		"userdel":      "Missing username argument",
		"userdel a b":  "Expected a single username argument, found extra: [a, b]",
		"list a b":     "Expected at most one argument, username, found extra: [a, b]",
		"list --foo":   "unknown flag: --foo",
		"list -s -v":   "Options -s and -v exclude each other",
		"useradd a -p": "--password needs a value, as in --password PASSWORD (the new password; other users on this machine may see it)",
	}
	for args, message := range tests {
		o := u.run(strings.Fields(args)...)
		o.Expect(t, exit.Usage, "", "\nERROR: "+message+", with exit code 64\n")
		if !strings.Contains(o.Stderr, "Usage:") {
			t.Errorf("%q shows no help:\n%s", args, o.Stderr)
		}
	}
}

func TestMalformedUserFilesAreListedWithAWarningAndNotEdited(t *testing.T) {
	u := newUserTool(t)
	u.run("useradd", "jane", "-p", "password")
	data, err := os.ReadFile(u.path("users"))
	if err != nil {
		t.Fatal(err)
	}
	text := "joe:hunter2\n" + string(data)
	u.write("users", text)
	u.run("list").Expect(t, exit.OK, "jane           : -\n", "WARNING: ["+u.dir+"] line 1 of users has a hash that ")
	o := u.run("userdel", "jane")
	o.Expect(t, exit.Data, "", "ERROR: nothing was changed in "+u.dir+"; correct or remove these lines first: line 1 of users has a hash that ")
	if after, _ := os.ReadFile(u.path("users")); string(after) != text {
		t.Error("the file was changed")
	}
	if strings.Contains(o.Stderr, "hunter2") {
		t.Error("the line is quoted")
	}
}

func TestTheNameOfElasticsearchsToolSelectsUsers(t *testing.T) {
	dir := t.TempDir()
	const name = "/usr/share/elasticsearch/bin/elasticsearch-users"
	commandtest.CalledAs(t, name, nil, "", "useradd", "jane", "-p", "password", "-r", "superuser", "--config", dir).Expect(t, exit.OK, "", "")
	commandtest.CalledAs(t, name, nil, "", "--config", dir, "list").Expect(t, exit.OK, "jane           : superuser\n", "")
	commandtest.CalledAs(t, name, nil, "", "node").Expect(t, exit.Usage, "", "ERROR: Unknown command [node]")
	if o := commandtest.CalledAs(t, name, nil, "", "--help"); o.Code != exit.OK || !strings.Contains(o.Stdout, "elasticsearch-users COMMAND") {
		t.Errorf("%+v", o)
	}
}

// liveWithin is how soon a node must reload changed files.
const liveWithin = 5 * time.Second

// quickPasswords makes the node and the tools hash passwords cheaply.
const quickPasswords = "xpack.security.authc.password_hashing.algorithm: bcrypt4\n"

// editUsers runs `jeton users` on a config directory. It must succeed.
func editUsers(t *testing.T, dir, stdin string, args ...string) string {
	t.Helper()
	o := commandtest.Jeton(t, nil, stdin, append([]string{"users", "--config", dir}, args...)...)
	if o.Code != exit.OK {
		t.Fatalf("jeton users %s: exit code %d: %s", strings.Join(args, " "), o.Code, o.Stderr)
	}
	return o.Stdout
}

// isLive waits until a GET of the user has the status want.
func isLive(t *testing.T, n *nodetest.Node, path, user, password string, want int) {
	t.Helper()
	testkit.EventuallyWithin(t, liveWithin, fmt.Sprintf("%s to get %d at %s", user, want, path), func() error {
		if a := n.Do(http.MethodGet, path, "", story.As(user, password)); a.Status != want {
			return fmt.Errorf("%d %s", a.Status, a.Body)
		}
		return nil
	})
}

func TestTheRunningNodeReloadsItsFileUsers(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		const health = "/_cluster/health"
		nodes, log := startConfigured(t, 2, func(string) {})
		n, other, dir := nodes[0], nodes[1], story.ConfigOf(nodes[0], "")
		editUsers(t, dir, "janes-password\n", "useradd", "jane")
		isLive(t, n, story.WhoAmI, "jane", "janes-password", http.StatusOK)
		expectLogin(t, other, "jane", "janes-password", http.StatusUnauthorized)
		isLive(t, n, health, "jane", "janes-password", http.StatusForbidden)

		testkit.WriteFile(t, filepath.Join(dir, "roles.yml"), "watcher: { cluster: [ monitor ] }\n")
		editUsers(t, dir, "", "roles", "jane", "-a", "watcher")
		isLive(t, n, health, "jane", "janes-password", http.StatusOK)
		testkit.WriteFile(t, filepath.Join(dir, "roles.yml"), "watcher: { cluster: [ manage_token ] }\n")
		isLive(t, n, health, "jane", "janes-password", http.StatusForbidden)
		editUsers(t, dir, "", "roles", "jane", "-r", "watcher", "-a", "superuser")
		isLive(t, n, health, "jane", "janes-password", http.StatusOK)

		editUsers(t, dir, "janes-new-password\njanes-new-password\n", "passwd", "jane")
		isLive(t, n, story.WhoAmI, "jane", "janes-new-password", http.StatusOK)
		expectLogin(t, n, "jane", "janes-password", http.StatusUnauthorized)
		if listed := editUsers(t, dir, "", "list"); listed != "jane           : superuser\n" {
			t.Errorf("list prints %q", listed)
		}
		editUsers(t, dir, "", "userdel", "jane")
		isLive(t, n, story.WhoAmI, "jane", "janes-new-password", http.StatusUnauthorized)
		if log.Count("janes-password") > 0 || log.Count("janes-new-password") > 0 {
			t.Error("the node's log holds a password")
		}
	})
}

func TestConcurrentUserCommandsLoseNoChanges(t *testing.T) {
	t.Parallel()
	dir := newUserTool(t).dir
	const commands = 8
	outcomes := make([]commandtest.Outcome, commands)
	var all sync.WaitGroup
	for i := range commands {
		cmd := programtest.Command(t, "users", "useradd", fmt.Sprint("user", i), "-r", "superuser", "--config", dir)
		cmd.Stdin = strings.NewReader("a-long-password\n")
		all.Go(func() { outcomes[i] = programtest.Finish(t, cmd) })
	}
	all.Wait()
	for _, o := range outcomes {
		o.Expect(t, exit.OK, "", "")
	}
	if roles := testkit.ReadFile(t, filepath.Join(dir, "users_roles")); strings.Count(roles, ",") != commands-1 || !strings.HasPrefix(roles, "superuser:user") {
		t.Errorf("users_roles is %q", roles)
	}
	if listed := editUsers(t, dir, "", "list"); strings.Count(listed, ": superuser\n") != commands {
		t.Errorf("list prints\n%s", listed)
	}
}

func TestTokensOfAUserManagedServiceAccount(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		const worker = "apps/worker"
		c := nodetest.Start(t, 2)
		first, other := commandtest.OperatorAt(t, c.Nodes[0]), commandtest.OperatorAt(t, c.Nodes[1])
		story.Must(t, first.Node, http.MethodPut, "/_security/service/apps/worker", `{"roles":["viewer"]}`)
		if list := first.Must("token", "list", worker, "-o", "json"); !strings.Contains(list, `"tokens": []`) {
			t.Errorf("list before there is one: %s", list)
		}
		bearer := nodetest.Bearer(first.Value("token", "create", worker+"/ci"))
		for _, at := range []commandtest.Operator{first, other} {
			if a := at.Node.Do(http.MethodGet, story.WhoAmI, "", bearer); a.Status != http.StatusOK || !strings.Contains(a.Body, `"username":"apps/worker"`) {
				t.Errorf("the token at %s: %d %s", at.Node.Name, a.Status, a.Body)
			}
			if list := at.Must("token", "list", worker); !strings.Contains(list, "\nci    all ") {
				t.Errorf("list at %s:\n%s", at.Node.Name, list)
			}
		}
		if seen := other.Must("token", "inspect", worker, "--all-nodes"); seen != "TOKEN  TYPE     node0  node1\nci     cluster  yes    yes\n" {
			t.Errorf("inspect of all nodes:\n%s", seen)
		}
		var one struct {
			ServiceAccount string `json:"service_account"`
			Nodes          []struct {
				Tokens     []string
				FileTokens []string `json:"file_tokens"`
			}
		}
		if err := json.Unmarshal([]byte(first.Must("token", "inspect", worker, "-o", "json")), &one); err != nil {
			t.Fatal(err)
		}
		if len(one.Nodes) != 1 || one.ServiceAccount != worker || !slices.Equal(one.Nodes[0].Tokens, []string{"ci"}) || len(one.Nodes[0].FileTokens) != 0 {
			t.Errorf("inspect of one node: %+v", one)
		}
		other.Must("token", "revoke", worker, "ci")
		story.WantStatus(t, http.StatusUnauthorized, first.Node.Do(http.MethodGet, story.WhoAmI, "", bearer), "the revoked token")
	})
}
