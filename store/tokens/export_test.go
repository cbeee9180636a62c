package tokens

import (
	"context"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/keyfile"
)

// PlanImport returns the command that an import would propose in the present state.
func (s *Service) PlanImport(ctx context.Context, who auth.Identity, r keyfile.Request) fsm.Command {
	c, _ := s.planImport(ctx, s.core.State.Current(), who, r)
	return c
}

const MaxLeftTokens = maxLeftTokens
