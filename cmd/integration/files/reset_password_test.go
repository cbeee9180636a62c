package files_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

const helperPrefix = "reset_password_"

// resetNode is a fake node. It accepts the helper at once. change answers requests for a new
// password.
type resetNode struct {
	*httptest.Server
	dir    string // its config directory
	helper string // the user that set the password
	set    string // the last password
}

func newResetNode(t *testing.T, change func(n *resetNode) (status int, answer string)) *resetNode {
	t.Helper()
	n := &resetNode{dir: t.TempDir()}
	testkit.WriteFile(t, filepath.Join(n.dir, "jeton.yml"), quickPasswords)
	n.Server = testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/_security/user/elastic" {
			fmt.Fprint(w, `{"elastic":{"username":"elastic","enabled":true}}`)
		}
		if r.Method != http.MethodPut {
			return
		}
		n.helper, _, _ = r.BasicAuth()
		var body struct{ Password string }
		_ = json.NewDecoder(r.Body).Decode(&body)
		n.set = body.Password
		status, answer := change(n)
		w.WriteHeader(status)
		fmt.Fprint(w, answer)
	}))
	return n
}

func (n *resetNode) reset(t *testing.T, stdin string, args ...string) commandtest.Outcome {
	t.Helper()
	return commandtest.Jeton(t, nil, stdin, append([]string{"reset-password", "--url", n.URL, "--config", n.dir}, args...)...)
}

// expectNoHelper fails the test if the config directory still has a helper.
func expectNoHelper(t *testing.T, dir string) {
	t.Helper()
	for _, file := range []string{"users", "users_roles"} {
		if data, _ := os.ReadFile(filepath.Join(dir, file)); strings.Contains(string(data), helperPrefix) {
			t.Errorf("a helper was left in %s", file)
		}
	}
}

func accepted(*resetNode) (int, string) { return http.StatusOK, "{}" }

func TestResetPasswordPrintsTheNewPassword(t *testing.T) {
	n := newResetNode(t, accepted)
	o := n.reset(t, "", "-u", "elastic", "-b")
	o.Expect(t, exit.OK, "New value: "+n.set+"\n", "Password for the [elastic] user successfully reset.\n")
	o = n.reset(t, "", "--username", "elastic", "--auto", "--batch", "--silent")
	o.Expect(t, exit.OK, n.set+"\n", "")
	if len(n.set) < 20 || !strings.HasPrefix(n.helper, helperPrefix) {
		t.Errorf("%q sets a password of %d bytes", n.helper, len(n.set))
	}
	expectNoHelper(t, n.dir)
}

func TestResetPasswordReadsThePasswordFromStdin(t *testing.T) {
	n := newResetNode(t, accepted)
	for _, stdin := range []string{"chosen-by-a-person", "chosen-by-a-person\n", "chosen-by-a-person\r\nchosen-by-a-person\r\n"} {
		n.reset(t, stdin, "-u", "elastic", "-i", "-s", "-b").Expect(t, exit.OK, "", "")
		if n.set != "chosen-by-a-person" {
			t.Errorf("%q sets another password", stdin)
		}
		n.set = ""
	}
	for stdin, reason := range map[string]string{
		"":                               "is empty",
		"one-password\nanother-one\n":    "the two passwords differ; nothing was changed",
		strings.Repeat("x", 1<<20):       "is larger than 65536 bytes",
		"password\npassword\npassword\n": "the two passwords differ; nothing was changed",
	} {
		n.reset(t, stdin, "-u", "elastic", "-i", "-b").Expect(t, exit.Failed, "", reason)
		if n.set != "" {
			t.Errorf("%.20q: a password was set", stdin)
		}
	}
}

