package services_test

import (
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestOnlyAnAdministratorsFileChangesAutomaticTLS(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		admin.Must("role", "create", "shop-admin", "--manage", "shop/*")
		admin.Must("user", "create", "ann", "--role", "shop-admin")
		team := admin.As("ann", "a-new-password")
		const (
			without = "services:\n  shop/orders:\n    url: https://orders.example\n"
			with    = without + "    tls: auto\n"
		)
		admin.Prints(admin.Apply(without), exit.OK)
		for _, value := range []string{"true", "off", "none", "Auto"} {
			admin.Prints(admin.Apply(without+"    tls: "+value+"\n"), exit.Failed, ":4: ", "[tls] must be auto, or empty")
		}
		admin.Prints(admin.Apply(without+"    tls:\n"), exit.Failed, ":4: ", "tls has no value")
		admin.Prints(admin.Apply(without+"    tls: {mode: auto}\n"), exit.Failed, ":4: ", "tls must be one string")
		admin.Prints(admin.Apply(strings.Replace(with, "https", "http", 1)), exit.Failed, "begins with https")

		team.Prints(team.Apply(with), exit.Failed, "[tls]", "administrator")
		admin.Prints(admin.Apply(with), exit.OK, `tls: (not set) -> "auto"`)
		exported := team.Prints(team.Do("export"), exit.OK, "tls: auto").Stdout
		team.Prints(team.Apply(exported), exit.OK)
		team.Prints(team.Apply(with+"    description: Takes orders\n"), exit.OK, "Takes orders")
		team.Prints(team.Apply(without), exit.Failed, "[tls]", "administrator")
		warnsOnce(t, admin, admin.Prints(admin.Apply(without), exit.OK, `tls: "auto" -> (not set)`), "without [tls]")
	})
}

func TestAGatewayForAServiceWithAutomaticTLSGetsAWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		w.Prints(w.Do("service create shop/orders --service-url https://orders.example --upstream http://127.0.0.1:8080 --tls auto"), exit.OK)
		const repair = "service update shop/orders --tls="
		for _, flags := range []string{"--services shop/*", "--require service=shop/orders --upstream http://127.0.0.1:8080 --listen 127.0.0.1:8000"} {
			warnsOnce(t, w, w.Do("gateway caddy "+flags), "shop/orders has tls: auto", repair)
		}
		w.Prints(w.Do(repair), exit.OK)
		if o := w.Prints(w.Do("gateway caddy --services shop/*"), exit.OK); strings.Contains(o.Stderr, "tls: auto") {
			t.Error(o.Stderr)
		}
	})
}

func TestAChangeThatDropsAHostFromTheCertificatesWarns(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		admin.Must("role", "create", "shop-admin", "--manage", "shop/*")
		admin.Must("user", "create", "ann", "--role", "shop-admin")
		team := admin.As("ann", "a-new-password")
		const update, file = "service update shop/orders ", "services:\n  shop/orders:\n    url: https://c.example\n    tls: auto\n"
		admin.Exits(exit.Failed, "service create shop/orders --tls-host a.example", "needs a")
		admin.Succeeds("service create shop/orders --service-url https://a.example --tls auto")
		admin.Prints(admin.Apply(file+"    tls_hosts: [a, b, c, d, e]\n"), exit.Failed, "at most 4 hosts")
		team.Exits(exit.Failed, update+"--tls-host b.example", "administrator")
		warnsOnce(t, admin, admin.Do(update+"--service-url https://b.example"), "no longer name [a.example]", "first list the old and the new host", "OAuth audience")
		warnsOnce(t, admin, admin.Do(update+"--service-url https://a.example --tls-host b.example"), "do not name [a.example] yet")

		for _, flags := range []string{"--tls-host A.example --tls-host b.example --tls-host c.example", "--service-url https://c.example"} {
			if o := admin.Succeeds(update + flags); strings.Contains(o.Stderr, "certificates") {
				t.Errorf("%s warns: %s", flags, o.Stderr)
			}
		}
		team.Prints(team.Apply(team.Succeeds("export", "tls_hosts:").Stdout), exit.OK)
		team.Prints(team.Apply(file), exit.Failed, "[tls_hosts]", "administrator")
		warnsOnce(t, admin, admin.Apply(file), "no longer name [a.example, b.example]")

		admin.Succeeds(update + "--tls=")
		warnsOnce(t, admin, admin.Do(update+"--service-url https://d.example"), "if its guards have --tls auto")
	})
}

func TestOneRootIsReplacedAndNoRestoreBringsItBack(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, backup := commandtest.NewOperator(t), filepath.Join(t.TempDir(), "backup")
		root := func(name string) string { return w.Value("service", "cert", name) }
		w.Succeeds("service create shop/orders --service-url https://orders.example --tls auto")
		w.Succeeds("service create shop/stock --service-url https://stock.example --tls auto")
		stolen, other := root("shop/orders"), root("shop/stock")
		w.Must("backup", "save", backup)

		w.Prints(w.Do("service rotate-roots", ""), exit.Usage, "NAMESPACE/NAME")
		w.Exits(exit.Failed, "service rotate-roots shop/missing", "shop/missing")
		w.Succeeds("service rotate-roots shop/orders", "the root of shop/orders was replaced")
		replaced := root("shop/orders")
		if replaced == stolen || root("shop/stock") != other {
			t.Error("the rotation must change the root of shop/orders, and no other root")
		}
		w.Succeeds("service delete shop/orders")
		w.Must("backup", "restore", "--yes", backup, "--bring-back")
		if root("shop/orders") != replaced {
			t.Error("the restore has changed the root")
		}
	})
}

func TestRevokingAGuardsCredentialSaysThatItsCertificatesStayValid(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.OperatorAt(t, nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.TokenServiceOn}}).Nodes[0]).WithAccounts("shop/orders", "shop/stock", "shop/web")
		w.Succeeds("service create shop/orders --service-url https://orders.example --tls auto")
		w.Succeeds("service create shop/stock --service-url https://stock.example --tls auto")
		w.Succeeds("service create shop/web --service-url https://web.example")
		secrets := map[string]string{}
		for _, name := range []string{"orders/a", "orders/b", "orders/c", "orders/d", "stock/a", "web/a", "web/b"} {
			secrets[name] = w.Value("token", "create", "shop/"+name)
		}
		const advice, byValue = "'jeton service rotate-roots shop/orders'", "token revoke --value-file -"
		for _, step := range []struct{ command, input, note string }{
			{"token revoke shop/web/a", "", ""},
			{"service cert shop/web", "", ""}, // callers can save a root without tls: auto
			{"token revoke shop/web/b", "", "rotate-roots shop/web"},
			{"token rotate shop/orders/a", "", ""},
			{byValue, secrets["orders/a"], advice}, // now the previous secret
			{"token rotate shop/orders/a --grace 0", "", advice},
			{"token revoke shop/orders/a", "", advice},
			{byValue, w.Input(secrets["orders/d"]).Value("login", "--token-file", "-"), advice},
			{byValue, secrets["orders/b"], advice},
			{"token revoke --names-file -", "shop/orders/c\nshop/stock/a\n", "for shop/orders, shop/stock stay valid"},
			{"account disable shop/orders", "", advice},
			{"account delete shop/orders --force", "", advice},
		} {
			o := w.Input(step.input).Succeeds(step.command, step.note)
			if strings.Contains(o.Stderr, "note: TLS certificates") != (step.note != "") {
				t.Errorf("%s: %s", step.command, o.Stderr)
			}
		}
	})
}
