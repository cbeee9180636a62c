package services_test

import (
	"net/http"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
)

func TestOnlyAFileThatSaysSoEnablesWhatWasDisabled(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		const pipeline = `
accounts: {shop/web: {description: web}}
role_mappings: {staff: {roles: [viewer], rules: {field: {groups: a}}}}
services: {shop/orders: {allow: {web: {accounts: [shop/web]}}}}`
		w.Has(w.Apply(pipeline), exit.OK)
		w.Calls("shop/web", "GET /", http.StatusOK)
		exported, backup := w.Must("export"), testkit.TempFile(t, w.Must("backup", "save", "-"))

		w.Succeeds("account disable shop/web")
		w.Succeeds("role-mapping update staff --enabled=false")
		for _, text := range []string{pipeline, exported, w.Must("export", "--from-backup", backup)} {
			for _, flag := range []string{"--check", "--dry-run", "--yes"} {
				w.Has(w.Apply(text, flag), exit.OK, "No changes", "account shop/web stays disabled", "role mapping staff stays disabled")
			}
		}
		changed := strings.NewReplacer("description: web", "description: leaked", "groups: a", "groups: b").Replace(pipeline)
		w.Has(w.Apply(changed), exit.OK, "2 to update")
		w.Calls("shop/web", "GET /", http.StatusUnauthorized)
		w.Succeeds("role-mapping show staff -o json", `"enabled": false`, `"b"`)

		enabling := strings.NewReplacer("description: web", "enabled: true", "roles:", "enabled: true, roles:").Replace(pipeline)
		w.Has(w.Apply(enabling), exit.OK, "account shop/web (ENABLES it", "role mapping staff (ENABLES it")
		w.Calls("shop/web", "GET /", http.StatusOK)
	})
}

// withConditions returns an operator whose cluster has the issuer ci and the account shop/web.
func withConditions(t *testing.T) commandtest.Operator {
	w := commandtest.NewOperator(t).WithAccounts("shop/web")
	keys := testkit.TempFile(t, string(testissuer.Offline("https://ci.example", "ES256").JWKS()))
	w.Succeeds("settings set oauth.issuer=https://jeton.example")
	w.Succeeds("issuer create ci --issuer-url https://ci.example --audience jeton --jwks-file " + keys)
	return w
}

// shellWords lets sh split a command line.
func shellWords(t *testing.T, line string) []string {
	t.Helper()
	words, err := exec.Command("sh", "-c", `printf '%s\0' `+line).Output()
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return strings.Split(strings.TrimSuffix(string(words), "\x00"), "\x00")
}

var keepingCommand = regexp.MustCompile(`(?m)to keep .*?, run: (?:printf %s (.*) \| )?jeton (.*)$`)

func TestAnUpdateThatDropsAConditionPrintsTheCommandThatKeepsIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := withConditions(t)
		run := func(line string) commandtest.Outcome { return w.Jeton(shellWords(t, line)...) }
		rules := func(text string) string { return " --rules-file " + testkit.TempFile(t, text) }
		const guests = `{"except":{"field":{"groups":"it's\\"}}}`
		for _, c := range []struct{ kind, name, created, updated, dropped, complete string }{
			{"role-mapping", "mfa", "--role superuser --group a --claim amr=mfa", "--group b", "amr", "--group b --claim amr=mfa"},
			{"role-mapping", "-team", `--role a --group "Ann's team" --username 'x$' --claim .a.b=1`, "--claim .a.b=2 --role b --role c", "Ann's team",
				`--group "Ann's team" --username 'x$' --claim .a.b=2 --role b,c`},
			{"role-mapping", "except", "--role a" + rules(`{"all":[{"field":{"groups":"a"}},`+guests+`]}`), "--group b", "except",
				rules(`{"all":[` + guests + `,{"field":{"groups":["b"]}}]}`)},
			{"role-mapping", "off", "--role a --enabled=false --group a --claim amr=mfa", "--group b --enabled", "amr", "--group b --claim amr=mfa --enabled"},
			{"role-mapping", "paused", "--role a --group a --claim amr=mfa", "--group b --enabled=false", "amr", "--group b --claim amr=mfa --enabled=false"},
			{"trust", "shop/web/main", "--issuer ci --claim sub=1 --claim 'ref=a b*'", "--claim sub=2 --single-use --description ''", "claims.ref",
				"--claim sub=2 --claim 'ref=a b*' --single-use"},
			{"service", "shop/a", "--rule 'web: accounts=shop/web roles=a methods=GET,PUT paths=/a/*' --rule 'old: roles=a' --rule 'same: roles=a'",
				"--rule 'web: accounts=shop/* expires=2100-01-01T00:00:00Z' --rule 'new: roles=b' --remove-rule old --node-url " + w.Node.URL(), "allow.web.methods",
				"--rule 'web: accounts=shop/* roles=a methods=GET,PUT paths=/a/* expires=2100-01-01T00:00:00Z' --rule 'new: roles=b'"},
		} {
			command := func(verb, flags string) string { return c.kind + " " + verb + " " + flags + " -- " + c.name }
			w.Has(run(command("create", c.created)), exit.OK)
			before := w.Must("export")
			refused := run(command("update", c.updated+" --detailed-exit-codes"))
			w.Has(refused, exit.Conflict, "nothing was changed", "drops the condition", c.dropped, "--yes")
			printed := keepingCommand.FindStringSubmatch(refused.Stderr)
			if printed == nil || w.Must("export") != before {
				t.Errorf("%s has changed the record, or printed no command: %+v", c.updated, refused)
				continue
			}
			w.Has(w.Input(shellWords(t, printed[1])[0]).Jeton(shellWords(t, printed[2])...), exit.OK)
			kept := w.Must("export")
			if w.Has(run(command("update", c.complete)), exit.OK); kept == before || w.Must("export") != kept {
				t.Errorf("%s differs from %s:\n%s", printed[0], c.complete, kept)
			}
			confirmed, _, _ := strings.Cut(c.updated, " --remove-rule")
			if w.Has(run(command("update", confirmed+" --yes")), exit.OK, c.dropped); w.Must("export") == kept {
				t.Errorf("%s --yes has kept the condition", c.updated)
			}
		}

		// The flag --rule would split this role in two.
		w.Has(w.Apply(`services: {shop/b: {allow: {web: {accounts: [shop/web], roles: ["a,b"]}}}}`), exit.OK)
		if o := w.Prints(run("service update shop/b --rule 'web: accounts=shop/*'"), exit.Failed, "jeton apply"); keepingCommand.MatchString(o.Stderr) {
			t.Errorf("the command would change the roles: %s", o.Stderr)
		}
	})
}

