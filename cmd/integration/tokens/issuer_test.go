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

// No issuer here is fetched from anywhere but loopback: those with a public URL have pasted keys.
func TestIssuersAndTrustsAreManagedWithCommands(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		run := func(line string) commandtest.Outcome { return admin.Jeton(strings.Fields(line)...) }
		done := func(line, stdout, stderr string) { t.Helper(); run(line).Expect(t, exit.OK, stdout, stderr) }
		fails := func(line, stderr string) { t.Helper(); run(line).Expect(t, exit.Failed, "", stderr) }
		shows := func(line string, parts ...string) {
			t.Helper()
			o := run(line)
			for _, part := range parts {
				if o.Code != exit.OK || !strings.Contains(o.Stdout, part) {
					t.Errorf("%s does not show %q: %+v", line, part, o)
				}
			}
		}
		issuer, dir := testissuer.New(t), t.TempDir()
		keys, ca := filepath.Join(dir, "keys.json"), filepath.Join(dir, "ca.crt")
		for path, text := range map[string]string{keys: string(issuer.JWKS()), ca: issuer.CA()} {
			if err := os.WriteFile(path, []byte("\uFEFF"+strings.ReplaceAll(text+"\n", "\n", "\r\n")), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		const create = "trust create apps/deploy/main --issuer github --claim repository_id=42 --claim ref=refs/heads/main --claim event_name=push"
		done("issuer create github --preset github --jwks-file "+keys, "github was created\n", "")
		fails("issuer create github --preset github --jwks-file "+keys, "issuer github already exists; change it with")
		fails("issuer create other --preset github --jwks-file "+ca, "a key set must be a JSON object")
		fails("issuer refresh github", "are pasted")
		fails(create, "account apps/deploy does not exist; check the name in 'jeton account list', or create it with: jeton account create apps/deploy")
		admin.Must("account", "create", "apps/deploy")
		fails(create, "jeton settings set oauth.issuer=")
		admin.Must("settings", "set", "oauth.issuer=https://jeton.example")
		done(create, "apps/deploy/main was created\n", "")
		fails(create, "already exists; change it with")
		fails("trust create apps/deploy/all --issuer github --claim sub=repo:acme*", "would admit strangers")
		done("trust create apps/deploy/tags --issuer github --claim repository=acme/shop --claim event_name=push --claim ref=refs/tags/*", "apps/deploy/tags was created\n", "match [repository_id] too")
		done("trust update apps/deploy/main --role deploy --single-use", "apps/deploy/main was updated\n", "does not have the role deploy")

		const trusts = "" +
			"TRUST             ISSUER  ROLES        LAST USED  CLAIMS\n" +
			"apps/deploy/main  github  deploy       -          event_name=push ref=refs/heads/main repository_id=42\n" +
			"apps/deploy/tags  github  (inherited)  -          event_name=push ref=refs/tags/* repository=acme/shop\n"
		done("trust list", trusts, "")
		shows("account show apps/deploy", trusts)
		shows("trust list apps/deploy --unused 90d -o json", `"trusts": []`)
		shows("trust show apps/deploy/main", "claim        repository_id=42\n", "single use   yes\n")
		shows("issuer show github", "audience     https://jeton.example\n", issuer.KeyID(), "trusts       2\n")

		done("issuer create own --issuer-url "+issuer.URL+" --allow-private-addresses", "own was created\n", "warning: the leader")
		fails("issuer refresh own", "signed by an unknown authority")
		shows("issuer show own", "keys         missing\n", "--ca-file")
		admin.Exits(exit.Failed, "status", "issuer own has no usable keys")
		admin.Must("issuer", "update", "own", "--ca-file", ca)
		done("issuer refresh own", "own was refreshed\n", "")
		shows("issuer list", "pasted  2", "fresh   0")

		fails("account delete apps/deploy", "has trusts; list the trusts with: jeton trust list apps/deploy")
		fails("issuer delete github", "jeton issuer delete github --force")
		done("trust delete apps/deploy/tags", "apps/deploy/tags was deleted\n", "")
		fails("trust delete apps/deploy/tags", "trust apps/deploy/tags does not exist")
		done("issuer delete github --force", "github was deleted\n", "")
		fails("trust show apps/deploy/main", "does not exist")
		done("account delete apps/deploy", "apps/deploy was deleted\n", "")
	})
}

func TestMistakesWithIssuersAndTrustsAreFoundBeforeAnyRequest(t *testing.T) {
	a := commandtest.NewStub(t, nil)
	for line, want := range map[string]string{
		"issuer create a --preset forgejo":                          "give the issuer's address as --issuer-url",
		"trust create apps/ci/a --issuer b":                         "at least one --claim",
		"trust create apps/ci/a --issuer b --claim sub":             "must have the form NAME=VALUE",
		"trust create apps/ci/a --issuer b --claim a=1 --claim a=2": "create a trust for each alternative",
	} {
		a.Run(t, strings.Fields(line)...).Expect(t, exit.Usage, "", want)
	}
	commandtest.Jeton(t, nil, "", "issuer", "create", "a", "--preset", "github", "--url", a.URL+"/_services/token").Expect(t, exit.Usage, "", "--url is the address of Jeton")
}