func TestWrongUseOfResetPasswordIsExitCode64(t *testing.T) {
	for args, reason := range map[string]string{
		"":                           "the user is missing: give --username",
		"-u elastic --auto -i":       "use only one of --auto and --interactive",
		"-u elastic elastic":         "unexpected argument",
		"-u elastic --password word": "unknown flag: --password",
	} {
		commandtest.Jeton(t, nil, "", append([]string{"reset-password"}, strings.Fields(args)...)...).Expect(t, exit.Usage, "", "jeton: "+reason)
	}
}

func TestResetPasswordNeedsTheConfigDirectoryOfTheNode(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := newResetNode(t, accepted)
		absent := filepath.Join(n.dir, "absent")
		n.reset(t, "", "-u", "elastic", "--config", absent).Expect(t, exit.Failed, "", "jeton: the config directory cannot be used, name it with --config: stat "+absent)
		n.reset(t, "", "-u", "elastic", "--config", filepath.Join(n.dir, "jeton.yml")).Expect(t, exit.Failed, "", "jeton.yml: is not a directory")

		stranger := commandtest.NewStub(t, map[string]string{"GET " + story.WhoAmI: `401 {"error":{"reason":"unable to authenticate"}}`})
		n.reset(t, "", "-b", "-u", "elastic", "--url", stranger.URL, "--timeout", "300ms").Expect(t, exit.Failed, "",
			"jeton: the node at "+stranger.URL+" does not accept the temporary user that this command added to the users file in "+n.dir+
				": is --config the directory of that node? unable to authenticate (HTTP 401)")
		busy := commandtest.NewStub(t, map[string]string{"GET " + story.WhoAmI: `503 {"error":{"reason":"no leader"}}`})
		n.reset(t, "", "-b", "-u", "elastic", "--url", busy.URL, "--timeout", "300ms").Expect(t, exit.Failed, "",
			"jeton: the node at "+busy.URL+" cannot change a password now: no leader (HTTP 503)")
		n.reset(t, "", "-b", "-u", "elastic", "--url", "http://127.0.0.1:1").Expect(t, exit.Failed, "", "connection refused")
		expectNoHelper(t, n.dir)
	})
}

// The message must not say that the old password is valid if it may have changed.
func TestAFailedResetSaysWhetherThePasswordChanged(t *testing.T) {
	for status, said := range map[int]string{
		400: "the password of [elastic] was not changed: too short",
		503: "the password of [elastic] was not changed: too short",
		500: "the password of [elastic] may have been changed or not; run this command again: too short",
		504: "the password of [elastic] may have been changed or not; run this command again: too short",
	} {
		n := newResetNode(t, func(*resetNode) (int, string) { return status, `{"error":{"reason":"too short"}}` })
		n.reset(t, "", "-u", "elastic", "-b").Expect(t, exit.Failed, "", said)
		expectNoHelper(t, n.dir)
	}
}

// Otherwise, nobody would know the password.
func TestTheNewPasswordIsPrintedEvenIfTheHelperCannotBeDeleted(t *testing.T) {
	n := newResetNode(t, func(n *resetNode) (int, string) {
		users := filepath.Join(n.dir, "users")
		data, _ := os.ReadFile(users)
		_ = os.WriteFile(users, append(data, "edited by hand, meanwhile\n"...), 0o600)
		return http.StatusOK, "{}"
	})
	o := n.reset(t, "", "-u", "elastic", "-s", "-b")
	o.Expect(t, exit.Failed, n.set+"\n", "jeton: the temporary user of this command is still in "+n.dir+
		"; delete it with `jeton users userdel "+n.helper+" --config "+n.dir+"`: nothing was changed in "+n.dir)
	if strings.Contains(o.Stderr, n.set) {
		t.Error("the password is in stderr")
	}
}

