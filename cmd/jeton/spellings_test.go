package main

import (
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// firstColumn returns the names in a table.
func firstColumn(table string) string {
	var names []string
	for _, row := range strings.Split(strings.TrimSpace(table), "\n")[1:] {
		names = append(names, strings.Fields(row)[0])
	}
	return strings.Join(names, " ")
}

func TestAPrintedNameIsAccepted(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t))
		w.must("account", "create", "shop/web")
		w.prints(w.do("token create shop/web/host1 --expires 90d"), exitOK, "created shop/web/host1")
		token := firstColumn(w.must("token", "list"))
		w.prints(w.do("token rotate", token), exitOK, "rotated shop/web/host1")
		w.prints(w.do("token show", token), exitOK, "name shop/web/host1", "previous secret works until", "given to elastic")
		w.prints(w.do("token show -o json", token), exitOK, `"service_account": "shop/web", "name": "host1"`)
		w.prints(w.do("token list", token), exitOK, "host1 all")
		w.prints(w.do("token delete", token), exitOK, "shop/web/host1 was revoked")
		w.prints(w.do("token show", token), exitFailed, "token shop/web/host1 does not exist", "jeton token list shop/web")
		w.prints(w.do("token show shop/gone/host1"), exitFailed, "account shop/gone does not exist")
		w.prints(w.do("token revoke shop/web"), exitUsage, "ACCOUNT/NAME, such as shop/web/host1")

		w.must("settings", "set", "oauth.issuer=https://jeton.example")
		w.must("issuer", "create", "ci", "--issuer-url", "https://ci.invalid")
		w.prints(w.do("trust create shop/web/main --issuer ci --claim sub=main"), exitOK, "shop/web/main was created")
		trust := firstColumn(w.must("trust", "list"))
		w.prints(w.do("trust update --description deploys", trust), exitOK, "shop/web/main was updated")
		w.prints(w.do("trust show", trust), exitOK, "deploys", "sub=main")
		w.prints(w.do("trust delete", trust), exitOK, "shop/web/main was deleted")
	})

	dir := t.TempDir()
	jeton(t, nil, "", "service-tokens", "create", "elastic/fleet-server", "t", "--config", dir)
	listed := strings.TrimSpace(jeton(t, nil, "", "service-tokens", "list", "--config", dir).stdout)
	jeton(t, nil, "", "service-tokens", "delete", listed, "--config", dir).expect(t, exitOK, "", "")
	jeton(t, nil, "", "service-tokens", "list", "--config", dir).expect(t, exitOK, "", "")
}

func TestAListTakesAPatternOrANamespace(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "shop/web", "shop/api", "shopping/list")
		w.must("token", "create", "shop/web/soon", "--expires", "1d")
		w.must("service", "create", "shop/orders")
		w.must("service", "create", "shopping/carts")
		for line, want := range map[string]string{
			"token list shop/*":                      "shop/api/t shop/web/soon shop/web/t",
			"token list shop":                        "shop/api/t shop/web/soon shop/web/t",
			"token list */*/t":                       "shop/api/t shop/web/t shopping/list/t",
			"token list shop/w*":                     "shop/web/soon shop/web/t",
			"token list shop/* --expiring 2d":        "shop/web/soon",
			"token list shopping --expiring 2d":      "",
			"token list shopp* --created-by elastic": "shopping/list/t",
			"account list shop/":                     "shop/api shop/web",
			"account list elastic/fleet-server":      "elastic/fleet-server",
			"role list super* --all":                 "superuser",
			"user list ela*":                         "elastic",
			"service list shop":                      "shop/orders",
			"service list */carts":                   "shopping/carts",
		} {
			if got := firstColumn(w.must(strings.Fields(line)...)); got != want {
				t.Errorf("%s lists %q, want %q", line, got, want)
			}
		}
		w.prints(w.do("token list mall"), exitOK, "nothing that you may see matches")
		w.prints(w.do("token list mall/web"), exitFailed, "account mall/web does not exist")
		w.prints(w.do("service list", ""), exitUsage, "the name is empty")
		w.prints(w.do("token list", w.tokens["shop/web"]), exitUsage, "this is a secret")
	})
}

