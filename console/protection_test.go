package console_test

import (
	"slices"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAnOpenServiceIsShownAsUnprotected(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		story.RestoreServices(t, n, map[string]string{"shop/orders": `{"public":["/"]}`})
		kim := newShopAt(t, n, `{"public":["/"]}`).kim
		kim.expect(200, "shop/orders has only public paths")(kim.open(""))
		kim.expect(200, "public, not protected")(kim.open("services?show=observed"))
		kim.expect(200, "this service is not protected")(kim.open(ordersPage))
	})
}

func TestAServiceIsRefusedForForeignSyntaxAndWarnedAboutLostLimits(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		kim := newShop(t, `{"allow":{"web":{"accounts":["shop/web"],"methods":["GET"]}}}`).kim
		unticked := slices.DeleteFunc(kim.ruleForm(changeRule, "web"), func(field string) bool { return field == "methods=GET" })
		kim.expect(200, "no longer limited by [methods]")(kim.send(changeRule, with(unticked, "sure=yes")...))
		kim.expect(400, "as in shop/*")(kim.send(changeRule, kim.ruleForm(changeRule, "web", "accounts=shop/.*")...))
	})
}
