package cli_test

import (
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

func TestEveryFlagReadsTheSameTimes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.AuditOn}}).Nodes[0]
		o := commandtest.OperatorAt(t, n).WithAccounts("shop/web")
		o.Must("service", "create", "shop/orders")
		o.Must("token", "create", "shop/web/a")

		end := time.Date(time.Now().Year()+2, 6, 1, 0, 0, 0, 0, time.Local)
		for _, text := range []string{
			end.Format(time.DateOnly), cli.Minute(end.UnixMilli()), end.UTC().Format("2006-01-02 15:04 UTC"),
			end.In(time.FixedZone("", 2*60*60)).Format("2006-01-02 15:04:05 -0700"),
		} {
			o.Must("token", "rotate", "shop/web/a", "--expires", text)
			o.Succeeds("token show shop/web/a", cli.Minute(end.UnixMilli()))
			o.Has(o.Do("service update shop/orders --rule", "web: expires="+text+" accounts=shop/web"), exit.OK, "expires at "+end.UTC().Format(time.RFC3339))
			o.Has(o.Do("audit --until", text), exit.OK, "put_service")
		}

		for _, line := range []string{
			"token create shop/web/b --expires 2w", "token rotate shop/web/b --grace 1h30m", "token list --unused 2w", "token list --expiring 2w",
			"node join-token --expires 1h30m", "audit --since 1h30m", "ready --timeout 2d", "ready --timeout .5h",
			"service update shop/orders --outage 1h30m", "settings set service_token.max_lifetime=2w",
		} {
			o.Must(strings.Fields(line)...)
		}
		o.Succeeds("service show shop/orders", "90m")
		o.Succeeds("settings list", "14d")
		o.Exits(exit.Failed, "settings set service_token.max_lifetime=99999w", "longer than 292 years")
		o.Exits(exit.Failed, "service update shop/orders --outage 2w", "24h")
		o.Has(o.Apply("services: {shop/orders: {outage: 1h30m}}"), exit.Failed, "outage")
	})
}
