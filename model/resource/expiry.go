package resource

import (
	"errors"
	"time"
)

// The reasons why MoveExpiry changes nothing.
var (
	ErrNoRule        = errors.New("the service has no such rule")
	ErrPermanentRule = errors.New("the rule is permanent")
)

// MoveExpiry changes when a temporary rule of a service expires, and returns the previous expiry. The rest of the body
// stays as it is, including any fields that this release does not know.
func MoveExpiry(service Body, rule string, expires time.Time) (previous time.Time, err error) {
	rules := Value[map[string]Body](service, "allow")
	if rules[rule] == nil {
		return time.Time{}, ErrNoRule
	}
	if previous, err = time.Parse(time.RFC3339, Value[string](rules[rule], "expires")); err != nil {
		return time.Time{}, ErrPermanentRule
	}
	Set(rules[rule], "expires", instant(expires))
	Set(service, "allow", rules)
	return previous, nil
}

// ExpiryWarning returns a message if moving a rule's expiry shortens or revives the rule, or else "". previous is zero
// for a rule that was permanent.
func ExpiryWarning(rule string, previous, expires, now time.Time) string {
	switch {
	case previous.IsZero():
	case expires.Before(previous):
		return "this shortens the rule " + rule + ", whose expiry was " + instant(previous)
	case !previous.After(now) && expires.After(now):
		return "the rule " + rule + " had expired at " + instant(previous) + ", and now admits its callers again"
	}
	return ""
}

// instant writes a time as the JSON of an Expiry has it.
func instant(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
