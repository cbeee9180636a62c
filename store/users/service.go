package users

import "jeton/auth"

// Service has the operations on users, roles and application privileges.
type Service struct {
	core *auth.Core
}

// New returns a Service.
func New(core *auth.Core) *Service {
	return &Service{core: core}
}
