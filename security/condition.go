package security

import (
	"context"
	"errors"

	"jeton/fsm"
)

// ErrPreconditionFailed refuses a conditional change.
var ErrPreconditionFailed = errors.New("the record is not the one that [if_match] or [if_none_match] describes, and nothing was changed: read it again with GET /_jeton/config")

type conditionKey struct{}

// IfMatch returns a context in which a role, an issuer, an account or a trust is put or deleted
// only if it has this ETag; "*" matches any record that exists.
func IfMatch(ctx context.Context, etag string) context.Context {
	if etag == "*" {
		return context.WithValue(ctx, conditionKey{}, fsm.IfPresent)
	}
	return context.WithValue(ctx, conditionKey{}, fsm.Condition(etag))
}

// IfAbsent is IfMatch for a record that must not exist.
func IfAbsent(ctx context.Context) context.Context {
	return context.WithValue(ctx, conditionKey{}, fsm.IfAbsent)
}

// addCondition copies the context's condition into the command, because only Apply can decide it.
func addCondition(ctx context.Context, c fsm.Command) {
	condition, ok := ctx.Value(conditionKey{}).(fsm.Condition)
	if !ok {
		return
	}
	switch c := c.(type) {
	case *fsm.PutRole:
		c.If = condition
	case *fsm.DeleteRole:
		c.If = condition
	case *fsm.PutIssuer:
		c.If = condition
	case *fsm.DeleteIssuer:
		c.If = condition
	case *fsm.PutServiceAccount:
		c.If = condition
	case *fsm.DeleteServiceAccount:
		c.If = condition
	case *fsm.PutTrust:
		c.If = condition
	case *fsm.DeleteTrust:
		c.If = condition
	}
}
