package tokens_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
)

func TestAnAdministratorFindsOutWhyAJobCannotLogIn(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin, issuer, dir := commandtest.NewOperator(t), testissuer.Offline("https://ci.example", "ES256"), t.TempDir()
		file := func(name, text string) string {
			path := filepath.Join(dir, name)
			if err := os.WriteFile(path, []byte("\uFEFF"+text+"\r\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			return path
		}
		for _, line := range []string{
			"settings set oauth.issuer=https://jeton.example",
			"account create apps/deploy",
			"issuer create ci --issuer-url https://ci.example --jwks-file " + file("keys.json", string(issuer.JWKS())),
			"trust create apps/deploy/main --issuer ci --claim repository_id=42 --claim ref=refs/heads/main",
		} {
			admin.Must(strings.Fields(line)...)
		}
		explains := func(claims testissuer.Claims, code int, parts ...string) {
			t.Helper()
			jwt := issuer.Sign(claims)
			o := admin.Jeton("trust", "explain", "apps/deploy", "--jwt-file", file("job.jwt", jwt))
			for _, part := range parts {
				if o.Code != code || !strings.Contains(o.Stdout, part) || strings.Contains(o.Stdout, jwt) || strings.Contains(o.Stdout, "\x1b") {
					t.Errorf("want exit code %d and %q: %+v", code, part, o)
				}
			}
		}
		job := issuer.GitHub("https://jeton.example")
		explains(job, exit.OK, "Trust apps/deploy/main (issuer ci): matches\n", "As a bearer token: accepted as apps/deploy, by the trust main\n",
			// Without TLS, the token service is off.
			"In an exchange: refused: this node creates no access tokens: set xpack.security.authc.token.enabled")
		explains(job.With("ref", "refs/heads/dev").With("workflow", "\x1b[2J"), exit.Failed,
			`  FAILED  ref: expected "refs/heads/main", but the JWT has "refs/heads/dev"`, "  ok      repository_id = 42\n")
		explains(job.With("aud", "https://github.com/acme"), exit.Failed, "Issuer ci: the JWT's claim [aud] is [https://github.com/acme]")
		issuer = testissuer.Offline("https://ci.example", "ES384") // the platform has a new key
		explains(job, exit.Failed, "jeton issuer update ci --jwks-file")
		admin.Jeton("trust", "explain", issuer.Sign(job)).Expect(t, exit.Usage, "", "give the JWT in --jwt-file")
	})
}
