// Package lifetime computes the times of a service token: when its secrets end, and when they were
// last used. Its errors are complete messages for the caller of an operation.
package lifetime

import (
	"cmp"
	"errors"
	"time"

	"jeton/fsm"
	"jeton/internal/text/timevalue"
)

// MaxExpiration is the longest lifetime that a caller can ask for.
const MaxExpiration = 10 * 365 * 24 * time.Hour

// How long the previous secret of a rotated token remains valid.
const (
	defaultGrace = 24 * time.Hour
	MaxGrace     = 30 * 24 * time.Hour
)

// HasExpired reports whether the token's current secret has ended.
func HasExpired(t *fsm.ServiceToken, now time.Time) bool {
	return t.Expires != 0 && t.Expires <= now.UnixMilli()
}

// LimitExpiry applies the setting service_token.max_lifetime to a secret that is created now and is
// to expire then, both in Unix milliseconds. One that would never expire (0) gets the longest
// lifetime, and a later time is an error.
func LimitExpiry(state *fsm.State, now, expires int64) (int64, error) {
	longest := state.TokenSettings().MaxLifetime
	switch {
	case longest == 0:
		return expires, nil
	case expires > now+longest:
		return 0, errors.New("the cluster setting service_token.max_lifetime allows new tokens to last at most " +
			timevalue.Text(time.Duration(longest)*time.Millisecond) + ": choose an earlier expiration, or leave it out to get that one")
	}
	return cmp.Or(expires, now+longest), nil
}

// RenewedExpiry returns when a token expires that is rotated now. The longest lifetime also applies
// if none is requested: a token from before that setting must not yield secrets that last for ever.
func RenewedExpiry(state *fsm.State, t *fsm.ServiceToken, now int64, lifetime time.Duration) (int64, error) {
	if lifetime > 0 {
		return LimitExpiry(state, now, now+lifetime.Milliseconds())
	}
	if expires, err := LimitExpiry(state, now, t.Expires); err == nil {
		return expires, nil
	}
	return LimitExpiry(state, now, 0)
}

// PreviousUntil returns until when the present secret remains valid, in Unix
// milliseconds; 0: it ends at once.
func PreviousUntil(t *fsm.ServiceToken, now time.Time, grace *time.Duration) int64 {
	g := defaultGrace
	if grace != nil {
		g = *grace
	}
	if g == 0 {
		return 0
	}
	until := now.Add(g).UnixMilli()
	if t.Expires != 0 {
		until = min(until, t.Expires)
	}
	return until
}

// ImportedExpiry is LimitExpiry for a key that is imported now.
func ImportedExpiry(state *fsm.State, now, expires int64) (int64, error) {
	switch {
	case expires != 0 && expires <= now:
		return 0, errors.New("the key has expired: remove it, or give it a later expiry")
	case expires > now+MaxExpiration.Milliseconds():
		return 0, errors.New("the key expires in more than 3650 days: give it an earlier expiry, or none")
	}
	return LimitExpiry(state, now, expires)
}

// HasImportedKey reports whether the token's secret is an imported key, or was one before a
// rotation whose grace period has not ended.
func HasImportedKey(t *fsm.ServiceToken, now time.Time) bool {
	if _, ok := fsm.ImportedSum(t.Hash); ok {
		return true
	}
	_, ok := t.ImportedSum()
	return ok && t.Previous.Until > now.UnixMilli()
}

// KeyLastUsed is the last use of the token's imported key.
func KeyLastUsed(t *fsm.ServiceToken) int64 {
	if t.Previous != nil {
		return t.Previous.LastUsed
	}
	return t.LastUsed
}

// LastTouched is when the token may have been used last, or else when it was created.
func LastTouched(t *fsm.ServiceToken) int64 {
	if t.LastUsed == 0 {
		return t.Created
	}
	return t.LastUsed + time.Hour.Milliseconds()
}
