package tokens_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestUnusedTokensAreRevokedFromEveryFormOfTheirList(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "its wait would really take an hour")
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("a/one", "b/table", "c/csv")
		story.AccountWithTokens(t, admin.Node, "d/imported", 1)
		time.Sleep(61 * time.Minute)
		kept := admin.Value("token", "create", "a/one/new")
		for _, c := range []struct{ list, account string }{{"a/one", "a/one"}, {"b", ""}, {"c/csv -o csv", ""}, {"--imported -o csv", ""}} {
			piped := admin.Input(admin.Succeeds("token list --unused 1h " + c.list).Stdout)
			piped.Succeeds("token revoke --names-file - "+c.account, "1 revoked, 0 not found")
			piped.Exits(exit.Failed, "token revoke --names-file - "+c.account, "0 revoked, 1 not found", "row 2: there is no such token")
		}
		admin.Input(admin.Must("token", "list", "--unused", "1h")).Succeeds("token revoke --names-file - -o json", `"revoked": 0`)
		story.WantStatus(t, http.StatusOK, admin.Node.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(kept)), "the new token")
	})
}

func TestShowRefusesASecretInPlaceOfAName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		admin.Exits(exit.Usage, "token show shop/web/"+admin.Tokens["shop/web"], "secret")
	})
}

func TestATeamsLongListIsRevokedAndAuditedOnlyWithoutABadRow(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
		admin := commandtest.OperatorAt(t, c.Follower()).WithAccounts("billing/api")
		story.AccountWithTokens(t, admin.Node, "shop/web", 1001)
		admin.Succeeds("role create shop-admin --manage shop/*")
		admin.Succeeds("user create ann --role shop-admin --new-password-file -")
		ann, list := admin.As("ann", "a-new-password"), admin.Must("token", "list", "shop")

		for row, reason := range map[string]string{"billing/api/t": "you may not", "billing/absent/t": "you may not", admin.Tokens["billing/api"]: "it is a secret"} {
			if o := ann.Input(list+row).Exits(exit.Failed, "token revoke --names-file -", "nothing was revoked: row 1003: "+reason); strings.Contains(o.Stderr, row) {
				t.Errorf("the row is quoted: %s", o.Stderr)
			}
		}
		ann.Input(list).Succeeds("token revoke --names-file -", "1001 revoked, 0 not found")
		for _, n := range []*nodetest.Node{admin.Node, c.Leader()} {
			story.InAudit(c, t, n, "delete_service_token", "t001000")
			if events := strings.Count(story.ReadAudit(t, n), `"delete_service_token"`); events != 1001 {
				t.Errorf("%s has %d audit events", n.Name, events)
			}
		}
	})
}

// BenchmarkDeleteAccount deletes an account with 100,000 tokens on three nodes. For comparison, it first revokes
// 5,000 further tokens with a request for each.
func BenchmarkDeleteAccount(b *testing.B) {
	const batched, single = 100_000, 5000
	n := nodetest.Start(b, 3).Leader()
	env := []string{"JETON_URL=" + n.URL(), "JETON_CACERT=" + filepath.Join(story.DataDir(n), "ca.crt"), "JETON_PASSWORD=" + nodetest.Password}
	c, err := (&cli.Program{Environ: env}).NewClient(cli.ClientFlags{})
	if err != nil {
		b.Fatal(err)
	}
	var alone, together time.Duration
	for b.Loop() {
		story.AccountWithTokens(b, n, "shop/web", batched+single)
		start := time.Now()
		for i := range single {
			if err := c.API.RevokeToken(b.Context(), "shop/web", fmt.Sprintf("t%06d", i)); err != nil {
				b.Fatal(err)
			}
		}
		alone += time.Since(start) / single
		start = time.Now()
		if o := commandtest.Jeton(b, env, "", "account", "delete", "shop/web", "--force"); o.Code != exit.OK {
			b.Fatal(o.Stderr)
		}
		together += time.Since(start) / batched
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(alone.Seconds()*1e6/float64(b.N), "µs/single")
	b.ReportMetric(together.Seconds()*1e6/float64(b.N), "µs/batched")
	b.ReportMetric(alone.Seconds()/together.Seconds(), "single/batched")
}
