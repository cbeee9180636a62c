package tokens_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestEveryListWithoutAFilterHasTheFileTokens(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		admin, holder := commandtest.OperatorAt(t, c.Leader()).WithAccounts("shop/web"), c.Follower()
		admin.Succeeds("service-tokens create elastic/kibana local --config " + filepath.Dir(holder.ServiceTokens()))
		testkit.Eventually(t, "the node has read its file", func() bool { return strings.Contains(admin.Succeeds("token list elastic/kibana").Stdout, "local") })

		for _, selection := range []string{"", " elastic", " el*", " */kibana", " */*/lo*"} {
			admin.Succeeds("token list"+selection, "elastic/kibana/local", holder.Name)
		}
		admin.Succeeds("token list -o csv", "shop/web,t,index,", "elastic/kibana,local,file,"+holder.Name)
		if other := admin.Succeeds("token list elastic/fleet*").Stdout; strings.Contains(other, "local") {
			t.Errorf("the list of other accounts has the token:\n%s", other)
		}

		holder.Stop()
		admin.Exits(exit.Failed, "token list", "shop/web/t", "1 of 3 nodes did not answer")
		admin.Exits(exit.Failed, "token list elastic/kibana", "1 of 3 nodes did not answer")
		admin.Exits(exit.Failed, "token inspect elastic/kibana --all-nodes", "no response from "+holder.Name)
		for _, selection := range []string{"shop", "sh*", "shop/web"} { // only built-in accounts have file tokens
			if o := admin.Succeeds("token list " + selection); o.Stderr != "" {
				t.Errorf("token list %s warns: %s", selection, o.Stderr)
			}
		}
	})
}

func TestNoTokenIsListedAsUnusedWhileANodeMayKnowOfAUse(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		admin := commandtest.OperatorAt(t, c.Leader()).WithAccounts("shop/web")
		admin.Input("account,name,value\nshop/web,old,a-key-from-before-0123456789abcdef\n").Succeeds("token import -")
		time.Sleep(time.Hour + time.Minute)
		admin.Succeeds("token list --unused 1h", "shop/web/t", "shop/web/old")

		c.Follower().Stop()
		for _, rest := range []string{"", " -o csv", " -o json", " shop/web", " --imported", " --created-by elastic"} {
			if o := admin.Exits(exit.Failed, "token list --unused 1h"+rest, "no token is listed"); o.Stdout != "" {
				t.Errorf("token list --unused 1h%s prints %q", rest, o.Stdout)
			}
		}
		admin.Exits(exit.Uncertain, "token list --unused 1h"+detailed)
	})
}
