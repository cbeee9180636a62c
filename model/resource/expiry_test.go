package resource_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"jeton/model/resource"
)

func TestMovingAnExpiryKeepsTheKeysOfANewerRelease(t *testing.T) {
	const rules = `{"incident":{"expires":"2027-06-01T12:00:00.25Z","newer":[1]},"web":{"accounts":["shop/web"]}}`
	service, later := resource.Body{"allow": []byte(rules)}, time.Date(2028, 6, 1, 12, 0, 0, 25e7, time.UTC)
	for rule, want := range map[string]error{"web": resource.ErrPermanentRule, "gone": resource.ErrNoRule, "incident": nil} {
		if _, err := resource.MoveExpiry(service, rule, later); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", rule, err, want)
		}
	}
	if got, want := string(service["allow"]), strings.Replace(rules, "2027", "2028", 1); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
