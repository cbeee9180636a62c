package security

import "jeton/model/person"

// ssoService has the operations on people who sign in through the provider.
type ssoService struct {
	core     *Core
	provider person.Provider
}

// newSsoService returns a ssoService. provider is the OpenID Connect provider in this node's settings.
func newSsoService(core *Core, provider person.Provider) *ssoService {
	return &ssoService{core: core, provider: provider}
}
