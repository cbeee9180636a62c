package console_test

import (
	"slices"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestTheFormKeepsAnExpiryAndTurnsADurationIntoATime(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const past = "2020-06-01T12:00:07.25Z"
		s := newShop(t, `{"allow":{"incident":{"accounts":["shop/web"],"expires":"`+past+`"}}}`)
		kim := s.kim
		withExpiry := func(text string) []string {
			form := kim.editForm()
			form[slices.Index(form, "allow_expires="+past)] = "allow_expires=" + text
			return append(form, "sure=yes")
		}
		kim.expect(200, ">expired <time")(kim.open(ordersPage))
		kim.expect(200, "was saved.")(kim.send("change-service", kim.editForm()...))
		s.stores(past)

		kim.expect(400, "cannot be removed")(kim.send("change-service", withExpiry("")...))
		kim.expect(400, "minutes or months")(kim.send("change-service", withExpiry("6M")...))
		kim.expect(200, "was saved.")(kim.send("change-service", withExpiry("4h")...))
		kim.expect(200, ">expires <time")(kim.open(ordersPage))
	})
}
