package finding

import (
	"testing"
	"time"
)

func TestWhenATokenIsDueForRotation(t *testing.T) {
	const hour, day = time.Hour, 24 * time.Hour
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	at := func(d time.Duration) int64 { return now.Add(d).UnixMilli() }
	for want, tokens := range map[bool]map[string]Token{
		false: {
			"four hours, new and in use":  {Created: at(0), LastUsed: at(0), Expires: at(4 * hour)},
			"four hours, its job is done": {Created: at(-3 * hour), LastUsed: at(-3 * hour), Expires: at(hour)},
			"four hours, never used":      {Created: at(-3 * hour), Expires: at(hour)},
			"half an hour, used at once":  {Created: at(-24 * time.Minute), LastUsed: at(-30 * time.Minute), Expires: at(6 * time.Minute)},
			"eight days, six left":        {Created: at(-2 * day), LastUsed: at(0), Expires: at(6 * day)},
			"90 days, eight left":         {Created: at(-82 * day), LastUsed: at(0), Expires: at(8 * day)},
			"renewed in time":             {Created: at(-82 * day), Expires: at(hour), Renewable: true},
			"expired":                     {Created: at(-82 * day), Expires: at(0)},
			"without an expiry":           {Created: at(-82 * day)},
		},
		true: {
			"four hours, still in use": {Created: at(-3 * hour), LastUsed: at(-hour), Expires: at(hour)},
			"four days, a nightly job": {Created: at(-3 * day), LastUsed: at(-day), Expires: at(day)},
			"30 days, a monthly job":   {Created: at(-24 * day), LastUsed: at(-24 * day), Expires: at(6 * day)},
			"its renewal is overdue":   {Created: at(-3 * hour), Expires: at(hour), Renewable: true, RenewalOverdue: true},
			"created by a wrong clock": {Created: at(300 * day), Expires: at(day)},
		},
	} {
		for name, token := range tokens {
			if got := token.RotationDue(now); got != want {
				t.Errorf("%s: due is %v, want %v", name, got, want)
			}
		}
	}
}
