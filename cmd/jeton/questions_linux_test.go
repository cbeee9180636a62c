package main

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
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
)

// answers runs a command line on a terminal, and checks its exit code.
func (w owner) answers(typed string, code int, line string, more ...string) {
	w.t.Helper()
	terminal := terminalWithInput(w.t, typed+"\n")
	if got := commandtest.Run(w.t, append(strings.Fields("jeton "+line), more...), terminal, io.Discard, terminal, w.env); got != code {
		w.t.Errorf("jeton %s, with the answer %s: exit code %d, want %d", line, typed, got, code)
	}
}

func TestAnUpdateAsksATerminalAndWarnsAScriptBeforeItDropsAValue(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "shop/web")
		for _, line := range []string{
			"service create shop/orders", "user create ann", "role create team --manage a/*",
			"settings set oauth.issuer=https://jeton.example",
			"role-mapping create staff --group a --role a",
			"issuer create ci --issuer-url https://ci.example --audience jeton --jwks-file " + savedAs(t, string(testissuer.Offline("https://ci.example", "ES256").JWKS())),
			"trust create shop/web/ci --issuer ci --claim sub=1",
		} {
			w.must(strings.Fields(line)...)
		}
		state := func() string { return w.must("export") + w.must("user", "list") }
		for _, c := range []struct{ command, a, b, dropped string }{
			{"service update shop/orders --public", "/a", "/b", "/a from public"},
			{"service update shop/orders --rule", "web:accounts=shop/a", "web:accounts=shop/b", "shop/a from allow.web.accounts"},
			{"account update shop/web --role", "a", "b", "a from roles"},
			{"trust update shop/web/ci --role", "a", "b", "a from roles"},
			{"trust update shop/web/ci --claim sub=1 --claim", "a=1", "b=1", "the whole condition claims.a (1)"},
			{"role-mapping update staff --role", "a", "b", "a from roles"},
			{"role-mapping update staff --group", "a", "b", "a from rules.groups"},
			{"user update ann --role", "a", "b", "a from roles"},
			{"role update team --application", "one:read", "two:read", "read from applications.one.privileges"},
			{"role update team --manage", "a/*", "b/*", "a/* from global.service_account.manage.names"},
			{"role update team --may-grant", "a", "b", "a from global.service_account.manage.roles"},
		} {
			w.answers("n", exitOK, c.command, c.a) // drops nothing, so there is no question
			before := state()
			if w.answers("n", exitFailed, c.command, c.b); state() != before {
				t.Errorf("%s was declined, but changed something", c.command)
			}
			w.answers("y", exitOK, c.command, c.b)
			w.answers("n", exitOK, c.command, c.a, "--yes")
			w.prints(w.do(c.command, c.b), exitOK, "drops "+c.dropped)
		}
		w.answers("n", exitOK, "service update shop/orders --public /b --public /c --rule other:accounts=shop/web --remove-rule web")
		w.answers("n", exitOK, "role-mapping update staff --group b --group c --username ann --claim hd=example.com")
		w.answers("n", exitOK, "service create shop/orders --replace --public /d")
	})
}

func TestAnUpdateThatWidensOrEmptiesARecordSaysSoOnce(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := newOperator(t)
		role := savedAs(t, `{"description":"old","applications":[{"application":"app","privileges":["read"],"resources":["a/1"]}]}`)
		both := savedAs(t, `{"all":[{"field":{"groups":"a"}},{"field":{"groups":"b"}}]}`)
		for _, c := range []struct{ kind, created, updated, dropped string }{
			{"role", "a --file " + role, "a --file " + savedAs(t, "{}"), "read from applications.app.privileges, and a/1 from applications.app.resources\n"},
			{"role", "b --file " + role, "b --application app:read", "a/1 from applications.app.resources, which now has *"},
			{"role", "c --file " + savedAs(t, `{"indices":[{"names":"i","privileges":["read"]}]}`), "c --file " + role, "i from indices.names"},
			{"role-mapping", "m --role a --rules-file " + both, "m --group a --group b", `the whole condition rules ({"all":`},
			{"service", "shop/a --rule 'web: roles=a methods=GET'", "shop/a --rule 'web: roles=a'", "the whole condition allow.web.methods (GET), which can widen access"},
			{"service", "shop/b --public /a", "shop/b --public ''", "/a from public"},
		} {
			o.must(typed(c.kind + " create " + c.created)...)
			if got := o.run(typed(c.kind + " update " + c.created)...); strings.Contains(got.stderr, "drops") {
				t.Errorf("%s changes nothing: %+v", c.created, got)
			}
			if got := o.run(typed(c.kind + " update " + c.updated)...); strings.Count(got.stderr, "drops "+c.dropped) != 1 {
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
		w := newOwner(newOperator(t), "shop/web", "shop/api")
		file := filepath.Join(t.TempDir(), "web.token")
		for _, form := range []string{"", "-o json", "--enroll", "--enroll -o json"} {
			for _, line := range []string{"token create shop/api --output-file", "token rotate shop/api/t --output-file"} {
				w.answers("n", exitOK, "token create shop/web --yes "+form+" --output-file", file)
				tokens := w.must("token", "list", "-o", "json")
				before, _ := os.ReadFile(file)
				w.answers("n", exitFailed, line, file)
				if after, _ := os.ReadFile(file); !bytes.Equal(before, after) || tokens != w.must("token", "list", "-o", "json") {
					t.Errorf("%s was declined, but changed the file or the tokens", line)
				}
				w.prints(w.do(line, file), exitOK, "has the token shop/web/")
				w.answers("n", exitOK, line, file) // the same account, so there is no question
			}
		}
		w.answers("y", exitOK, "token create shop/web --output-file", file)
	})
}

func TestOnlyTheAccountsOwnTokenIsOverwrittenSilently(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "shop/web", "shop/api")
		const key = "sk_old_4f9a1c0b7d2e83a65b"
		w.must("token", "import", savedAs(t, "account,name,value\nshop/web,old,"+key))
		for _, c := range [][2]string{{"shop/api", key}, {"shop/web", "my\nnotes"}, {"shop/web", strings.Repeat("x", 2*cli.MaxSecretFile)}} {
			line, file := "token create "+c[0]+" --output-file", savedAs(t, c[1])
			w.answers("n", exitFailed, line, file)
			w.prints(w.do(line, file), exitOK, "overwrites")
		}
		for _, own := range []string{"", "\n", key + "\n", w.tokens["shop/web"]} {
			if got := w.do("token rotate shop/web/t --output-file", savedAs(t, own)); got.code != exitOK || strings.Contains(got.stderr, "overwrites") {
				t.Errorf("%q: %+v", own, got)
			}
		}
	})
}
