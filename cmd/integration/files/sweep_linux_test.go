package files_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/httpapi/response"
	"jeton/internal/testing/disktest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

const (
	notDurable = "may not survive a power cut"
	incomplete = "may be incomplete"
)

// A faultyCommand runs in a directory in which one file operation fails.
type faultyCommand struct {
	line    string // DIR stands for the directory
	stdin   string
	files   map[string]string // the directory's content before the command
	mounted bool              // no file can be renamed, as if each were a mount point
	url     string
}

// A faultyRun is the result of a faultyCommand.
type faultyRun struct {
	*testing.T
	commandtest.Outcome
	dir        string
	syncFailed bool
}

func (c faultyCommand) run(t *testing.T, dir string) commandtest.Outcome {
	environ := []string{"JETON_URL=" + c.url, "JETON_USER=u", "JETON_PASSWORD=p", "JETON_PATH_CONF=" + dir, "JETON_LOGIN_DIR=" + dir}
	return commandtest.Jeton(t, environ, c.stdin, strings.Fields(strings.ReplaceAll(c.line, "DIR", dir))...)
}

// sweep runs the command once for each of its file operations, which fails in that run, and once without a fault.
func (c faultyCommand) sweep(t *testing.T, check func(faultyRun)) {
	for nth, reached := int32(1), true; reached; nth++ {
		r := faultyRun{T: t, dir: t.TempDir()}
		for name, text := range c.files {
			testkit.WriteFile(t, filepath.Join(r.dir, name), text)
		}
		var calls atomic.Int32
		var failed atomic.Pointer[disktest.Call]
		disktest.InterceptCall(t, r.dir, func(call disktest.Call) unix.Errno {
			switch {
			case c.mounted && call.Op == disktest.Rename:
				return unix.EBUSY
			case calls.Add(1) != nth:
				return 0
			}
			failed.Store(&call)
			return unix.EIO
		}, func() { r.Outcome = c.run(t, r.dir) })
		fault := failed.Load()
		if reached = fault != nil; !reached && (nth == 1 || r.Code != exit.OK || strings.Contains(r.Stderr, notDurable)) {
			t.Fatalf("without a fault, after %d operations: %+v", nth-1, r.Outcome)
		}
		r.syncFailed = reached && fault.Op == disktest.Fsync
		failedBefore := t.Failed()
		if check(r); t.Failed() && !failedBefore {
			t.Fatalf("operation %d has failed: %v\n%+v", nth, fault, r.Outcome)
		}
	}
}

func (r faultyRun) file(name string) string {
	data, _ := os.ReadFile(filepath.Join(r.dir, name)) // a missing file counts as empty
	return string(data)
}

func (r faultyRun) says(text string) bool { return strings.Contains(r.Stderr, text) }

// agrees checks the exit code and the message against what has happened to the files.
func (r faultyRun) agrees(done, unchanged bool) {
	r.Helper()
	switch {
	case r.Code == exit.OK && !done:
		r.Error("the command succeeds without its effect")
	case r.Code == exit.OK && r.syncFailed && !r.says(notDurable):
		r.Error("the command hides a failed sync")
	case r.Code != exit.OK && done:
		r.Error("the command fails after it has taken effect")
	case r.Code != exit.OK && !unchanged && !r.says(incomplete):
		r.Error("the command does not say that it has changed a file")
	case !unchanged && (r.says("nothing was changed") || r.says("no backup was saved")):
		r.Error("the command denies that it has changed a file")
	}
}

func TestASaveSaysWhatIsInTheFile(t *testing.T) {
	text := story.BackupText(t)
	url := commandtest.NewStub(t, map[string]string{"GET /_jeton/backup": text}).URL
	const line = "backup save DIR/b"
	for name, c := range map[string]faultyCommand{
		"new":              {line: line},
		"replaced":         {line: line + " --force", files: map[string]string{"b": "old"}},
		"mounted, shorter": {line: line + " --force", files: map[string]string{"b": "old"}, mounted: true},
		"mounted, longer":  {line: line + " --force", files: map[string]string{"b": "old" + text}, mounted: true},
	} {
		t.Run(name, func(t *testing.T) {
			c.url = url
			c.sweep(t, func(r faultyRun) { r.agrees(r.file("b") == text, r.file("b") == c.files["b"]) })
		})
	}
}

