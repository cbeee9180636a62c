package console_test

import (
	"testing"

	"jeton/internal/testing/testkit"
)

func TestTheFormKeepsAnExpiryAndTurnsADurationIntoATime(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const past = "2020-06-01T12:00:07.25Z"
		s := newShop(t, `{"allow":{"incident":{"accounts":["shop/web"],"expires":"`+past+`"}}}`)
		kim := s.kim
		kim.expect(200, ">expired <time")(kim.open(ordersPage))
		kim.expect(200, "was saved.")(kim.send("change-service", kim.editForm()...))
		kim.expect(200, "was saved.")(kim.send(changeRule, kim.ruleForm(changeRule, "incident")...))
		s.stores(past)

		kim.expect(400, "minutes or months")(kim.send(changeRule, kim.ruleForm(changeRule, "incident", "until=6M")...))
		kim.expect(200, "was saved.")(kim.send(changeRule, kim.ruleForm(changeRule, "incident", "until=4h")...))
		kim.expect(200, ">expires <time")(kim.open(ordersPage))
	})
}

func TestTheFormReadsTheTimesThatCommandsRead(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"outage":"1h","allow":{"incident":{"accounts":["shop/web"],"expires":"2040-01-01T00:00:00Z"}}}`)
		kim := s.kim
		for typed, stored := range map[string]string{
			"2040-06-01 14:00 UTC": "2040-06-01T14:00:00Z", "2040-06-02": "2040-06-02T00:00:00Z", "2040-06-03 14:00:00 +0200": "2040-06-03T12:00:00Z",
		} {
			kim.expect(200, "was saved.")(kim.send(changeRule, kim.ruleForm(changeRule, "incident", "until="+typed)...))
			s.stores(stored)
		}
		kim.expect(200, "was saved.")(kim.send("change-service", with(kim.editForm(), "outage=1h30m")...))
		s.stores(`"outage":"90m"`)
	})
}
