package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestATeamFindsAndRenewsItsExpiringTokens(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := operator{t: t}.at(nodetest.Start(t, 1).Nodes[0])
		o.must("account", "create", "shop/api")
		o.must("account", "create", "shop/web")
		o.must("token", "create", "shop/api", "soon", "--expires", "2d")
		o.must("token", "create", "shop/api", "later", "--expires", "90d")
		o.must("token", "create", "shop/api", "never")
		expect := func(want int, args ...string) {
			t.Helper()
			list := o.must(append([]string{"token", "list", "--expiring", "30d"}, args...)...)
			if strings.Count(list, "shop/") != want || strings.Count(list, "shop/api/soon") != want {
				t.Errorf("want %d tokens for %v:\n%s", want, args, list)
			}
		}
		expect(1)
		expect(1, "shop/api")
		expect(0, "shop/web")
		if got := o.run("token", "rotate", "shop/api", "soon"); !strings.Contains(got.stderr, "to extend the token") {
			t.Errorf("a rotation that does not renew: %s", got.stderr)
		}
		if got := o.run("token", "rotate", "shop/api", "soon", "--expires", "90d"); strings.Contains(got.stderr, "warning") {
			t.Errorf("a renewal: %s", got.stderr)
		}
		expect(0)

		if got, want := o.must("export", "shop/*"), o.must("export", "shop"); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
		o.run("export", "shop/api").expect(t, exitFailed, "", "is not a namespace")
	})
}

func TestTheAuditLogTellsAnOldKeyFromItsReplacement(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}}).Nodes[0]
		o := operator{t: t}.at(n)
		const key = "sk_old_4f9a1c0b7d2e83a65b"
		o.must("account", "create", "shop/api")
		o.must("token", "import", savedAs(t, "account,name,value\nshop/api,a,"+key))
		replacement := strings.TrimSpace(o.must("token", "rotate", "shop/api", "a"))
		for _, value := range []string{key, replacement} {
			n.Do("GET", "/_jeton/auth?account=shop/*", "", nodetest.Header("Authorization", "Bearer "+value))
		}
		testkit.Eventually(t, "one event for each value", func() bool {
			log := o.must("audit", "--token-name", "a")
			return strings.Count(log, "(token a, previous secret) was allowed") == 1 && strings.Count(log, "(token a) was allowed") == 1
		})
	})
}

func TestOneWrongColumnHidesNoOtherMistake(t *testing.T) {
	file := "account,name,value,expires\n"
	for i := range 200 {
		file += fmt.Sprintf("shop/api,k%d,sk_old_4f9a1c0b7d2e83a65b%d,31.12.2030\n", i, i)
	}
	got := newAPI(t, nil).run(t, "token", "import", savedAs(t, file+"shop/api,last,short,"))
	got.expect(t, exitFailed, "", "rows 2 to 201: expires must be")
	got.expect(t, exitFailed, "", "row 202: the value is too short")
}

func TestAMisplacedPathIsExplained(t *testing.T) {
	a := newAPI(t, nil)
	a.run(t, "apply", "-f", "a.yml", "b.yml").expect(t, exitUsage, "", "put -f before each file")
	a.run(t, "token", "create", "shop/api", "--output-file", "missing/web").expect(t, exitFailed, "", "cannot write missing/web")
}

func TestATeamLearnsWhichRolesItMayGrant(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		o := operator{t: t}.at(n)
		o.must("role", "create", "shop-read")
		o.must("role", "create", "team", "--manage", "shop/*", "--may-grant", "shop-*")
		o.must("account", "create", "teams/shop", "--role", "team")
		env := []string{"JETON_URL=" + n.URL(), "JETON_CACERT=" + filepath.Join(n.Dir, "data", "ca.crt"), "JETON_TOKEN=" + strings.TrimSpace(o.must("token", "create", "teams/shop"))}

		jeton(t, env, "", "role", "list").expect(t, exitFailed, "", "you may grant these roles: shop-read\n")
		got := jeton(t, env, "accounts: {shop/api: {roles: [shop-raed]}}", "apply", "-f", "-", "--dry-run")
		if !strings.Contains(got.stderr, "role shop-raed does not exist; did you mean shop-read?") {
			t.Errorf("%+v", got)
		}
	})
}