func TestReadyDoesNotTrustTheClustersCAIfTheNodeHasItsOwnCertificate(t *testing.T) {
	data := t.TempDir()
	testkit.WriteFile(t, filepath.Join(data, "ca.crt"), "the cluster's\n")
	env := []string{"JETON_PATH_DATA=" + data, "JETON_HTTP_PORT=1", "JETON_XPACK_SECURITY_HTTP_SSL_ENABLED=true"}
	commandtest.Jeton(t, env, "", "ready").Expect(t, exit.Failed, "", "ca.crt contains no PEM certificate")
	given := append(env, "JETON_XPACK_SECURITY_HTTP_SSL_CERTIFICATE=node.crt", "JETON_XPACK_SECURITY_HTTP_SSL_KEY=node.key")
	commandtest.Jeton(t, given, "", "ready").Expect(t, exit.Failed, "", "cannot reach https://127.0.0.1:1: connection refused")
}

// Like Elasticsearch's tool, the command takes no answer for a no.
func TestResetPasswordAsksForConfirmationWithoutATerminal(t *testing.T) {
	n := newResetNode(t, accepted)
	for _, answer := range []string{"", "\n", "n\n", "no\ny\n"} {
		n.reset(t, answer, "-u", "elastic").Expect(t, exit.Failed, "", "nothing was changed: the answer was not y; in a script, or without a terminal, skip the question with --batch")
		if n.set != "" {
			t.Fatalf("%q: a password was set", answer)
		}
	}
	n.reset(t, strings.Repeat("y", 1<<20), "-u", "elastic").Expect(t, exit.Failed, "", "nothing was changed")
	if o := n.reset(t, "Y\r\n", "-u", "elastic"); o.Code != exit.OK || o.Stdout != "New value: "+n.set+"\n" {
		t.Errorf("%+v", o)
	}
	if o := n.reset(t, "y\nchosen-by-a-person\n", "-u", "elastic", "-i"); o.Code != exit.OK || n.set != "chosen-by-a-person" {
		t.Errorf("%+v sets %q", o, n.set)
	}
}

// expectLogin fails the test unless a request of the user has the status want.
func expectLogin(t *testing.T, n *nodetest.Node, user, password string, want int) {
	t.Helper()
	story.WantStatus(t, want, n.Do(http.MethodGet, story.WhoAmI, "", story.As(user, password)), user+" logs in at "+n.Name)
}

// startConfigured starts nodes after configure has filled the config directory of each. It also
// returns their log.
func startConfigured(t *testing.T, nodes int, configure func(dir string)) ([]*nodetest.Node, *testkit.Log) {
	t.Helper()
	log := new(testkit.Log)
	c := nodetest.StartWith(t, nodes, nodetest.Options{Tune: func(_ string, o *node.Options) {
		testkit.WriteFile(t, filepath.Join(o.ConfigDir, "jeton.yml"), quickPasswords)
		configure(o.ConfigDir)
		o.Logger = slog.New(slog.NewMultiHandler(o.Logger.Handler(), slog.NewJSONHandler(log, nil)))
	}})
	return c.Nodes, log
}

// resetPassword runs reset-password on the node's machine.
func resetPassword(t *testing.T, n *nodetest.Node, stdin string, args ...string) commandtest.Outcome {
	t.Helper()
	port := strings.TrimPrefix(n.URL(), "http://127.0.0.1:")
	return commandtest.Jeton(t, nil, stdin, append([]string{"reset-password", "--config", story.ConfigOf(n, ""), "-E", "http.port=" + port}, args...)...)
}

