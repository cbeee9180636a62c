package security

import (
	"context"
	"errors"
	"slices"

	"jeton/fsm"
	"jeton/internal/wildcard"
	"jeton/security/trust"
	"jeton/security/workload"
)

// A reduction replaces an account or a trust by one that only has fewer rights. Whoever manages
// the account may make it, even without the right to grant the roles that remain.

// reduction returns the ETag of the record in that state if a change reduces it, or else "".
type reduction func(*fsm.State) (etag string)

// accountReduction recognises settings that disable an account or remove roles, and give nothing.
func accountReduction(principal string, a AccountSettings) reduction {
	return func(state *fsm.State) string {
		known, ok := state.ServiceAccount(principal)
		if !ok || !within(a.Roles, known.Roles) || a.Enabled && (known.Disabled || within(known.Roles, a.Roles)) {
			return ""
		}
		return known.ETag()
	}
}

// trustReduction recognises settings that admit no other JWT than the trust does, to no other role.
func trustReduction(principal, name string, t trust.Trust) reduction {
	return func(state *fsm.State) string {
		known, ok := state.Trust(principal, name)
		if !ok || t.Issuer != known.Issuer || known.SingleUse && !t.SingleUse || !admitsNoMore(t.Claims, known.Claims) ||
			known.Roles != nil && (t.Roles == nil || !within(t.Roles, known.Roles)) {
			return ""
		}
		return known.ETag()
	}
}

func within(names, others []string) bool { return len(intersection(names, others)) == len(names) }

// admitsNoMore reports whether every JWT that matches the claims certainly matches the previous ones.
func admitsNoMore(claims, previous map[string]string) bool {
	conditions, err := workload.Compile(previous)
	for name, pattern := range claims {
		// This is the only condition that admits more JWTs when it is added.
		if conditions.RefusesFork(workload.Claims{{Pointer: workload.Pointer(name), Value: pattern}}) {
			return false
		}
	}
	// Only a star of the previous pattern can match a star of the new one.
	return err == nil && !slices.ContainsFunc(conditions, func(c workload.Condition) bool {
		pattern, kept := claims[c.Claim]
		return !kept || !wildcard.MatchStars(c.Pattern, pattern)
	})
}

// putReducing calls put with the claim, which it marks if the change is a reduction. Such a change
// is conditional, because it could give back what a concurrent one has taken away.
func (s *Service) putReducing(ctx context.Context, who Identity, c claim, reduces reduction, put func(context.Context, claim) error) error {
	if who.May(c.action) && who.limit == nil || !who.MayOn(c.action, c.accounts[0]) {
		return put(ctx, c) // it makes no difference for this caller
	}
	for {
		state, err := s.Fresh(ctx)
		if err != nil {
			return err
		}
		etag := reduces(state)
		if etag == "" {
			return put(ctx, c)
		}
		if asked, ok := ctx.Value(conditionKey{}).(fsm.Condition); ok && asked != fsm.IfPresent && asked != fsm.Condition(etag) {
			return ErrPreconditionFailed
		}
		if err := put(IfMatch(ctx, etag), c.reduced()); !errors.Is(err, ErrPreconditionFailed) {
			return err
		}
	}
}
