package files_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"jeton/auth/files"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/model/token"
)

const knownAccounts = "elastic/auto-ops,elastic/fleet-server,elastic/fleet-server-remote,elastic/kibana"

// fileTool is the service-tokens command with its own config directory.
type fileTool struct {
	*testing.T
	dir string
}

func newFileTool(t *testing.T) fileTool { return fileTool{t, t.TempDir()} }

func (f fileTool) run(args ...string) commandtest.Outcome {
	f.Helper()
	return commandtest.Jeton(f.T, []string{"JETON_PATH_CONF=" + f.dir}, "", append([]string{"service-tokens"}, args...)...)
}

func (f fileTool) file() string { return filepath.Join(f.dir, "service_tokens") }

// cheap makes hashing quick.
const cheap = "-Expack.security.authc.service_token_hashing.algorithm=pbkdf2_stretch_1000"

func TestAFileTokenIsCreatedListedAndDeleted(t *testing.T) {
	f := newFileTool(t)
	created := f.run("create", "elastic/fleet-server", "my-token", cheap)
	match := regexp.MustCompile(`^SERVICE_TOKEN elastic/fleet-server/my-token = (AAEAAWVsYXN0aWM[A-Za-z0-9+/]+)\n$`).FindStringSubmatch(created.Stdout)
	if match == nil || created.Code != exit.OK || created.Stderr != "" {
		t.Fatalf("%+v", created)
	}
	bearer, ok := token.ParseBearer(match[1])
	tokens, wrong, err := files.ReadTokens(f.file())
	if err != nil || len(wrong) > 0 || !ok {
		t.Fatal(ok, wrong, err)
	}
	hash, _ := tokens.Lookup("elastic/fleet-server", "my-token")
	if !strings.HasPrefix(hash.Text(), "{PBKDF2_STRETCH}1000$") || !hash.Verify(bearer.Secret) {
		t.Error("the file does not verify the printed token by the configured algorithm")
	}
	if info, err := os.Stat(f.file()); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}

	f.run("create", "elastic/fleet-server", "another-token", cheap)
	f.run("create", "elastic/kibana", "-dashed", cheap).Expect(t, exit.Usage, "", "ERROR: ")
	if o := f.run("create", cheap, "--", "elastic/kibana", "-dashed"); o.Code != exit.OK {
		t.Errorf("%+v", o)
	}
	f.run("list").Expect(t, exit.OK, "elastic/fleet-server/another-token\nelastic/fleet-server/my-token\nelastic/kibana/-dashed\n", "")
	f.run("list", "elastic/kibana").Expect(t, exit.OK, "elastic/kibana/-dashed\n", "")

	f.run("delete", "elastic/fleet-server", "my-token").Expect(t, exit.OK, "", "")
	f.run("list", "elastic/fleet-server").Expect(t, exit.OK, "elastic/fleet-server/another-token\n", "")
}

func TestFileTokenFailuresHaveTheDocumentedTextsAndCodes(t *testing.T) {
	f := newFileTool(t)
	f.run("create", "elastic/fleet-server", "there", cheap)
	badName := "invalid service token name [_x]. service account token name must have at least 1 character and at most 256 characters that are alphanumeric (A-Z, a-z, 0-9) or hyphen (-) or underscore (_). It must not begin with an underscore (_)."
	tests := []struct {
		args    string
		code    int
		message string
	}{
		{"create elastic/fleet-server there " + cheap, 70, "Service token [elastic/fleet-server/there] already exists"},
		{"delete elastic/fleet-server x", 70, "Service token [elastic/fleet-server/x] does not exist"},
		{"create elastic/foo x", 67, "Unknown service account principal: [elastic/foo]. Must be one of [" + knownAccounts + "]"},
		{"delete elastic x", 67, "Unknown service account principal: [elastic]. Must be one of [" + knownAccounts + "]"},
		{"list elastic/foo", 67, "Unknown service account principal: [elastic/foo]. Must be one of [" + knownAccounts + "]"},
		{"create elastic/fleet-server _x", 70, badName},
		{"delete elastic/fleet-server _x", 70, badName},
		{"create elastic/fleet-server x -Efoo=bar", 78, "unknown setting [foo] in -E: remove it"},
		{"list --config no-such-directory", 74, "The config directory cannot be used, name it with --config: "},
	}
	for _, test := range tests {
		o := f.run(strings.Fields(test.args)...)
		o.Expect(t, test.code, "", "\nERROR: "+test.message)
		if !strings.HasPrefix(o.Stderr, "\nERROR: ") {
			t.Errorf("%s: stderr begins %q", test.args, o.Stderr)
		}
	}
}

