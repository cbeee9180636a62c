package httpapi_test

import (
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"jeton/httpapi"
	"jeton/internal/testing/testkit"
	"jeton/internal/text/safetext"
	"jeton/node"
	"jeton/node/nodetest"
)

// misplacement is a request with a secret in the wrong place.
type misplacement struct {
	uri, body string
	option    nodetest.Option
}

// misplacements puts the secret into every part of a request. None of the requests is valid, so
// that the node stays as it is.
func misplacements(e httpapi.Endpoint, secret string) (all []misplacement) {
	const broken = "{"
	parameter := regexp.MustCompile(`:\w+`)
	path := parameter.ReplaceAllString(e.Path, "x")
	add := func(uri, body string, option nodetest.Option) { all = append(all, misplacement{uri, body, option}) }
	plain := func(*http.Request) {}

	inURL := strings.ReplaceAll(secret, " ", "%20")
	for _, at := range parameter.FindAllStringIndex(e.Path, -1) {
		for _, segment := range []string{inURL, url.PathEscape(secret)} {
			uri := parameter.ReplaceAllString(e.Path[:at[0]], "x") + segment + parameter.ReplaceAllString(e.Path[at[1]:], "x")
			add(uri, "", plain)
			add(uri, "", nodetest.Header("Authorization", ""))
		}
	}
	add(path+"?"+inURL, broken, plain)
	add(path+"?client_secret="+url.QueryEscape(secret), "", nodetest.Header("Authorization", ""))
	for _, name := range e.Params {
		add(path+"?"+name+"="+inURL, broken, plain)
	}
	for _, name := range strings.Fields("Authorization Accept Content-Type Content-Encoding X-Opaque-Id X-Request-Id X-Jeton-Require Es-Security-Runas-User") {
		add(path, broken, nodetest.Header(name, secret))
	}
	add(path, broken, nodetest.Header("Accept", "application/vnd.elasticsearch+json;compatible-with="+secret))
	add(path, broken, func(r *http.Request) { r.SetBasicAuth(secret, "") })
	for _, body := range []string{`{"%s":1}`, `"%s"`, `{"enabled":"%s"}`, `{"cluster":["%s"]}`, `{"expiration":"%s"}`, `{"grant_type":"%s"}`, `{"query":{"%s":{}}}`, `{"persistent":{"%s":1}}`} {
		add(path, fmt.Sprintf(body, secret), plain)
	}
	if strings.HasPrefix(path, "/oauth2/") {
		for _, form := range []string{"%s", "grant_type=%s", "grant_type=client_credentials&scope=%s", "client_id=%s&client_secret=x"} {
			add(path, fmt.Sprintf(form, inURL), nodetest.Header("Content-Type", "application/x-www-form-urlencoded"))
		}
	}
	return all
}

func TestNothingRepeatsAMisplacedSecret(t *testing.T) {
	var log testkit.Log
	logs := t.TempDir()
	c := nodetest.StartWith(t, 1, nodetest.Options{
		Settings: []string{
			"xpack.security.authc.token.enabled=true", "path.logs=" + logs,
			"xpack.security.audit.enabled=true", "xpack.security.audit.logfile.events.include=_all",
		},
		Tune: func(_ string, o *node.Options) {
			o.Logger = slog.New(slog.NewJSONHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		},
	})
	n := c.Nodes[0]
	service := n.Do("POST", "/_security/service/elastic/kibana/credential/token/t", "").JSON(t)["token"].(map[string]any)["value"].(string)
	// Plus signs and slashes change a token in a URL, so this one has both.
	var access string
	for !strings.Contains(access, "+") || !strings.Contains(access, "/") {
		access = n.Do("POST", "/_security/oauth2/token", `{"grant_type":"client_credentials"}`).JSON(t)["access_token"].(string)
	}
	secrets := []string{service, access, c.JoinToken(), "Basic " + base64.StdEncoding.EncodeToString([]byte("kim:a-long-s3krit-password"))}

	var parts []string
	for _, secret := range secrets {
		parts = append(parts, regexp.MustCompile(`[a-z0-9]{14}`).FindAllString(strings.ToLower(secret[len(secret)-32:]), -1)...)
	}
	check := func(what, text string) {
		t.Helper()
		for line := range strings.Lines(strings.ToLower(text)) {
			for _, part := range parts {
				if strings.Contains(line, part) {
					t.Errorf("%s repeats a secret: %s", what, line)
					return
				}
			}
		}
	}
	for i, e := range httpapi.Endpoints() {
		// The kinds of secrets take turns, because all kinds in all places would take too long.
		var kinds [][]misplacement
		for _, secret := range secrets {
			kinds = append(kinds, misplacements(e, secret))
		}
		for j := range kinds[0] {
			m := kinds[(i+j)%len(kinds)][j]
			if a := n.Do(e.Method, m.uri, m.body, m.option); a.Status >= http.StatusBadRequest {
				check(fmt.Sprintf("the response to %s %s %s", e.Method, m.uri, m.body), fmt.Sprint(a.Header, a.Body))
			}
		}
	}
	check("/metrics", n.Do("GET", "/metrics", "").Body)
	n.Stop()
	check("the log", log.String())
	files, err := filepath.Glob(filepath.Join(logs, "*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("there is no audit log: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		check("the audit log", string(text))
	}
}

func TestNoResponseHasAHiddenCharacter(t *testing.T) {
	n := nodetest.Start(t, 1).Nodes[0]
	const hidden, escaped = "\u009b\u202e\u007f", `\u009b\u202e\u007f`
	metadata := `"metadata":{"` + hidden + `":"` + hidden + `"}`
	n.Do("PUT", "/_security/user/kim", `{"password":"s3krit-password","roles":[],"full_name":"`+hidden+`",`+metadata+`}`)
	n.Do("PUT", "/_security/role/r", `{"description":"`+hidden+`",`+metadata+`}`)
	n.Do("PUT", "/_security/service/apps/ci", `{"roles":[],"description":"`+hidden+`"}`)
	n.Do("POST", "/_security/service/apps/ci/credential/token/t", `{`+metadata+`}`)
	for _, uri := range []string{
		"/_security/user?", "/_security/role?", "/_security/_query/user?", "/_security/service/apps?", "/_security/service/_credentials?",
		"/_security/service/apps/ci/credential?detail&", "/?" + url.QueryEscape(hidden) + "&",
	} {
		for _, layout := range []string{"", "pretty", "filter_path=-nothing"} {
			if a := n.Do("GET", uri+layout, ""); !strings.Contains(a.Body, escaped) || a.Body != safetext.Lines(a.Body) {
				t.Errorf("%s: %+q", uri+layout, a.Body)
			}
		}
	}
}