func TestUpdateChangesOnlyWhatIsGivenAndCreatesNothing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t))
		w.must("settings", "set", "oauth.issuer=https://jeton.example")
		for _, c := range []struct{ kind, name, create, update, kept, changed string }{
			{"account", "shop/web", "--description kept", "--role new", "kept", "new"},
			{"service", "shop/orders", "--service-url https://kept.example", "--outage 1h", "kept.example", "1h"},
			{"issuer", "ci", "--issuer-url https://kept.invalid", "--audience new", "kept.invalid", "new"},
			{"role-mapping", "staff", "--group kept --role old", "--role new", "kept", "new"},
			{"role", "reader", "--manage kept/*", "--application new:read", "kept/*", "new"},
			{"role", "lead", "--manage kept/* --may-grant old", "--may-grant new", "kept/*", "new"},
			{"role", "owner", "--manage old/* --may-grant kept", "--manage new/*", "kept", "new/*"},
		} {
			update := c.kind + " update " + c.name + " " + c.update
			w.prints(w.do(update), exitFailed, c.name+" does not exist")
			w.prints(w.do(c.kind+" create "+c.name+" "+c.create), exitOK, "was created")
			w.prints(w.do(c.kind+" update "+c.name+" -o json"), exitUsage, "give a flag")
			w.prints(w.do(update+" -o json"), exitOK, `"result": "updated"`)
			if shown := w.prints(w.do(c.kind+" show "+c.name), exitOK, c.kept, c.changed); strings.Contains(shown.stdout, "old") {
				t.Errorf("after %s, the replaced value is left:\n%s", update, shown.stdout)
			}
		}
		w.prints(w.do("user update kim --role reader"), exitFailed, "user kim does not exist")
		w.prints(jeton(t, w.env, "kims-password\n", "user", "create", "kim"), exitOK, "kim was created")
		w.prints(w.do("user update kim --role reader"), exitOK, "kim was updated")
		w.prints(jeton(t, append(w.env, "JETON_USER=kim", "JETON_PASSWORD=kims-password"), "", "whoami"), exitOK, "reader")

		exported := w.must("export", "-o", "json")
		w.prints(w.apply(exported, "--check"), exitOK)
		if !strings.Contains(exported, `"url": "https://kept.example"`) {
			t.Errorf("the export is not JSON:\n%s", exported)
		}
	})
}

func TestEarlierSpellingsKeepWorking(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "shop/web")
		file := filepath.Join(t.TempDir(), "web.token")
		w.must("token", "create", "shop/web", "host1", "--expires", "30d", "--renewable", "-o", "value", "--output-file", file)
		w.prints(w.do("token renew --file", file), exitOK, "is not due")
		w.prints(w.do("token renew --token-file", file), exitOK, "is not due")

		w.must("service", "create", "shop/orders", "--url", "https://one.example")
		w.prints(w.do("service create shop/orders --replace --description orders"), exitOK, "was replaced")
		w.prints(w.do("service show shop/orders -o table"), exitOK, "https://one.example")
		// Taken for a node's address, this --url would be sent the password.
		w.must("service", "update", "shop/orders", "--url", "https://two.example")
		w.prints(w.do("export -o yaml"), exitOK, "url: https://two.example")

		w.prints(w.do("node join-token --ttl 1x"), exitUsage, `for --ttl: must be a whole number`)
		if earlier, present := w.must("node", "ca", "-o", "pem"), w.must("ca", "cert"); earlier != present || !strings.Contains(present, "BEGIN CERTIFICATE") {
			t.Errorf("node ca prints %s, and ca cert %s", earlier, present)
		}
	})
}
