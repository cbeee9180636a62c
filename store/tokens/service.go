package tokens

import (
	"jeton/auth"
	"jeton/internal/overload"
)

// Service has the operations on service tokens.
type Service struct {
	core      *auth.Core
	servesTLS bool
	batches   *overload.Turns // by team
	originals *originalsCache
}

// New returns a Service. servesTLS says that the nodes' addresses begin with https.
func New(core *auth.Core, servesTLS bool) *Service {
	return &Service{core: core, servesTLS: servesTLS, batches: overload.NewTurns(1), originals: newOriginalsCache()}
}
