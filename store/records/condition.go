package records

import (
	"context"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/model/resource"
)

// IfAsNow is IfMatch for the record as it is now, or IfAbsent if there is none. A nil kind stands for
// roles. Call it before reading the record.
func (s *Service) IfAsNow(ctx context.Context, kind *resource.Kind, name string) (context.Context, error) {
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return ctx, err
	}
	if kind == nil {
		if role, exists := state.Role(name); exists {
			return auth.IfMatch(ctx, role.ETag()), nil
		}
	} else if record, exists := stored.Find(state, kind, kind.Split(name)); exists {
		return auth.IfMatch(ctx, record.ETag), nil
	}
	return auth.IfAbsent(ctx), nil
}
