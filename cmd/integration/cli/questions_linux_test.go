package cli_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/program"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
)

// replies runs a command line on a terminal, and checks its exit code.
func replies(w commandtest.Operator, typed string, code int, line string, more ...string) {
	w.Helper()
	terminal := commandtest.PTYWithInput(w.T, typed+"\n")
	if got := commandtest.Run(w.T, append(strings.Fields("jeton "+line), more...), terminal, io.Discard, terminal, w.Env); got != code {
		w.Errorf("jeton %s, with the answer %s: exit code %d, want %d", line, typed, got, code)
	}
}

func TestAnUpdateAsksATerminalAndWarnsAScriptBeforeItDropsAValue(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		for _, line := range []string{
			"service create shop/orders", "user create ann", "role create team --manage a/*",
			"settings set oauth.issuer=https://jeton.example",
			"role-mapping create staff --group a --role a",
			"issuer create ci --issuer-url https://ci.example --audience jeton --jwks-file " + testkit.TempFile(t, string(testissuer.Offline("https://ci.example", "ES256").JWKS())),
			"trust create shop/web/ci --issuer ci --claim sub=1",
		} {
			w.Must(strings.Fields(line)...)
		}
		state := func() string { return w.Must("export") + w.Must("user", "list") }
		for _, c := range []struct{ command, a, b, dropped string }{
			{"service update shop/orders --public", "/a", "/b", "/a from public"},
			{"service update shop/orders --rule", "web:accounts=shop/a", "web:accounts=shop/b", "shop/a from allow.web.accounts"},
			{"account update shop/web --role", "a", "b", "a from roles"},
			{"trust update shop/web/ci --role", "a", "b", "a from roles"},
			{"role-mapping update staff --role", "a", "b", "a from roles"},
			{"role-mapping update staff --group", "a", "b", "a from rules.groups"},
			{"user update ann --role", "a", "b", "a from roles"},
			{"role update team --application", "one:read", "two:read", "read from applications.one.privileges"},
			{"role update team --manage", "a/*", "b/*", "a/* from global.service_account.manage.names"},
			{"role update team --may-grant", "a", "b", "a from global.service_account.manage.roles"},
		} {
			replies(w, "n", exit.OK, c.command, c.a) // drops nothing, so there is no question
			before := state()
			if replies(w, "n", exit.Failed, c.command, c.b); state() != before {
				t.Errorf("%s was declined, but changed something", c.command)
			}
			replies(w, "y", exit.OK, c.command, c.b)
			replies(w, "n", exit.OK, c.command, c.a, "--yes")
			w.Prints(w.Do(c.command, c.b), exit.OK, "drops "+c.dropped)
		}
		replies(w, "n", exit.OK, "service update shop/orders --public /b --public /c --rule other:accounts=shop/web --remove-rule web")
		replies(w, "n", exit.OK, "role-mapping update staff --group b --group c --username ann --claim hd=example.com")
		replies(w, "n", exit.OK, "user create ann --replace --role c")
	})
}

func TestAnUpdateThatWidensOrEmptiesARecordSaysSoOnce(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		role := testkit.TempFile(t, `{"description":"old","applications":[{"application":"app","privileges":["read"],"resources":["a/1"]}]}`)
		both := testkit.TempFile(t, `{"all":[{"field":{"groups":"a"}},{"field":{"groups":"b"}}]}`)
		for _, c := range []struct{ kind, created, updated, dropped string }{
			{"role", "a --file " + role, "a --file " + testkit.TempFile(t, "{}"), "read from applications.app.privileges, and a/1 from applications.app.resources\n"},
			{"role", "b --file " + role, "b --application app:read", "a/1 from applications.app.resources, which now has *"},
			{"role", "c --file " + testkit.TempFile(t, `{"indices":[{"names":"i","privileges":["read"]}]}`), "c --file " + role, "i from indices.names"},
			{"role-mapping", "m --role a --rules-file " + both, "m --group a --group b --yes", `the condition {"field":{"groups":"a"}} and the condition`},
			{"service", "shop/a --rule 'web: roles=a methods=GET'", "shop/a --rule 'web: roles=a' --yes", "the condition allow.web.methods (GET), which can widen access"},
			{"service", "shop/b --public /a", "shop/b --public ''", "/a from public"},
		} {
			o.Must(typed(c.kind + " create " + c.created)...)
			if got := o.Jeton(typed(c.kind + " update " + c.created)...); strings.Contains(got.Stderr, "drops") {
				t.Errorf("%s changes nothing: %+v", c.created, got)
			}
			if got := o.Jeton(typed(c.kind + " update " + c.updated)...); strings.Count(got.Stderr, "drops "+c.dropped) != 1 {
				t.Errorf("%s: %+v", c.updated, got)
			}
		}
	})
}

