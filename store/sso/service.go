package sso

import (
	"jeton/auth"
	"jeton/model/person"
)

// Service has the operations on people who sign in through the provider.
type Service struct {
	core     *auth.Core
	provider person.Provider
}

// New returns a Service. provider is the OpenID Connect provider in this node's settings.
func New(core *auth.Core, provider person.Provider) *Service {
	return &Service{core: core, provider: provider}
}
