package files_test

import (
	"encoding/base64"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"jeton/auth/files"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

const spaced = " pass word " // with its spaces

func TestCredentialsAreWhatWasMeant(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET /_jeton/nodes": "{}"})
	file := filepath.Join(t.TempDir(), "secret")
	for _, text := range testkit.AsWritten("abc") {
		testkit.WriteFile(t, file, text)
		basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("abc:abc"))
		for name, c := range map[string]struct {
			env, flags []string
			want       string
		}{
			"variables":         {[]string{"JETON_USER=" + text, "JETON_PASSWORD=" + text}, nil, basic},
			"a token":           {[]string{"JETON_TOKEN=" + text}, nil, "Bearer abc"},
			"a file":            {nil, []string{"--user", "abc", "--password-file", file}, basic},
			"stdin":             {nil, []string{"--token-file", "-"}, "Bearer abc"},
			"the command line":  {nil, []string{"--token", text}, "Bearer abc"},
			"an expanded value": {nil, []string{"--user", text, "--password-file", file + "\n"}, basic},
		} {
			env := append(c.env, "JETON_URL="+strings.Replace(text, "abc", a.URL, 1))
			o := commandtest.Jeton(t, env, text, append([]string{"node", "list"}, c.flags...)...)
			if got := a.Header.Get("Authorization"); o.Code != exit.OK || got != c.want {
				t.Errorf("%q from %s: %q, %s", text, name, got, o.Stderr)
			}
			a.Header = http.Header{}
		}
	}
}

func TestANewPasswordIsWhatWasMeant(t *testing.T) {
	u := newUserTool(t)
	u.run("useradd", "jane", "-p", "first-password").Expect(t, exit.OK, "", "")
	n := newResetNode(t, accepted)
	for _, text := range testkit.AsWritten(spaced) {
		u.write("secret", text)
		u.run("passwd", "jane", "--password-file", u.path("secret")).Expect(t, exit.OK, "", "with a space")
		u.expectPassword("jane", spaced)
		u.runWith(text, "passwd", "jane").Expect(t, exit.OK, "", "with a space")
		u.expectPassword("jane", spaced)
		u.run("passwd", "jane", "-p", text).Expect(t, exit.OK, "", "with a space")
		u.expectPassword("jane", spaced)
		if n.reset(t, text, "-u", "elastic", "-i", "-s", "-b").Expect(t, exit.OK, "", ""); n.set != spaced {
			t.Errorf("%q sets %q", text, n.set)
		}
	}
	if n.reset(t, "\uFEFFy\r\n"+spaced+"\r\n", "-u", "elastic", "-i"); n.set != spaced {
		t.Errorf("after an answer with a byte order mark: %q", n.set)
	}
}

func TestFilesMayBeginWithAByteOrderMark(t *testing.T) {
	u := newUserTool(t)
	const mark = "\uFEFF"
	hash := token.HashFast(token.SecretFrom("the-password")).Text()
	u.write("jeton.yml", mark+"xpack.security.authc.password_hashing.algorithm: bcrypt4\r\n")
	u.write("users", mark+"jane:"+hash+"\r\njoe:"+hash+"\r\n")
	u.write("users_roles", mark+"watcher:jane\r\n")
	u.write("roles.yml", mark+"watcher: { cluster: [ monitor ] }\r\n")
	u.write("service_tokens", mark+"elastic/kibana/first:"+hash+"\r\n")
	u.run("list").Expect(t, exit.OK, "jane           : watcher\njoe            : -\n", "")
	u.run("passwd", "jane", "-p", "another-password").Expect(t, exit.OK, "", "")
	u.expectPassword("jane", "another-password")
	u.run("userdel", "jane").Expect(t, exit.OK, "", "")
	if users, wrong, err := files.ReadUsers(u.dir); err != nil || wrong != nil || strings.Join(users.Names(), " ") != "joe" {
		t.Errorf("%v %v %v", users.Names(), wrong, err)
	}
	commandtest.Jeton(t, nil, "", "service-tokens", "list", "--config", u.dir).Expect(t, exit.OK, "elastic/kibana/first\n", "")
}

func TestACAMayBeginWithAByteOrderMark(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("{}")) }))
	defer server.Close()
	ca := filepath.Join(t.TempDir(), "ca.crt")
	text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	testkit.WriteFile(t, ca, "\uFEFF"+strings.ReplaceAll(text, "\n", "\r\n"))
	if o := commandtest.Jeton(t, []string{"JETON_TOKEN=abc"}, "", "node", "list", "--url", server.URL, "--cacert", ca); o.Code != exit.OK {
		t.Errorf("%+v", o)
	}
}