func TestTheFileToolsSayWhatIsInTheFiles(t *testing.T) {
	hash := token.HashFast(token.NewSecret()).Text()
	dir := t.TempDir()
	testkit.WriteFile(t, filepath.Join(dir, "jeton.yml"), quickPasswords)
	faultyCommand{line: "users useradd kim -p a-long-password -r superuser"}.run(t, dir).Expect(t, exit.OK, "", "")
	files := map[string]string{
		"jeton.yml": quickPasswords + "\nxpack.security.authc.service_token_hashing.algorithm: bcrypt4\n", "secret": "",
		"service_tokens": "elastic/kibana/old:" + hash + "\n", "users": testkit.ReadFile(t, filepath.Join(dir, "users")), "users_roles": "superuser:kim\n",
	}
	for line, done := range map[string]func(faultyRun) bool{
		"join-secret DIR/secret":                      func(r faultyRun) bool { return r.file("secret") != "" },
		"service-tokens create elastic/kibana new":    func(r faultyRun) bool { return strings.Contains(r.file("service_tokens"), "/new:") },
		"service-tokens delete elastic/kibana old -s": func(r faultyRun) bool { return r.file("service_tokens") == "" },
		"users useradd ann -p a-password -r viewer":   func(r faultyRun) bool { return strings.Contains(r.file("users"), "ann:") },
		"users passwd kim -p another-password":        func(r faultyRun) bool { return r.file("users") != files["users"] },
		"users roles kim -r superuser":                func(r faultyRun) bool { return r.file("users_roles") == "" },
		"users userdel kim":                           func(r faultyRun) bool { return r.file("users")+r.file("users_roles") == "" },
	} {
		for _, mounted := range []bool{false, true} {
			t.Run(fmt.Sprint(strings.Fields(line)[:2], mounted), func(t *testing.T) {
				faultyCommand{line: line, files: files, mounted: mounted}.sweep(t, func(r faultyRun) {
					now := map[string]string{}
					for name := range files {
						now[name] = r.file(name)
					}
					r.agrees(done(r), maps.Equal(now, files))
					if strings.Contains(now["service_tokens"], "/new:") != strings.Contains(r.Stdout, "SERVICE_TOKEN") {
						t.Error("the secret must be printed if and only if the token exists")
					}
				})
			})
		}
	}
}

func TestResetPasswordSaysWhetherItsTemporaryUserIsLeft(t *testing.T) {
	c := faultyCommand{line: "reset-password -u elastic -b --url " + newResetNode(t, accepted).URL, files: map[string]string{"jeton.yml": quickPasswords}}
	c.sweep(t, func(r faultyRun) {
		if strings.Contains(r.file("users"), helperPrefix) != r.says("is still in") {
			t.Errorf("the users are %q", r.file("users"))
		}
	})
}

func TestAnOutputFileIsUnchangedAfterAFailure(t *testing.T) {
	const created = `{"token":{"name":"t","value":"AAEAAWVs+/x"}}`
	url := commandtest.NewStub(t, map[string]string{
		"POST " + story.Credentials + "/token/t": created, "POST " + story.Credentials + "/token/t/_rotate": created,
	}).URL
	for _, verb := range []string{"create", "rotate"} {
		c := faultyCommand{line: "token " + verb + " elastic/fleet-server/t --output-file DIR/t --yes", files: map[string]string{"t": "old"}, url: url}
		c.sweep(t, func(r faultyRun) { r.agrees(r.file("t") == "AAEAAWVs+/x\n", r.file("t") == "old") })
	}
}

