package lifetime

import (
	"errors"

	"jeton/fsm"
)

// RenewalOf returns the Renewal of a token whose value is issued now, and expires then.
func RenewalOf(now, expires int64) (*fsm.Renewal, error) {
	if expires <= now {
		return nil, errors.New("a renewable token must expire: give it an expiration, such as 30d")
	}
	return &fsm.Renewal{Lifetime: expires - now}, nil
}

// Due returns when a value may renew itself: half of the next value's lifetime before its expiry. It
// has then expired when the next value is due, so a renewal never cuts a value short.
func Due(expires, nextLifetime int64) int64 { return expires - nextLifetime/2 }
