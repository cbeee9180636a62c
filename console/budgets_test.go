package console_test

import (
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestATeamsOverviewWarnsOfItsBudget(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		mustPut(t, n, "/_security/role/team", `{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":[]}}}}`)
		mustPut(t, n, "/_security/user/kim", `{"password":"s3krit-password","roles":["team"]}`)
		mustPut(t, n, "/_cluster/settings", `{"persistent":{"namespace.budget":"1kb"}}`)
		mustPut(t, n, "/_security/service/shop/api", `{"roles":[]}`)
		newToken(t, n, "shop/api", "web", "")

		kim := signedIn(t, n, "kim", "s3krit-password")
		kim.expect(200, "of its budget of 1kb, most of it for accounts")(kim.open(""))
		kim.expect(200, "Of 1kb")(kim.open(""))
		kim.expect(400, "raise the cluster setting [namespace.budget]")(kim.send("create-account", "account=shop/web"))
	})
}
