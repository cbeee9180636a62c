package workloads

import (
	"encoding/json"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
	"golang.org/x/oauth2/google/externalaccount"

	"jeton/internal/testing/testissuer"
	"jeton/model/trust"
)

// Each client asks for the scope read, in every form that it can send.
func TestUnchangedClientsGetNarrowTokens(t *testing.T) {
	t.Parallel()
	s, github, dir := newSite(t), testissuer.New(t), t.TempDir()
	s.admit(t, account, discovered(trust.GitHub, github), `{"repository_id":"42","event_name":"push","ref":"refs/heads/main"}`)
	jwt, scope := github.Sign(github.GitHub(audience)), []string{"read"}
	onlyReads := func(t *testing.T, token string) {
		t.Helper()
		s.expect(t, token, "account="+account+"&role=read", 200)
		s.expect(t, token, "role=write", 403)
	}
	fetch := func(t *testing.T, source oauth2.TokenSource) string {
		t.Helper()
		token, err := source.Token()
		if err != nil {
			t.Fatal(err)
		}
		return token.AccessToken
	}

	for name, style := range map[string]oauth2.AuthStyle{
		"by default": oauth2.AuthStyleAutoDetect, "in the header": oauth2.AuthStyleInHeader, "in the body": oauth2.AuthStyleInParams,
	} {
		t.Run("clientcredentials "+name, func(t *testing.T) {
			for _, config := range []*clientcredentials.Config{
				s.assertion(account, jwt),
				{ClientID: account, ClientSecret: jwt, TokenURL: s.tokenURL()},
				{ClientID: account, TokenURL: s.tokenURL(), EndpointParams: map[string][]string{
					"grant_type": {"urn:ietf:params:oauth:grant-type:jwt-bearer"}, "assertion": {jwt},
				}},
			} {
				config.AuthStyle, config.Scopes = style, scope
				onlyReads(t, fetch(t, config.TokenSource(s.context(t))))
			}
		})
	}

	t.Run("externalaccount", func(t *testing.T) {
		exchange := func(scopes []string) string {
			source, err := externalaccount.NewTokenSource(s.context(t), externalaccount.Config{
				TokenURL: s.tokenURL(), Audience: audience, Scopes: scopes, SubjectTokenType: "urn:ietf:params:oauth:token-type:jwt",
				CredentialSource: &externalaccount.CredentialSource{File: write(t, dir, "jwt", jwt+"\n")},
			})
			if err != nil {
				t.Fatal(err)
			}
			return fetch(t, source)
		}
		onlyReads(t, exchange(scope))
		s.expect(t, exchange(nil), "role=write", 200) // it sends an empty scope
	})

	secret := s.must(t, "POST", accounts+account+"/credential/token/build", "").JSON(t)["token"].(map[string]any)["value"].(string)
	for _, module := range []string{"authlib", "requests_oauthlib"} {
		t.Run(module, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), python(t, module), "-B", "testdata/with_"+module+".py")
			cmd.Env = []string{
				"REQUESTS_CA_BUNDLE=" + write(t, dir, "ca.crt", string(s.CACert())), "TOKEN_URL=" + s.tokenURL(),
				"SERVICE_URL=" + s.Nodes[2].URL() + "/_jeton/auth?role=read", "ACCOUNT=" + account, "JWT=" + jwt, "SERVICE_TOKEN=" + secret,
			}
			var stderr strings.Builder
			cmd.Stderr = &stderr
			out, err := cmd.Output()
			var tokens map[string]string
			if err != nil || json.Unmarshal(out, &tokens) != nil || len(tokens) == 0 {
				t.Fatalf("%v: %s%s", err, out, &stderr)
			}
			for form, token := range tokens {
				t.Run(form, func(t *testing.T) { onlyReads(t, token) })
			}
		})
	}
}

// python returns an interpreter that has the module, or skips the test.
func python(t *testing.T, module string) string {
	t.Helper()
	for _, program := range []string{"/usr/bin/python3", "python3"} {
		cmd := exec.CommandContext(t.Context(), program, "-c", "import requests, "+module)
		cmd.Env = []string{}
		if cmd.Run() == nil {
			return program
		}
	}
	t.Skipf("Python lacks %s; on Debian, install python3-requests and python3-%s", module, strings.ReplaceAll(module, "_", "-"))
	return ""
}
