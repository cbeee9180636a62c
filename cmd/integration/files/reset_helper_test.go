package files_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/auth/files"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

// makeUnwritable puts a directory in the place of the users file, which stops root as well.
func makeUnwritable(t *testing.T, configDir string) {
	t.Helper()
	if err := os.Mkdir(filepath.Join(configDir, files.UsersFile), 0o700); err != nil {
		t.Fatal(err)
	}
}

func TestPermissionToWriteTheDataDirectoryIsEnoughToResetPasswords(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		nodes, _ := startConfigured(t, 1, func(dir string) { makeUnwritable(t, dir) })
		n := nodes[0]
		data := filepath.Join(n.Dir, "data")

		o := resetPassword(t, n, "", "-u", "elastic", "-b", "-s", "-E", "path.data="+data)
		if o.Code != exit.OK || o.Stderr != "" {
			t.Fatalf("exit code %d: %s", o.Code, o.Stderr)
		}
		expectLogin(t, n, "elastic", strings.TrimSpace(o.Stdout), http.StatusOK)
		if _, err := os.Stat(filepath.Join(data, files.RecoveryFile)); err == nil {
			t.Error("the helper was left in the data directory")
		}
		expectNoHelper(t, story.ConfigOf(n, ""))
	})
}

func TestResetPasswordNeedsOneOfTheTwoDirectories(t *testing.T) {
	n := newResetNode(t, accepted)
	makeUnwritable(t, n.dir)
	n.reset(t, "", "-u", "elastic", "-b", "-E", "path.data="+t.TempDir()).Expect(t, exit.Failed, "",
		"nothing was changed: this command must write to the node's config directory or to its data directory")
}

func TestTheAnswerAndThePasswordMayBeSavedInAnyWay(t *testing.T) {
	n := newResetNode(t, accepted)
	for _, way := range []string{"UTF-16LE with BOM, CRLF", "UTF-16BE with BOM, LF"} {
		n.set = ""
		if o := n.reset(t, testkit.WaysToSave()[way]("yes\npässword\npässword\n"), "-u", "elastic", "-i"); o.Code != exit.OK || n.set != "pässword" {
			t.Errorf("%s: %+v sets %q", way, o, n.set)
		}
	}
}

func TestTheToolsTakeElasticsearchsNamesFlagsAndVariable(t *testing.T) {
	n := newResetNode(t, accepted)
	env := []string{"ES_PATH_CONF=" + n.dir}
	args := []string{"-u", "elastic", "-b", "-f", "-v", "--url", n.URL}
	o := commandtest.CalledAs(t, "/usr/bin/elasticsearch-reset-password", env, "", args...)
	o.Expect(t, exit.OK, "New value: "+n.set+"\n", "the temporary user is in ["+n.dir+"]")
	o = commandtest.Jeton(t, env, "", append([]string{"reset-password"}, args...)...)
	o.Expect(t, exit.OK, "New value: "+n.set+"\n", "the temporary user is in ["+n.dir+"]")

	commandtest.CalledAs(t, "elasticsearch-users", env, "", "useradd", "ann", "-p", "anns-password").Expect(t, exit.OK, "", "")
	commandtest.Jeton(t, env, "", "users", "list").Expect(t, exit.OK, "ann            : -\n", "")
	commandtest.Jeton(t, append(env, "JETON_PATH_CONF="+t.TempDir()), "", "users", "list").Expect(t, exit.Config, "", "is missing")
}
