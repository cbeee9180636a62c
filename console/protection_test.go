package console_test

import (
	"testing"

	"jeton/internal/testing/testkit"
)

func TestAnOpenServiceIsShownAsUnprotected(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		kim := newShop(t, `{"public":["/"]}`).kim
		kim.expect(200, "shop/orders has only public paths")(kim.open(""))
		kim.expect(200, "public, not protected")(kim.open("services?show=observed"))
		kim.expect(200, "this service is not protected")(kim.open(ordersPage))
	})
}

func TestASavedServiceWarnsAboutForeignSyntaxAndLostLimits(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		kim := newShop(t, `{"allow":{"web":{"accounts":["shop/web"],"methods":["GET"]}}}`).kim
		kim.expect(200, "no longer limited by [methods]")(kim.send("change-service", append(kim.editForm(), rules("web|shop/web|||")...)...))
		kim.expect(200, "as in shop/*")(kim.send("create-service", append(rules("web|shop/.*|||"), "service=shop/cart", "mode=enforce")...))
		kim.expect(200, "as in shop/*")(kim.open("service?service=shop/cart"))
	})
}
