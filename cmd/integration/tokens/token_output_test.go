package tokens_test

import (
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
)

const newValue = `{"token":{"name":"t","value":"AAEAAWVs+/x"}}`

// expectOnlyFile checks a file's content, and that no temporary file is left beside it.
func expectOnlyFile(t *testing.T, path, want string) {
	t.Helper()
	got, err := os.ReadFile(path)
	if entries, _ := os.ReadDir(filepath.Dir(path)); err != nil || string(got) != want || len(entries) != 1 {
		t.Errorf("%q among %v, %v; want %q", got, entries, err, want)
	}
}

func TestAnOutputFileIsReplacedOnlyByANewValue(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{
		"POST " + story.Credentials + "/token/t":         `409 {"error":{"type":"version_conflict_engine_exception","reason":"exists"}}`,
		"POST " + story.Credentials + "/token/t/_rotate": newValue,
	})
	file := filepath.Join(t.TempDir(), "ci.token")
	if err := os.WriteFile(file, []byte("the old value\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	a.Run(t, "token", "create", "elastic/fleet-server/t", "--yes", "--output-file", file).Expect(t, exit.Failed, "", "jeton: token elastic/fleet-server/t already exists")
	expectOnlyFile(t, file, "the old value\n")

	a.Run(t, "token", "rotate", "elastic/fleet-server/t", "--expires", "90d", "--yes", "--output-file", file).Expect(t, exit.OK, "", "rotated elastic/fleet-server/t\n")
	expectOnlyFile(t, file, "AAEAAWVs+/x\n")
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 && runtime.GOOS != "windows" {
		t.Errorf("%v, %v", info, err)
	}
	if got := strings.Join(a.Requests, "\n"); !strings.Contains(got, `_rotate {"expiration":"90d"}`) {
		t.Errorf("asked %s", got)
	}
}

func TestNoTokenIsCreatedForAFileThatCannotBeWritten(t *testing.T) {
	a, dir := commandtest.NewStub(t, nil), t.TempDir()
	for _, path := range []string{dir, filepath.Join(dir, "missing", "ci.token"), filepath.Join(dir, "new") + "/"} {
		a.Run(t, "token", "create", "apps/ci", "--output-file", path).Expect(t, exit.Failed, "", "jeton: cannot write "+path+", and nothing was changed")
	}
	a.Run(t, "token", "create", "apps/ci", "--output-file", "").Expect(t, exit.Usage, "", "jeton: --output-file is empty")
	if len(a.Requests) > 0 {
		t.Errorf("asked %v", a.Requests)
	}
}

func TestAValueIsNotLostIfItsFileCannotBeReplacedAfterAll(t *testing.T) {
	a, file := commandtest.NewStub(t, nil), filepath.Join(t.TempDir(), "ci.token")
	a.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = os.Mkdir(file, 0o700)
		_, _ = w.Write([]byte(newValue))
	})
	o := a.Run(t, "token", "create", "apps/ci", "--output-file", file)
	_, savedIn, _ := strings.Cut(strings.TrimSpace(o.Stderr), "; the secret is in ")
	if saved, err := os.ReadFile(savedIn); o.Code != exit.Failed || o.Stdout != "" || string(saved) != "AAEAAWVs+/x\n" {
		t.Errorf("%+v: %q, %v", o, saved, err)
	}
}

func TestRolesNarrowANewToken(t *testing.T) {
	const account = "/_security/service/apps/ci"
	a := commandtest.NewStub(t, map[string]string{
		"GET " + account: `{"apps/ci":{"enabled":true,"roles":["read","write"]}}`,
		"POST " + account + "/credential/token/t": newValue,
	})
	for role, want := range map[string]struct{ body, stderr string }{
		"read": {`{"roles":["read"]}`, "created"},
		"":     {`{"roles":[]}`, "created"}, // an unset variable must not give all roles
		"reed": {`{"roles":["reed"]}`, "warning: apps/ci does not have the role reed"},
	} {
		o := a.Run(t, "token", "create", "apps/ci/t", "--role", role)
		creation := a.Requests[len(a.Requests)-2] // the last request asks whether the account is disabled
		if o.Code != exit.OK || !strings.Contains(o.Stderr, want.stderr) || !strings.HasSuffix(creation, want.body) {
			t.Errorf("--role %q: %+v after %s", role, o, creation)
		}
	}
}

func TestTokenListShowsTheRolesOfNarrowTokens(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET " + story.Credentials: `{"tokens":{"a":{},"b":{"roles":["read","x,y"]},"c":{"roles":[]}}}`})
	a.Run(t, "token", "list", "elastic/fleet-server").Expect(t, exit.OK, ""+
		"NAME  NODES  EXPIRES  LAST USED  PREVIOUS SECRET UNTIL  GIVEN TO  ONLY ROLES\n"+
		"a     all    -        -          -                      -\n"+
		"b     all    -        -          -                      -         read,\"x,y\"\n"+
		"c     all    -        -          -                      -         (none)\n", "")
	o := a.Run(t, "token", "list", "elastic/fleet-server", "-o", "json")
	if got := strings.Join(strings.Fields(o.Stdout), ""); strings.Count(got, `"roles"`) != 2 || !strings.Contains(got, `"roles":[]`) {
		t.Errorf("JSON %s", got)
	}
}
