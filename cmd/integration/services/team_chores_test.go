package services_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestATeamFindsAndRenewsItsExpiringTokens(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.OperatorAt(t, nodetest.Start(t, 1).Nodes[0])
		o.Must("account", "create", "shop/api")
		o.Must("account", "create", "shop/web")
		o.Must("token", "create", "shop/api/soon", "--expires", "2d")
		o.Must("token", "create", "shop/api/later", "--expires", "90d")
		o.Must("token", "create", "shop/api/never")
		expect := func(want int, args ...string) {
			t.Helper()
			list := o.Must(append([]string{"token", "list", "--expiring", "30d"}, args...)...)
			if strings.Count(list, "shop/") != want || strings.Count(list, "shop/api/soon") != want {
				t.Errorf("want %d tokens for %v:\n%s", want, args, list)
			}
		}
		expect(1)
		expect(1, "shop/api")
		expect(0, "shop/web")
		if got := o.Jeton("token", "rotate", "shop/api/soon"); !strings.Contains(got.Stderr, "to extend the token") {
			t.Errorf("a rotation that does not renew: %s", got.Stderr)
		}
		if got := o.Jeton("token", "rotate", "shop/api/soon", "--expires", "90d"); strings.Contains(got.Stderr, "warning") {
			t.Errorf("a renewal: %s", got.Stderr)
		}
		expect(0)

		if got, want := o.Must("export", "shop/*"), o.Must("export", "shop"); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
		o.Jeton("export", "shop/api").Expect(t, exit.Failed, "", "is not a namespace")
	})
}

func TestTheAuditLogTellsAnOldKeyFromItsReplacement(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}}).Nodes[0]
		o := commandtest.OperatorAt(t, n)
		const key = "sk_old_4f9a1c0b7d2e83a65b"
		o.Must("account", "create", "shop/api")
		o.Must("token", "import", testkit.TempFile(t, "account,name,value\nshop/api,a,"+key))
		replacement := o.Value("token", "rotate", "shop/api/a")
		for _, value := range []string{key, replacement} {
			n.Do("GET", "/_jeton/auth?account=shop/*", "", nodetest.Header("Authorization", "Bearer "+value))
		}
		testkit.Eventually(t, "one event for each value", func() bool {
			log := o.Must("audit", "--token-name", "a")
			return strings.Count(log, "(token a, previous secret) was allowed") == 1 && strings.Count(log, "(token a) was allowed") == 1
		})
	})
}

func TestOneWrongColumnHidesNoOtherMistake(t *testing.T) {
	file := "account,name,value,expires\n"
	for i := range 200 {
		file += fmt.Sprintf("shop/api,k%d,sk_old_4f9a1c0b7d2e83a65b%d,31.12.2030\n", i, i)
	}
	got := commandtest.NewStub(t, nil).Run(t, "token", "import", testkit.TempFile(t, file+"shop/api,last,short,"))
	got.Expect(t, exit.Failed, "", "rows 2 to 201: expires must be")
	got.Expect(t, exit.Failed, "", "row 202: the value is too short")
}

func TestAMisplacedPathIsExplained(t *testing.T) {
	a := commandtest.NewStub(t, nil)
	a.Run(t, "apply", "-f", "a.yml", "b.yml").Expect(t, exit.Usage, "", "put -f before each file")
	a.Run(t, "token", "create", "shop/api", "--output-file", "missing/web").Expect(t, exit.Failed, "", "cannot write missing/web")
}

func TestATeamLearnsWhichRolesItMayGrant(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		o := commandtest.OperatorAt(t, n)
		o.Must("role", "create", "shop-read")
		o.Must("role", "create", "team", "--manage", "shop/*", "--may-grant", "shop-*")
		o.Must("account", "create", "teams/shop", "--role", "team")
		env := []string{"JETON_URL=" + n.URL(), "JETON_CACERT=" + filepath.Join(n.Dir, "data", "ca.crt"), "JETON_TOKEN=" + o.Value("token", "create", "teams/shop")}

		commandtest.Jeton(t, env, "", "role", "list").Expect(t, exit.Failed, "", "you may grant these roles: shop-read\n")
		got := commandtest.Jeton(t, env, "accounts: {shop/api: {roles: [shop-raed]}}", "apply", "-f", "-", "--dry-run")
		if !strings.Contains(got.Stderr, "role shop-raed does not exist; did you mean shop-read?") {
			t.Errorf("%+v", got)
		}
	})
}