func TestPermissionToWriteTheConfigDirectoryIsEnoughToResetPasswords(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const (
			hash  = "$2a$04$4SnBiW7IrYlEbKZIjOm6MOVdUfIHXOuvI3RfsQ7RtEgyHTi9pCrEO"
			users = "# by hand\njane:" + hash + "\n\n"
			roles = "# by hand\nsuperuser:jane\nviewer:jane\n"
		)
		nodes, log := startConfigured(t, 1, func(dir string) {
			testkit.WriteFile(t, filepath.Join(dir, "users"), users)
			testkit.WriteFile(t, filepath.Join(dir, "users_roles"), roles)
		})
		n := nodes[0]
		asBefore := func(what string) {
			t.Helper()
			if testkit.ReadFile(t, story.ConfigOf(n, "users")) != users || testkit.ReadFile(t, story.ConfigOf(n, "users_roles")) != roles {
				t.Errorf("after %s the files hold something else than before", what)
			}
		}

		o := resetPassword(t, n, "", "-u", "elastic", "-b", "-s")
		password := strings.TrimSuffix(o.Stdout, "\n")
		if o.Code != exit.OK || o.Stderr != "" || password == "" || strings.ContainsAny(password, " \n") {
			t.Fatalf("exit code %d, stdout of %d bytes, stderr %s", o.Code, len(o.Stdout), o.Stderr)
		}
		expectLogin(t, n, "elastic", password, http.StatusOK)
		expectLogin(t, n, "elastic", nodetest.Password, http.StatusUnauthorized)
		asBefore("a reset")

		resetPassword(t, n, "chosen-by-a-person\n", "-u", "elastic", "--interactive", "-b").Expect(t, exit.OK, "", "Password for the [elastic] user successfully reset.\n")
		expectLogin(t, n, "elastic", "chosen-by-a-person", http.StatusOK)
		story.Must(t, n, http.MethodPut, "/_security/user/bob", `{"password":"bobs-password","roles":[]}`, story.As("elastic", "chosen-by-a-person"))
		resetPassword(t, n, "bobs-new-password\n", "-u", "bob", "-i", "-s", "-b").Expect(t, exit.OK, "", "")
		expectLogin(t, n, "bob", "bobs-new-password", http.StatusOK)
		asBefore("resets from stdin")

		resetPassword(t, n, "", "-u", "nobody", "-b").Expect(t, exit.Failed, "", "the password of [nobody] was not changed: user must exist in order to change password (HTTP 400)")
		resetPassword(t, n, "", "-u", "jane", "-b").Expect(t, exit.Failed, "", "`jeton users passwd`")
		resetPassword(t, n, "short\n", "-u", "elastic", "-i", "-b").Expect(t, exit.Failed, "", "passwords must be at least [6] characters long")
		expectLogin(t, n, "elastic", "chosen-by-a-person", http.StatusOK)
		asBefore("resets that failed")
		for _, secret := range []string{password, "chosen-by-a-person", "bobs-new-password", hash} {
			if log.Count(secret) > 0 {
				t.Error("the node's log holds a secret")
			}
		}
	})
}

// Signals come from a closed terminal, Ctrl-C or an orchestrator. None may leave a superuser
// behind.
func TestAnInterruptedResetDeletesItsHelper(t *testing.T) {
	t.Parallel()
	stranger := commandtest.NewStub(t, map[string]string{"GET " + story.WhoAmI: "401 {}"})
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
		dir := t.TempDir()
		cmd := programtest.Command(t, "reset-password", "-b", "-u", "elastic", "--config", dir, "--url", stranger.URL, "--timeout", "10m")
		var stderr bytes.Buffer
		cmd.Stderr = &stderr
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		overdue := time.AfterFunc(testkit.Patience, func() { _ = cmd.Process.Kill() })
		defer overdue.Stop()
		testkit.Eventually(t, "the helper", func() error {
			if all, err := filepath.Glob(filepath.Join(dir, "users")); err != nil || len(all) == 0 {
				return fmt.Errorf("no users file: %w", err)
			}
			return nil
		})
		if err := cmd.Process.Signal(signal); err != nil {
			t.Fatal(err)
		}
		_ = cmd.Wait()
		if code := cmd.ProcessState.ExitCode(); code != exit.Failed || !strings.Contains(stderr.String(), "interrupted; nothing was changed") {
			t.Errorf("%v: exit code %d, %s", signal, code, stderr.String())
		}
		expectNoHelper(t, dir)
	}
}