func TestALoginSaysWhetherItIsStored(t *testing.T) {
	url := commandtest.NewStub(t, map[string]string{
		"GET /_jeton/login/info":   `{"cluster_uuid":"u","available":true}`,
		"POST /_jeton/login/token": `{"access_token":"the-session","username":"kim","expires_in":60}`,
	}).URL
	faultyCommand{line: "login --no-browser", stdin: "code\n", url: url}.sweep(t, func(r faultyRun) {
		files, _ := filepath.Glob(filepath.Join(r.dir, "*.json"))
		if r.says("cannot store your sign-in") && len(files) > 0 || r.says("later commands need --url") && len(files) > 1 {
			t.Errorf("the directory has %v", files)
		}
	})
}

// holderNode is a fake node that enrolls and renews. Only the first token is ever due.
type holderNode struct {
	url      string
	first    token.Bearer
	accepted sync.Map // the hashes of new secrets
}

func newHolderNode(t *testing.T) *holderNode {
	n := &holderNode{first: token.Bearer{Namespace: "shop", Service: "web", Name: "host1", Secret: token.NewSecret()}}
	n.url = testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Hash string }
		value := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		status := response.Renewal{Renewable: true, Expiration: 1 << 42, DueInMillis: 1 << 30}
		switch {
		case r.URL.Path == "/_jeton/login/info":
			fmt.Fprint(w, `{"cluster_uuid":"u"}`)
			return
		case json.NewDecoder(r.Body).Decode(&body) == nil:
			n.accepted.Store(body.Hash, true)
		case value == n.first.Encode():
			status.DueInMillis = 0
		case !n.accepts(value):
			w.WriteHeader(http.StatusUnauthorized)
		}
		_ = json.NewEncoder(w).Encode(status)
	})).URL
	return n
}

// accepts reports whether the text is a token that has come from an enrollment or a renewal.
func (n *holderNode) accepts(text string) bool {
	value, ok := token.ParseBearer(strings.TrimSpace(text))
	if ok {
		_, ok = n.accepted.Load(token.HashRepeatably(value.Secret).Text())
	}
	return ok
}

func (n *holderNode) renewal() faultyCommand {
	return faultyCommand{line: "token renew --token-file DIR/token", files: map[string]string{"token": n.first.Encode()}, url: n.url}
}

func TestARenewalSaysWhatIsInTheFileAndCanBeRepeated(t *testing.T) {
	n := newHolderNode(t)
	c := n.renewal()
	c.sweep(t, func(r faultyRun) {
		r.agrees(n.accepts(r.file("token")), r.file("token") == n.first.Encode())
		if again := c.run(t, r.dir); again.Code != exit.OK || !n.accepts(r.file("token")) {
			t.Errorf("the next attempt: %+v", again)
		}
	})
}

func TestARenewedSecretKeepsItsCopyUntilTheFileIsDurable(t *testing.T) {
	n, r := newHolderNode(t), faultyRun{dir: t.TempDir()}
	testkit.WriteFile(t, filepath.Join(r.dir, "token"), n.first.Encode())
	for range 2 {
		disktest.InterceptCall(t, r.dir, func(call disktest.Call) unix.Errno {
			if call.Op == disktest.Fsync && n.accepts(r.file("token")) {
				return unix.EIO
			}
			return 0
		}, func() { r.Outcome = n.renewal().run(t, r.dir) })
		if !n.accepts(r.file("token")) || !strings.Contains(r.file(".token.next"), r.file("token")) {
			t.Fatalf("a power cut could lose the secret: %+v", r.Outcome)
		}
	}
	if o := n.renewal().run(t, r.dir); o.Code != exit.OK || r.file(".token.next") != "" {
		t.Errorf("the copy stays after the fault: %+v", o)
	}
}

func TestAnEnrollmentSaysWhatIsInTheDirectoryAndCanBeRepeated(t *testing.T) {
	n := newHolderNode(t)
	c := faultyCommand{line: "enroll DIR", stdin: token.Enrollment{Bearer: n.first, URLs: []string{n.url}}.Encode()}
	c.sweep(t, func(r faultyRun) {
		files, _ := os.ReadDir(r.dir)
		again := c.run(t, r.dir)
		if again.Code != exit.OK || !n.accepts(r.file("token")) || r.file("url") == "" {
			t.Errorf("the next attempt: %+v", again)
		}
		r.agrees(strings.Contains(again.Stdout, "already enrolled"), len(files) == 0)
	})
}
