package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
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
			writeFile(a.T, filepath.Join(dir, name), text)
		}
	}
	return dir
}

func skippedInputDeletesNothing(a applying) {
	const api, cron = "accounts: {skip/api: {}}", "accounts:\n  skip/cron: {}\n"
	a.has(a.apply(api+"\n---\n"+cron), exitOK)
	prune := func(name, text string, flags ...string) outcome {
		dir := a.directoryWith(map[string]string{"api.yml": api, name: text})
		return a.run("", append([]string{"apply", "-f", dir, "--prune", "--yes"}, flags...)...)
	}
	prune("jobs/cron.JSON", `{"accounts": {"skip\/cron": {}}}`).expect(a.T, exitOK, unchanged, "")
	for _, name := range []string{"cron.yml.txt", "cron", "cron.jsonc", ".cron.yml", ".jobs/cron.yml"} {
		a.has(prune(name, cron), exitFailed, filepath.Base(name), "is not read, but it names skip/cron")
	}
	a.has(prune("cron.json", `{"acounts": {"skip/cron": {}}}`), exitFailed, "is not read, but it names skip/cron")
	a.has(prune("cron.json", `{"accounts": {"skip/cr`), exitFailed, "cron.json:1:")
	a.has(prune("cron.json", ""), exitFailed, "the file is empty")
	a.has(prune("submodule/", ""), exitFailed, "the directory is empty")
	a.has(prune("cron.yml", "roles: {}\naccounts:\n"), exitFailed, "cron.yml:2: accounts has no value")

	for name, text := range map[string]string{
		"package.json": `{"name": "accounts"}`, "body.json": `{"roles": ["a"]}`, "list.json": "[1]", "tsconfig.json": "// notes\n{}",
		"api.yml~": cron, ".api.yml.swp": cron, ".git/ORIG": cron, "README.md": "We had skip/cron.",
	} {
		a.has(prune(name, text, "--dry-run"), exitOK, "- account skip/cron")
	}
}

func aMissingValueDeletesNothing(a applying) {
	a.has(a.apply("accounts:\n  blank/a:\n    trusts:\n"), exitOK, "Applied.")
	a.has(a.apply("accounts: {blank/a: {roles: viewer, trusts: {t: {issuer: github, claims: {repository_id: 1}}}}}"), exitOK)
	for _, value := range []string{"", " ~", " null", "\n      # t: {}"} {
		file := "accounts:\n  blank/a:\n    trusts:" + value
		a.has(a.apply(file), exitFailed, "stdin:2: account blank/a", "write `trusts: {}`")
		a.has(a.apply(file, "--prune", "--yes"), exitFailed, "write `trusts: {}`")
	}
	a.has(a.apply("accounts:\n  blank/a:", "--prune", "--yes"), exitFailed, "write `trusts: {}`")
	a.has(a.apply("accounts:\n  blank/a:\n    roles:", "--dry-run"), exitOK, "warning: stdin:2: account blank/a loses all roles")
	a.has(a.apply("accounts: {blank/a: {trusts: {t: {issuer: github, claims: {repository_id: [1, 2]}}}}}"), exitFailed, "one trust for each value")
	a.has(a.apply("accounts: {blank/a: {trusts: {}}}"), exitOK, "- trust blank/a/t")
}

func anyJSONIsRead(a applying) {
	a.has(a.apply("\t{\"accounts\"\n:{\"json\\/a\":\n{\"description\": \"\\ud83d\\ude80 \u2028 \\\"\"}}}"), exitOK, "Applied.")
	a.has(a.run("", "export", "json"), exitOK, `\U0001F680 \L \""`)
	a.has(a.apply("{\"accounts\": {\n\"json/a\": {\n\"role\": 1}}}"), exitFailed, `stdin:3: account json/a: unknown key "role"`)
}

func numbersKeepTheirDigits(a applying) {
	numbers := []string{"123456789012345678901234567890", "0.12345678901234567890123", "9007199254740993", "1.10", "1e400"}
	role := `{"metadata":{"n":[` + strings.Join(numbers, ",") + `]}}`
	a.has(a.run(role, "role", "create", "numbers", "--file", "-"), exitOK)
	exported := a.run("", "export")
	a.has(exported, exitOK, numbers...)
	a.must("role", "delete", "numbers")
	a.has(a.apply(exported.stdout), exitOK, numbers...)
	a.has(a.run("", "role", "show", "numbers"), exitOK, numbers...)
	a.has(a.apply(strings.Replace(exported.stdout, "1.10,", "11e-1,", 1), "--check"), exitOK)
	a.has(a.apply(strings.Replace(exported.stdout, "567890,", "567891,", 1), "--check"), exitDrift)
	a.has(a.apply("roles: {numbers: {metadata: {n: [+123_456789012345678901234567890, .12345678901234567890123]}}}"), exitOK, numbers[:2]...)
}

func largeRolesDoNotOverload(a applying) {
	file := "x-role: &role {metadata: {notes: [" + strings.Repeat(strings.Repeat("n", 1000)+",", 21) + "]}}\nroles:\n"
	for i := range 150 {
		file += fmt.Sprintf("  large-%d: *role\n", i)
	}
	if o := a.apply(file); o.code != exitOK {
		a.Errorf("%.500s", o.stderr)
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
	a.has(busy.apply("accounts: {busy/a: {}}"), exitOK, "Applied.")
}

func aDryRunCountsItsIssuers(a applying) {
	file := "issuers:\n"
	for i := range 1100 {
		file += fmt.Sprintf("  i%d: {url: \"https://i%[1]d.example\", %s}\n", i, pastedKey())
	}
	a.has(a.apply(file, "--dry-run"), exitFailed, "nothing was changed", "the limit")
}

func aTeamTakesRightsAway(a applying) {
	a.has(a.apply(`
roles: {less-admin: {global: {service_account: {manage: {names: less/*, roles: less-*}}}}}
accounts: {less/a: {roles: [viewer, editor], trusts: {t: {issuer: github, claims: {repository_id: 1}}}}}`), exitOK)
	team := a.as("less/pipeline", "less-admin")
	const narrower = "t: {issuer: github, claims: {repository_id: 1, ref: refs/heads/main}}"
	a.has(team.apply("accounts: {less/a: {roles: viewer, trusts: {"+narrower+", new: {issuer: github, claims: {repository_id: 2}}}}}"),
		exitFailed, "because of 1 error", "trust less/a/new")
	a.has(team.apply("accounts: {less/a: {roles: viewer, trusts: {"+narrower+"}}}"), exitOK, "2 to update", "Applied.")
	a.must("account", "create", "less/b", "--role", "viewer,editor")
	team.run("", "account", "create", "less/b", "--replace", "--role", "viewer").expect(a.T, exitOK, "less/b was replaced\n", "")
	team.must("account", "disable", "less/a")
	a.has(team.run("", "account", "enable", "less/a"), exitFailed, "may not grant the role [viewer]")
	a.has(team.apply("accounts: {less/a: {roles: viewer}}", "--dry-run"), exitFailed, "may not grant the role [viewer]")
}
