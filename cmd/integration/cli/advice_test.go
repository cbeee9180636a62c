package cli_test

import (
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestAdviceFollowsTheCodeOfAnError(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t).WithAccounts("shop/web")
		o.Succeeds("role create team --manage shop/*")
		o.Succeeds("user create ann --role team --role typo")
		o.Succeeds("service create shop/orders --service-url https://orders.example")
		reworded := o.Through(o.Node.URL(), testkit.Transport(t), commandtest.Reword)
		file := func(content string) string { return "'" + testkit.TempFile(t, content) + "'" }
		web, asAnn := o.Tokens["shop/web"], " --user ann --password-file -"
		for _, mistake := range [][2]string{
			{"token create shop/web --renewable", "--expires"},
			{"token rotate shop/web/t --renewable", "--expires"},
			{"settings set http.port=9201", "jeton.yml"},
			{"token revoke shop/web/*", "not a pattern"},
			{"settings set service_token.max_lifetime=0", "settings set NAME="},
			{"role create a --file " + file(`{"cluster":["read_tokens"]}`), "the usual privileges"},
			{"service create shop/a --service-url https://orders.example", "a different URL"},
			{"settings set colour=red", "jeton settings list"},
			{"user delete kibana", "jeton user disable"},
			{"user update kibana --role superuser", "jeton user create"},
			{"role update viewer --application shop:read", "jeton role create"},
			{"role delete viewer", "jeton role create"},
			{"account create elastic/web", "choose a different namespace"},
			{"role create a --file " + file(`{"clutser":[]}`), "jeton role show superuser"},
			{"user list" + asAnn, "jeton: ann (roles: team; undefined roles: typo) lacks the cluster privilege read_security or manage_security: ask an administrator"},
			{"service rotate-roots" + asAnn, "lacks the cluster privilege manage, which managing a namespace does not give: ask an administrator"},
			{"account create billing/api" + asAnn, "may not do this, because the service account [billing/api] is not delegated to it; ask an administrator"},
			{"user list --token " + web, "jeton: shop/web lacks the cluster privilege read_security"},
			{"guard shop/orders --listen 0 --token " + web, "jeton: shop/web may not do this, because a guard must log in as"},
			{"role create a --file " + file(`{"metadata":{"_reserved":true}}`), "such keys mark a built-in role"},
			{"login --token-file " + file(web), "an administrator must set"},
			{"proxy shop/orders=0 --token-file " + file(web), "an administrator must set"},
			{"apply -f " + file("services: {shop/a: {url: 'https://orders.example'}}"), "a different URL"},
			{"apply -f " + file("roles: {a: {cluster: [read_tokens]}}"), "the usual privileges"},
		} {
			for _, terminal := range []commandtest.Terminal{o.Terminal, reworded} {
				terminal.Jeton(typed(mistake[0])...).Expect(t, exit.Failed, "", mistake[1])
			}
		}
		reworded.Exits(exit.Failed, "role delete viewer", "jeton: reworded")
		if got := o.Printed(exit.Failed, "settings", "set", "auth.lease=namespace is reserved"); strings.Contains(got, "a different namespace") {
			t.Errorf("the user's input chose the advice: %s", got)
		}
	})
}
