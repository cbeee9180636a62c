package security

import (
	"context"

	"jeton/fsm"
	"jeton/model/keyfile"
)

// PlanImport returns the command that an import would propose in the present state.
func (s *tokensService) PlanImport(ctx context.Context, who Identity, r keyfile.Request) fsm.Command {
	c, _ := s.planImport(ctx, s.core.state.Current(), who, r)
	return c
}
