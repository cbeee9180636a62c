package main

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/security/userfile"
)

// makeUnwritable puts a directory in the place of the users file, which stops root as well.
func makeUnwritable(t *testing.T, configDir string) {
	t.Helper()
	if err := os.Mkdir(filepath.Join(configDir, userfile.UsersFile), 0o700); err != nil {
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
		if o.code != exitOK || o.stderr != "" {
			t.Fatalf("exit code %d: %s", o.code, o.stderr)
		}
		expectLogin(t, n, "elastic", strings.TrimSpace(o.stdout), http.StatusOK)
		if _, err := os.Stat(filepath.Join(data, userfile.RecoveryFile)); err == nil {
			t.Error("the helper was left in the data directory")
		}
		expectNoHelper(t, story.ConfigOf(n, ""))
	})
}

func TestResetPasswordNeedsOneOfTheTwoDirectories(t *testing.T) {
	n := newResetNode(t, accepted)
	makeUnwritable(t, n.dir)
	n.reset(t, "", "-u", "elastic", "-b", "-E", "path.data="+t.TempDir()).expect(t, exitFailed, "",
		"nothing was changed: this command must write to the node's config directory or to its data directory")
}

func TestTheAnswerAndThePasswordMayBeSavedInAnyWay(t *testing.T) {
	n := newResetNode(t, accepted)
	for _, way := range []string{"UTF-16LE with BOM, CRLF", "UTF-16BE, LF"} {
		n.set = ""
		if o := n.reset(t, testkit.WaysToSave()[way]("yes\npässword\npässword\n"), "-u", "elastic", "-i"); o.code != exitOK || n.set != "pässword" {
			t.Errorf("%s: %+v sets %q", way, o, n.set)
		}
	}
}

func TestTheToolsTakeElasticsearchsNamesFlagsAndVariable(t *testing.T) {
	n := newResetNode(t, accepted)
	env := []string{"ES_PATH_CONF=" + n.dir}
	args := []string{"-u", "elastic", "-b", "-f", "-v", "--url", n.URL}
	o := called(t, "/usr/bin/elasticsearch-reset-password", env, "", args...)
	o.expect(t, exitOK, "New value: "+n.set+"\n", "the temporary user is in ["+n.dir+"]")
	o = jeton(t, env, "", append([]string{"reset-password"}, args...)...)
	o.expect(t, exitOK, "New value: "+n.set+"\n", "the temporary user is in ["+n.dir+"]")

	called(t, "elasticsearch-users", env, "", "useradd", "ann", "-p", "anns-password").expect(t, exitOK, "", "")
	jeton(t, env, "", "users", "list").expect(t, exitOK, "ann            : -\n", "")
	jeton(t, append(env, "JETON_PATH_CONF="+t.TempDir()), "", "users", "list").expect(t, exitConfig, "", "is missing")
}
