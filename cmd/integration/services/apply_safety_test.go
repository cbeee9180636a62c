package services_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

// directoryWith creates the files, and an empty directory for a name that ends in a slash.
func (a applying) directoryWith(files map[string]string) string {
	dir := a.TempDir()
	for name, text := range files {
		parent, base := filepath.Split(name)
		if err := os.MkdirAll(filepath.Join(dir, parent), 0o700); err != nil {
			a.Fatal(err)
		}
		if base != "" {
			testkit.WriteFile(a.T, filepath.Join(dir, name), text)
		}
	}
	return dir
}

func skippedInputDeletesNothing(a applying) {
	const api, cron = "accounts: {skip/api: {}}", "accounts:\n  skip/cron: {}\n"
	a.Has(a.Apply(api+"\n---\n"+cron), exit.OK)
	prune := func(name, text string, flags ...string) commandtest.Outcome {
		dir := a.directoryWith(map[string]string{"api.yml": api, name: text})
		return a.Jeton(append([]string{"apply", "-f", dir, "--prune", "--yes"}, flags...)...)
	}
	prune("jobs/cron.JSON", `{"accounts": {"skip\/cron": {}}}`).Expect(a.T, exit.OK, unchanged, "")
	for _, name := range []string{"cron.yml.txt", "cron", "cron.jsonc", ".cron.yml", ".jobs/cron.yml"} {
		a.Has(prune(name, cron), exit.Failed, filepath.Base(name), "is not read, but it names skip/cron")
	}
	a.Has(prune("cron.json", `{"acounts": {"skip/cron": {}}}`), exit.Failed, "is not read, but it names skip/cron")
	a.Has(prune("cron.json", `{"accounts": {"skip/cr`), exit.Failed, "cron.json:1:")
	a.Has(prune("cron.json", ""), exit.Failed, "the file is empty")
	a.Has(prune("submodule/", ""), exit.Failed, "the directory is empty")
	a.Has(prune("cron.yml", "roles: {}\naccounts:\n"), exit.Failed, "cron.yml:2: accounts has no value")

	for name, text := range map[string]string{
		"package.json": `{"name": "accounts"}`, "body.json": `{"roles": ["a"]}`, "list.json": "[1]", "tsconfig.json": "// notes\n{}",
		"api.yml~": cron, ".api.yml.swp": cron, ".git/ORIG": cron, "README.md": "We had skip/cron.",
	} {
		a.Has(prune(name, text, "--dry-run"), exit.OK, "- account skip/cron")
	}
}

func aMissingValueDeletesNothing(a applying) {
	a.Has(a.Apply("accounts:\n  blank/a:\n    trusts:\n"), exit.OK, "Applied.")
	a.Has(a.Apply("accounts: {blank/a: {roles: viewer, trusts: {t: {issuer: github, claims: {repository_id: 1, event_name: push}}}}}"), exit.OK)
	for _, value := range []string{"", " ~", " null", "\n      # t: {}"} {
		file := "accounts:\n  blank/a:\n    trusts:" + value
		a.Has(a.Apply(file), exit.Failed, "stdin:2: account blank/a", "write `trusts: {}`")
		a.Has(a.Apply(file, "--prune", "--yes"), exit.Failed, "write `trusts: {}`")
	}
	a.Has(a.Apply("accounts:\n  blank/a:", "--prune", "--yes"), exit.Failed, "write `trusts: {}`")
	a.Has(a.Apply("accounts:\n  blank/a:\n    roles:", "--dry-run"), exit.OK, "warning: stdin:2: account blank/a loses all roles")
	a.Has(a.Apply("accounts: {blank/a: {trusts: {t: {issuer: github, claims: {repository_id: [1, 2]}}}}}"), exit.Failed, "one trust for each value")
	a.Has(a.Apply("accounts: {blank/a: {trusts: {}}}"), exit.OK, "- trust blank/a/t")
}