func TestNarrowingAndRevokingNeedNoConfirmation(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := withConditions(t)
		for _, line := range []string{
			"role-mapping create staff --role a --username '*'",
			"role-mapping update staff --claim amr=mfa --claim amr=otp",
			"role-mapping update staff --claim amr=mfa --group a --username ann",
			"role-mapping update staff --claim amr=mfa --username ann",
			"role-mapping update staff --enabled=false",
			"trust create shop/web/main --issuer ci --claim 'sub=job:a*'",
			"trust update shop/web/main --claim /sub=job:ab --claim ref=main --role ''",
			"service create shop/a --rule 'web: accounts=*/* paths=/'",
			"service update shop/a --rule 'web: roles=a,b methods=GET,PUT'",
			"service update shop/a --rule 'web: roles=a methods=GET'",
			"service update shop/a --rule 'web: people=a methods=GET'",
			"service update shop/a --remove-rule web",
		} {
			w.Must(shellWords(t, line)...)
		}
	})
}

func TestApplyDropsAConditionOnlyWithYes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := withConditions(t)
		const file = `
accounts: {shop/web: {trusts: {main: {issuer: ci, claims: {sub: 1, ref: main}, roles: [viewer]}}}}
role_mappings: {staff: {roles: viewer, rules: {all: [{field: {groups: a}}, {field: {metadata.oidc(amr): mfa}}]}}}
services: {shop/orders: {allow: {web: {accounts: [shop/web], methods: [GET]}}}}`
		w.Has(w.Apply(file), exit.OK)
		for line, dropped := range map[string]string{
			", ref: main": "claims.ref", ", roles: [viewer]": "roles", ", methods: [GET]": "allow.web.methods",
			", {field: {metadata.oidc(amr): mfa}}": `{"field":{"metadata.oidc(amr)":"mfa"}}`,
		} {
			without := strings.Replace(file, line, "", 1)
			w.Has(w.Apply(without, "--dry-run"), exit.OK, "DROPS the condition "+dropped)
			w.Has(w.Apply(without, "--check", "-o", "json"), exit.Drift, `"dropped_conditions"`)
			w.Has(w.Apply(without), exit.Failed, "nothing was changed", "--yes")
			w.Has(w.Apply(file, "--check"), exit.OK)
			w.Has(w.Apply(without, "--yes"), exit.OK, "Applied.")
			w.Has(w.Apply(file), exit.OK, "Applied.") // adding the condition narrows access
		}
	})
}

func TestCreateNeverMergesIntoARecord(t *testing.T) {
	t.Parallel()
	for kind, name := range map[string]string{"account": "a/b", "trust": "a/b/c", "issuer": "a", "service": "a/b", "role-mapping": "a"} {
		commandtest.NewTerminal(t).Exits(exit.Usage, kind+" create "+name+" --replace", "'jeton "+kind+" update'", "'jeton apply'")
	}
	if o := commandtest.NewTerminal(t).Exits(exit.Usage, "token create a/b --replace"); strings.Contains(o.Stderr, "update") {
		t.Errorf("tokens have no such command: %s", o.Stderr)
	}
}