func TestEveryListFlagOfAnUpdateSaysWhetherItReplaces(t *testing.T) {
	t.Parallel()
	says := regexp.MustCompile(`replace|^remove`)
	for _, cmd := range allCommands(program.Root(&cli.Program{})) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			_, list := f.Value.(pflag.SliceValue)
			if cmd.Name() == "update" && (list || strings.Contains(f.Usage, "repeat")) && !says.MatchString(f.Usage) {
				t.Errorf("%s --%s: %s", cmd.CommandPath(), f.Name, f.Usage)
			}
		})
	}
}

func TestAnotherAccountsTokenIsNotOverwrittenSilently(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web", "shop/api")
		file := filepath.Join(t.TempDir(), "web.token")
		for _, form := range []string{"", "-o json", "--enroll", "--enroll -o json"} {
			for _, line := range []string{"token create shop/api --output-file", "token rotate shop/api/t --output-file"} {
				replies(w, "n", exit.OK, "token create shop/web --yes "+form+" --output-file", file)
				tokens := w.Must("token", "list", "-o", "json")
				before, _ := os.ReadFile(file)
				replies(w, "n", exit.Failed, line, file)
				w.Prints(w.Do(line, file), exit.Failed, "has the token shop/web/", "--yes")
				if after, _ := os.ReadFile(file); !bytes.Equal(before, after) || tokens != w.Must("token", "list", "-o", "json") {
					t.Errorf("%s was declined, but changed the file or the tokens", line)
				}
				w.Prints(w.Do(line, file, "--yes"), exit.OK, "shop/api/")
				replies(w, "n", exit.OK, line, file) // the same account, so there is no question
			}
		}
		replies(w, "y", exit.OK, "token create shop/web --output-file", file)
	})
}

func TestOnlyTheAccountsOwnTokenIsOverwrittenSilently(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web", "shop/api")
		const key = "sk_old_4f9a1c0b7d2e83a65b"
		w.Must("token", "import", testkit.TempFile(t, "account,name,value\nshop/web,old,"+key))
		for _, c := range [][2]string{{"shop/api", key}, {"shop/web", key}, {"shop/web", `{"token":{"value":"` + w.Tokens["shop/web"] + `"}}`}, {"shop/web", "my\nnotes"}, {"shop/web", strings.Repeat("x", 2*cli.MaxSecretFile)}} {
			line, file := "token create "+c[0]+" --output-file", testkit.TempFile(t, c[1])
			replies(w, "n", exit.Failed, line, file)
			w.Prints(w.Do(line, file), exit.Failed, "overwrites", "--yes")
			if testkit.ReadFile(t, file) != c[1] {
				t.Errorf("%s was refused, but changed the file", line)
			}
		}
		for _, own := range []string{"", "\n", w.Tokens["shop/web"]} {
			if got := w.Do("token rotate shop/web/t --output-file", testkit.TempFile(t, own)); got.Code != exit.OK || strings.Contains(got.Stderr, "overwrites") {
				t.Errorf("%q: %+v", own, got)
			}
		}
	})
}