func anyJSONIsRead(a applying) {
	a.Has(a.Apply("\t{\"accounts\"\n:{\"json\\/a\":\n{\"description\": \"\\ud83d\\ude80 \u2028 \\\"\"}}}"), exit.OK, "Applied.")
	a.Has(a.Jeton("export", "json"), exit.OK, `\U0001F680 \L \""`)
	a.Has(a.Apply("{\"accounts\": {\n\"json/a\": {\n\"role\": 1}}}"), exit.Failed, `stdin:3: account json/a: unknown key "role"`)
}

func numbersKeepTheirDigits(a applying) {
	numbers := []string{"123456789012345678901234567890", "0.12345678901234567890123", "9007199254740993", "1.10", "1e400"}
	role := `{"metadata":{"n":[` + strings.Join(numbers, ",") + `]}}`
	a.Has(a.Input(role).Jeton("role", "create", "numbers", "--file", "-"), exit.OK)
	exported := a.Jeton("export")
	a.Has(exported, exit.OK, numbers...)
	a.Must("role", "delete", "numbers")
	a.Has(a.Apply(exported.Stdout), exit.OK, numbers...)
	a.Has(a.Jeton("role", "show", "numbers"), exit.OK, numbers...)
	a.Has(a.Apply(strings.Replace(exported.Stdout, "1.10,", "11e-1,", 1), "--check"), exit.OK)
	a.Has(a.Apply(strings.Replace(exported.Stdout, "567890,", "567891,", 1), "--check"), exit.Drift)
	a.Has(a.Apply("roles: {numbers: {metadata: {n: [+123_456789012345678901234567890, .12345678901234567890123]}}}"), exit.OK, numbers[:2]...)
}

func largeRolesDoNotOverload(a applying) {
	file := "x-role: &role {metadata: {notes: [" + strings.Repeat(strings.Repeat("n", 1000)+",", 21) + "]}}\nroles:\n"
	for i := range 150 {
		file += fmt.Sprintf("  large-%d: *role\n", i)
	}
	if o := a.Apply(file); o.Code != exit.OK {
		a.Errorf("%.500s", o.Stderr)
	}
}

func aBusyNodeIsAskedAgain(a applying) {
	var requests atomic.Int32
	busy := a.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if requests.Add(1) > 3 {
			node.ServeHTTP(w, r)
			return
		}
		w.Header().Set("X-Elastic-Product", "Elasticsearch")
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	a.Has(busy.Apply("accounts: {busy/a: {}}"), exit.OK, "Applied.")
}

func aDryRunCountsItsIssuers(a applying) {
	file := "issuers:\n"
	for i := range 1100 {
		file += fmt.Sprintf("  i%d: {url: \"https://i%[1]d.example\", %s}\n", i, pastedKey())
	}
	a.Has(a.Apply(file, "--dry-run"), exit.Failed, "nothing was changed", "the limit")
}

func aTeamTakesRightsAway(a applying) {
	a.Has(a.Apply(`
roles: {less-admin: {global: {service_account: {manage: {names: less/*, roles: less-*}}}}}
accounts: {less/a: {roles: [viewer, editor], trusts: {t: {issuer: github, claims: {repository_id: 1, event_name: push}}}}}`), exit.OK)
	team := a.as("less/pipeline", "less-admin")
	const narrower = "t: {issuer: github, claims: {repository_id: 1, event_name: push, ref: refs/heads/main}}"
	a.Has(team.Apply("accounts: {less/a: {roles: viewer, trusts: {"+narrower+", new: {issuer: github, claims: {repository_id: 2, event_name: push}}}}}"),
		exit.Failed, "because of 1 error", "trust less/a/new")
	a.Has(team.Apply("accounts: {less/a: {roles: viewer, trusts: {"+narrower+"}}}"), exit.OK, "2 to update", "Applied.")
	a.Must("account", "create", "less/b", "--role", "viewer,editor")
	team.Jeton("account", "update", "less/b", "--role", "viewer").Expect(a.T, exit.OK, "less/b was updated\n", "drops editor")
	team.Must("account", "disable", "less/a")
	a.Has(team.Jeton("account", "enable", "less/a"), exit.Failed, "may not grant the role [viewer]")
	a.Has(team.Apply("accounts: {less/a: {enabled: true, roles: viewer}}", "--dry-run"), exit.Failed, "may not grant the role [viewer]")
}
