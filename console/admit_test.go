package console_test

import (
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

const admitForm = "admit-to-service"

func TestAdmitGrantsOnlyTheObservedMethodsAndPaths(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"allow":{"read":{"accounts":["shop/web"],"methods":["GET"],"paths":["/orders"]}}}`)
		s.call(s.web, "DELETE", "/admin", 403)
		s.call(s.web, "POST", "/cart/7", 403)
		for _, rule := range []string{"shop-web", "shop-web-2"} {
			_, page := s.kim.open(ordersPage)
			s.kim.expect(200, "The new rule "+rule+" admits shop/web.")(s.kim.send(admitForm, formIn(page, admitForm)...))
		}
		for request, want := range map[string]int{
			"GET /orders": 200, "DELETE /admin": 200, "POST /cart/8": 200,
			"POST /admin": 403, "DELETE /cart": 403, "DELETE /orders": 403, "GET /admin": 403,
		} {
			method, path, _ := strings.Cut(request, " ")
			s.call(s.web, method, path, want)
		}
	})
}

func TestAdmitGivesNoRuleToACallWithAnUnknownPath(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const note = "Some calls of shop/web cannot be admitted here"
		s := newShop(t, `{}`)
		s.call(s.web, "GET", "/orders", 403)
		s.call(s.web, "GET", "/9f1c77ab", 403)
		s.call(s.web, "GET", "/", 403)
		status, page := s.kim.open(ordersPage)
		s.kim.expect(200, note)(status, page)

		form := formIn(page, admitForm)
		without := func(name string) []string {
			return slices.DeleteFunc(slices.Clone(form), func(field string) bool { return strings.HasPrefix(field, name+"=") })
		}
		for _, wider := range [][]string{without("methods"), without("paths"), with(form, "paths=/"), with(form, "paths=/*")} { // as on a page of 0.9.0
			s.kim.expect(400, "Nothing was changed")(s.kim.send(admitForm, wider...))
		}
		s.kim.expect(200, "admits shop/web")(s.kim.send(admitForm, form...))
		s.stores(`"allow":{"shop-web":{"accounts":["shop/web"],"methods":["GET"],"paths":["/orders"]}}`)
		if _, page = s.kim.open(ordersPage); !strings.Contains(page, note) || strings.Contains(page, admitForm) {
			t.Errorf("the remaining calls need the note, and no button: %s", page)
		}
	})
}
