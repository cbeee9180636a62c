package auth

import (
	"context"
	"errors"

	"jeton/fsm"
)

// ErrPreconditionFailed refuses a conditional change.
var ErrPreconditionFailed = errors.New("the record is not the one that [if_match] or [if_none_match] describes, and nothing was changed: read it again with GET /_jeton/config")

type conditionKey struct{}

// IfMatch returns a context in which a user is put, or a role or a record is put or deleted,
// only if it has this ETag; "*" matches any record that exists.
func IfMatch(ctx context.Context, etag string) context.Context {
	if etag == "*" {
		return WithCondition(ctx, fsm.IfPresent)
	}
	return WithCondition(ctx, fsm.Condition(etag))
}

// IfAbsent is IfMatch for a record that must not exist.
func IfAbsent(ctx context.Context) context.Context {
	return WithCondition(ctx, fsm.IfAbsent)
}

// WithCondition returns a context in which a change has that condition; "" removes the condition.
func WithCondition(ctx context.Context, c fsm.Condition) context.Context {
	return context.WithValue(ctx, conditionKey{}, c)
}

// ConditionOf returns the condition of the context's changes, or "" if there is none.
func ConditionOf(ctx context.Context) fsm.Condition {
	c, _ := ctx.Value(conditionKey{}).(fsm.Condition)
	return c
}

// MeetsCondition reports whether a record fulfils the condition that a caller has asked for. asSeen is the record's ETag, or
// fsm.IfAbsent.
func MeetsCondition(asSeen, asked fsm.Condition) bool {
	return asked == "" || asked == asSeen || (asked == fsm.IfPresent && asSeen != fsm.IfAbsent)
}

// AddCondition copies the context's condition into the command, because only Apply can decide it.
// It refuses a command that would ignore the condition.
func AddCondition(ctx context.Context, c fsm.Command) error {
	condition := ConditionOf(ctx)
	if condition == "" {
		return nil
	}
	conditional, can := c.(fsm.Conditional)
	if !can {
		return &ArgumentError{"the change [" + fsm.NameOf(c) + "] cannot be conditional, and nothing was changed: send it without a condition"}
	}
	conditional.Require(condition)
	return nil
}
