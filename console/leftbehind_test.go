package console_test

import (
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestDisablingOrDeletingAUserShowsWhatTheyLeaveBehind(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		mustPut(t, n, "/_security/user/ann", `{"password":"s3krit-password","roles":["superuser"]}`)
		mustPut(t, n, "/_security/service/shop/api", `{"roles":[]}`)
		newToken(t, n, "shop/api", "web", "")
		story.Must(t, n, "POST", "/_security/service/shop/api/credential/token/web/_rotate", "", story.As("ann", "s3krit-password"))
		story.Must(t, n, "PUT", "/_security/role_mapping/hers", `{"enabled":true,"roles":["viewer"],"rules":{"field":{"groups":"a"}}}`, story.As("ann", "s3krit-password"))

		const command = "jeton token rotate shop/api/web --grace 0"
		admin := signedIn(t, n, "elastic", nodetest.Password)
		admin.expect(200, "secret given to ann")(admin.open("tokens"))
		admin.expect(200, "previous secret given to elastic")(admin.open("tokens"))
		admin.expect(200, command)(admin.send("enable-user", "user=ann", "enabled=false"))
		admin.expect(200, command)(admin.send("delete-user", "user=ann", "sure=yes"))
		admin.expect(200, command)(admin.open("left-behind?user=ann"))
		admin.expect(200, "jeton role-mapping show hers")(admin.open("left-behind?user=ann"))
		admin.expect(200, "jeton audit --only changes --account ann")(admin.open("left-behind?user=ann"))
	})
}
