package security

import "jeton/internal/overload"

// tokensService has the operations on service tokens.
type tokensService struct {
	core      *Core
	servesTLS bool
	batches   *overload.Turns // by team
}

// newTokensService returns a tokensService. servesTLS says that the nodes' addresses begin with https.
func newTokensService(core *Core, servesTLS bool) *tokensService {
	return &tokensService{core: core, servesTLS: servesTLS, batches: overload.NewTurns(1)}
}
