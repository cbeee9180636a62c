package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAWrongConfigurationIsRefusedWithoutShowingSecrets(t *testing.T) {
	const node = "https://node0.example:9200"
	for want, config := range map[string]Config{
		"JETON_URL":             {},
		"must have the form":    {URL: node + ",node1:9200"},
		"contain credentials":   {URL: "https://kim:hunter2@node0.example"},
		"exclude each other":    {URL: node, Token: Static("hunter2"), User: "kim", Password: "hunter2"},
		"a user and a password": {URL: node, Password: "hunter2"},
		"no PEM certificate":    {URL: node, CAFile: os.DevNull},
		"in the transport":      {URL: node, CAFile: "ca.crt", Transport: http.DefaultTransport},
	} {
		if _, err := New(config); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestSecretsDoNotPrint(t *testing.T) {
	c, err := New(Config{URL: "https://node0.example", User: "kim", Password: "hunter2"})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	for _, v := range []any{c, Config{Password: "hunter2"}, IssuedToken{Value: "hunter2"}, &AccessToken{Value: "hunter2"}, Secret("hunter2")} {
		fmt.Fprintf(&out, "%v %+v %#v %s %q", v, v, v, v, v)
		slog.New(slog.NewTextHandler(&out, nil)).Info("", "v", v)
		slog.New(slog.NewJSONHandler(&out, nil)).Info("", "v", v)
	}
	if strings.Contains(out.String(), "hunter2") {
		t.Error(out.String())
	}
}

func TestAFileIsReadAsPeopleSaveIt(t *testing.T) {
	for content, want := range map[string]string{
		"ab":                             "ab",
		"\ufeff ab\r\n\r\n":              "ab",
		"\xff\xfea\x00b\x00\r\x00\n\x00": "ab",
		"\xfe\xff\x00a\x00b":             "ab",
		"\n":                             "the token is empty",
		"ab\ncd":                         "must be one line",
		strings.Repeat("a", maxFile+1):   "is larger than",
	} {
		path := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		token, err := File(path)(t.Context())
		if token.Reveal() != want && (err == nil || want == "ab" || !strings.Contains(err.Error(), want)) {
			t.Errorf("%.20q: %q, %v", content, token.Reveal(), err)
		}
	}
}

func TestOnlyJetonCanSayThatATokenDoesNotExist(t *testing.T) {
	for body, want := range map[string]bool{`{"found":false}`: true, "404 page not found": false, `{"error":"no route"}`: false} {
		err := connect(t, serve(t, respond(404, body)).url).RevokeToken(t.Context(), "apps/ci", "build")
		if err == nil || errors.Is(err, ErrNotFound) != want {
			t.Errorf("%s: %v", body, err)
		}
	}
}

func TestCredentialsStayWithTheConfiguredNodes(t *testing.T) {
	elsewhere := serve(t, respond(200, "{}"))
	c := connect(t, serve(t, http.RedirectHandler(elsewhere.url, http.StatusTemporaryRedirect).ServeHTTP).url)
	var refused *Error
	if _, err := c.Role(t.Context(), "r"); !errors.As(err, &refused) || refused.Status != http.StatusTemporaryRedirect {
		t.Error(err)
	}
	req, err := http.NewRequest(http.MethodGet, elsewhere.url+"/x", nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Do(req); !errors.Is(err, ErrInvalid) || elsewhere.requests.Load() != 0 {
		t.Error(err, elsewhere.requests.Load())
	}
}

func TestAListThatIsCutOffEndsWithAnError(t *testing.T) {
	const whole = `{"count":2,"credentials":[{"name":"a"},{"name":"b"}]}`
	for length := range len(whole) + 1 {
		var last error
		names := ""
		for token, err := range connect(t, serve(t, respond(200, whole[:length])).url).AllTokens(t.Context(), 0) {
			names, last = names+token.Name, err
		}
		if complete := length == len(whole); (last == nil) != complete || complete && names != "ab" {
			t.Errorf("%s: %q, %v", whole[:length], names, last)
		}
	}
}

func TestAListMayBeLongerThanOneValue(t *testing.T) {
	element, _ := json.Marshal(map[string]string{"name": strings.Repeat("n", 1<<20)})
	count := 0
	for _, err := range connect(t, serve(t, respond(200, `{"credentials":[`+strings.Repeat(string(element)+",", 19)+"{}]}")).url).AllTokens(t.Context(), 0) {
		if count++; err != nil {
			t.Fatal(err)
		}
	}
	if count != 20 {
		t.Errorf("%d tokens", count)
	}
}
