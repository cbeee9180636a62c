package tokens_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// The client asks the runner through http.DefaultTransport, so this test needs the real network.
func TestAJobLogsInWithTheJWTOfItsPlatform(t *testing.T) {
	t.Parallel()
	const service = "https://api.example"
	n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}}).Nodes[0]
	cluster := n.URL()
	address := []string{"JETON_URL=" + cluster, "JETON_CACERT=" + filepath.Join(n.Dir, "data", "ca.crt")}
	admin := commandtest.OperatorAt(t, n)
	issuer := testissuer.Offline("https://token.actions.githubusercontent.com", "ES256")
	for _, put := range [][2]string{
		{"/_cluster/settings", `{"persistent":{"oauth.issuer":"` + cluster + `","oauth.audiences":["` + service + `"]}}`},
		{"/_jeton/issuer/github", `{"preset":"github","jwks":` + string(issuer.JWKS()) + `}`},
	} {
		if a := n.Do(http.MethodPut, put[0], put[1]); a.Status != http.StatusOK {
			t.Fatal(a)
		}
	}
	admin.Must("role", "create", "read")
	admin.Must("role", "create", "write")
	admin.Must("account", "create", "apps/deploy", "--role", "read,write")
	admin.Must("trust", "create", "apps/deploy/main", "--issuer", "github", "--claim", "repository_id=42", "--claim", "event_name=push", "--claim", "ref=refs/heads/main")

	runner := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer job-token" || r.FormValue("api-version") != "2.0" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		_ = json.NewEncoder(w).Encode(map[string]string{"value": issuer.Sign(issuer.GitHub(r.FormValue("audience")))})
	}))
	defer runner.Close()
	actions := []string{"ACTIONS_ID_TOKEN_REQUEST_URL=" + runner.URL + "/token?api-version=2.0", "ACTIONS_ID_TOKEN_REQUEST_TOKEN=job-token"}
	jwt, dir := issuer.Sign(issuer.GitHub(cluster)), t.TempDir()
	jwtFile, tokenFile := filepath.Join(dir, "jwt"), filepath.Join(dir, "token")
	testkit.WriteFile(t, jwtFile, "\ufeff"+jwt+"\r\n")
	testkit.WriteFile(t, tokenFile, admin.Must("token", "create", "apps/deploy"))
	login := func(env []string, args ...string) commandtest.Outcome {
		return commandtest.Jeton(t, slices.Concat(address, env), jwt, append([]string{"login", "apps/deploy"}, args...)...)
	}
	passes := func(o commandtest.Outcome, requirement string) bool {
		t.Helper()
		if o.Code != exit.OK || o.Stderr != "" || strings.Count(o.Stdout, "\n") != 1 {
			t.Fatalf("%+v", o)
		}
		return n.Do(http.MethodGet, "/_jeton/auth?"+requirement, "", nodetest.Bearer(strings.TrimSpace(o.Stdout))).Status == http.StatusOK
	}

	for name, o := range map[string]commandtest.Outcome{
		"GitHub and Forgejo":         login(actions),
		"GitLab":                     login([]string{"JETON_JWT=" + jwt}),
		"a pod":                      login([]string{"JETON_JWT_FILE=" + jwtFile}),
		"stdin, before all the rest": login([]string{"JETON_JWT=x", "JETON_JWT_FILE=x"}, "--jwt-file", "-"),
		"beside other credentials":   login(append([]string{"JETON_TOKEN=x", "JETON_USER=x"}, actions...)),
		"a service token":            login(nil, "--token-file", tokenFile),
	} {
		if !passes(o, "role=write") {
			t.Errorf("%s: the access token is refused", name)
		}
	}
	for _, flag := range []string{"--role", "--scope"} {
		if narrow := login(actions, flag, "read"); !passes(narrow, "role=read") || passes(narrow, "role=write") {
			t.Errorf("%s does not narrow the access token", flag)
		}
		login(actions, flag, "").Expect(t, exit.Usage, "", flag+" is empty")
	}
	if bound := login(actions, "--audience", service); !passes(bound, "role=read&audience="+service) || passes(bound, "role=read") {
		t.Error("--audience does not bind the access token")
	}
	if o := login(actions, "--role", "read", "-o", "json"); !strings.Contains(strings.Join(strings.Fields(o.Stdout), ""), `"roles":["read"],"expiration":`) {
		t.Errorf("%+v", o)
	}

	otherBranch := issuer.Sign(issuer.GitHub(cluster).With("ref", "refs/heads/x"))
	refused := login([]string{"JETON_JWT=" + otherBranch})
	refused.Expect(t, exit.Failed, "", "jeton trust explain")
	if !strings.Contains(refused.Stderr, "[ref]") || strings.Contains(refused.Stderr, "refs/heads/main") || strings.Contains(refused.Stderr, otherBranch) {
		t.Error(refused.Stderr)
	}
	login(actions, "--jwt-audience", "https://other.example").Expect(t, exit.Failed, "", cluster)
	login(actions, "--audience", "https://other.example").Expect(t, exit.Failed, "", "oauth.audiences")
	login(append(slices.Clone(actions), "ACTIONS_ID_TOKEN_REQUEST_TOKEN=x")).Expect(t, exit.Failed, "", "did not give the job a JWT (HTTP 403)")

	login(actions, "--audience", cluster).Expect(t, exit.Failed, "", "did not restrict the access token")
	admin.Must("settings", "set", "oauth.audiences=")
	login(actions, "--audience", service).Expect(t, exit.Failed, "", "oauth.audiences")

	last := login(actions)
	admin.Must("trust", "delete", "apps/deploy/main")
	if passes(last, "role=read") {
		t.Error("the access token outlives the trust")
	}
}

func TestAJobLearnsThatTheTokenServiceIsOff(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		url := "JETON_URL=" + nodetest.Start(t, 1).Nodes[0].URL()
		for _, source := range []string{"JETON_JWT=a.b.c", "ACTIONS_ID_TOKEN_REQUEST_URL=http://127.0.0.1:1"} {
			commandtest.Jeton(t, []string{url, source}, "", "login", "apps/deploy").Expect(t, exit.Failed, "", "set xpack.security.authc.token.enabled")
		}
	})
}

func TestAJobWithoutAJWTLearnsHowToGetOne(t *testing.T) {
	for env, advice := range map[string]string{
		"GITHUB_ACTIONS=true":                      "id-token: write",
		"GITHUB_ACTIONS=true FORGEJO_ACTIONS=true": "enable-openid-connect: true",
		"GITLAB_CI=true":                           "id_tokens: {JETON_JWT:",
		"KUBERNETES_SERVICE_HOST=kubernetes":       "projected service account token",
		"":                                         "--jwt-file",
	} {
		commandtest.Jeton(t, strings.Fields(env), "", "login", "apps/deploy").Expect(t, exit.Failed, "", advice)
	}
}
