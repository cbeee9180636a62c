package trusts

import "jeton/auth"

// Service has the operations on issuers and trusts, apart from putting and deleting them.
type Service struct {
	core          *auth.Core
	defaultIssuer string
}

// New returns a Service. defaultIssuer is as in package records.
func New(core *auth.Core, defaultIssuer string) *Service {
	return &Service{core: core, defaultIssuer: defaultIssuer}
}