func TestWrongUseOfTheFileToolShowsItsHelp(t *testing.T) {
	f := newFileTool(t)
	tests := map[string]string{
		"":                         "Missing command",
		"remove":                   "Unknown command [remove]",
		"create":                   "Missing service-account-principal and token-name arguments",
		"create elastic/x":         "Missing token-name argument",
		"create a b c":             "Expected two arguments, service-account-principal and token-name, found extra: [a,b,c]",
		"delete":                   "Missing service-account-principal and token-name arguments",
		"delete a":                 "Missing token-name argument",
		"list a b":                 "Expected at most one argument, service-account-principal, found extra: [a,b]",
		"list --foo":               "unknown flag: --foo",
		"list -s -v":               "Options -s and -v exclude each other",
		"create elastic/x y -E":    "--setting needs a value, as in --setting NAME=VALUE (a setting, as name=value; may be repeated)",
		"-v list elastic/x extra":  "Expected at most one argument, service-account-principal, found extra: [elastic/x,extra]",
		"delete elastic/x y extra": "Expected two arguments, service-account-principal and token-name, found extra: [elastic/x,y,extra]",
	}
	for args, message := range tests {
		o := f.run(strings.Fields(args)...)
		o.Expect(t, exit.Usage, "", "\nERROR: "+message+", with exit code 64\n")
		if !strings.Contains(o.Stderr, "Usage:") {
			t.Errorf("%q shows no help:\n%s", args, o.Stderr)
		}
	}
}

func TestTheAccountInTheHelpCanHaveFileTokens(t *testing.T) {
	f := newFileTool(t)
	example := func(command string) string {
		_, account, _ := strings.Cut(f.run(command, "--help").Stdout, "such as ")
		account, _, _ = strings.Cut(account, ".\n")
		return account
	}
	for _, args := range [][]string{{"create", example("create"), "a", cheap}, {"list", example("list")}, {"delete", example("delete"), "a"}} {
		if o := f.run(args...); o.Code != exit.OK {
			t.Errorf("%s: %+v", args, o)
		}
	}
}

func TestAnEmptyFileListsNothing(t *testing.T) {
	newFileTool(t).run("list").Expect(t, exit.OK, "", "")
}

func TestAMalformedFileIsListedWithAWarningAndNotEdited(t *testing.T) {
	f := newFileTool(t)
	f.run("create", "elastic/kibana", "good", cheap)
	data, err := os.ReadFile(f.file())
	if err != nil {
		t.Fatal(err)
	}
	data = append([]byte("no colon here\n"), data...)
	if err := os.WriteFile(f.file(), data, 0o600); err != nil {
		t.Fatal(err)
	}
	f.run("list").Expect(t, exit.OK, "elastic/kibana/good\n", "WARNING: ["+f.file()+"] ")
	f.run("list", "-s").Expect(t, exit.OK, "elastic/kibana/good\n", "")
	f.run("create", "elastic/kibana", "new", cheap).Expect(t, exit.Data, "", "was not changed")
	if after, _ := os.ReadFile(f.file()); string(after) != string(data) {
		t.Error("the file was changed")
	}
}

func TestTheNameOfElasticsearchsToolSelectsServiceTokens(t *testing.T) {
	dir := t.TempDir()
	const name = "/usr/share/elasticsearch/bin/elasticsearch-service-tokens"
	o := commandtest.CalledAs(t, name, nil, "", "create", "elastic/fleet-server", "t", "--config", dir, cheap)
	if o.Code != exit.OK || !strings.HasPrefix(o.Stdout, "SERVICE_TOKEN elastic/fleet-server/t = ") {
		t.Errorf("%+v", o)
	}
	commandtest.CalledAs(t, name, nil, "", "--config", dir, "list").Expect(t, exit.OK, "elastic/fleet-server/t\n", "")
	commandtest.CalledAs(t, name, nil, "", "node").Expect(t, exit.Usage, "", "ERROR: Unknown command [node]")
	if o := commandtest.CalledAs(t, name, nil, "", "--help"); o.Code != exit.OK || !strings.Contains(o.Stdout, "elasticsearch-service-tokens COMMAND") {
		t.Errorf("%+v", o)
	}
}

func TestTheHashingAlgorithmComesFromTheSettingsFile(t *testing.T) {
	f := newFileTool(t)
	settings := "xpack.security.authc:\n  service_token_hashing.algorithm: bcrypt4\n"
	if err := os.WriteFile(filepath.Join(f.dir, "jeton.yml"), []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	f.run("create", "elastic/fleet-server", "t")
	if data, _ := os.ReadFile(f.file()); !strings.HasPrefix(string(data), "elastic/fleet-server/t:$2") {
		t.Errorf("the file holds another hash than bcrypt's, or none (%d bytes)", len(data))
	}
}

func TestInvalidEntriesAreNotListed(t *testing.T) {
	u := newUserTool(t)
	hash := token.HashFast(token.SecretFrom("the-password")).Text()
	u.write("service_tokens", "elastic/kibana/good:"+hash+"\nelastic/nobody/token1:"+hash+"\nelastic/kibana/_bad:"+hash+"\n")
	o := commandtest.Jeton(t, nil, "", "service-tokens", "list", "--config", u.dir)
	o.Expect(t, exit.OK, "elastic/kibana/good\n", "WARNING: ["+u.path("service_tokens")+"] line 2 has no effect")
	o.Expect(t, exit.OK, "elastic/kibana/good\n", "line 3 has no effect")
	u.write("users", "elastic:"+hash+"\njane:"+hash+"\n")
	u.run("list").Expect(t, exit.OK, "jane           : -\n", "line 1 of users names a reserved user")
}
