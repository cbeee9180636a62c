// Package storetest runs the token store on a simulated cluster, for tests. It links neither protect nor ops, so the
// store's tests show that it works alone. Package servicetest adds the other features.
//
//	n := storetest.OneNode(t)
//	bearer := storetest.Presented(n.CreateToken("token1"))
//	n.World.Later(time.Hour) // the clock stands still otherwise
//	n.ExpectAccepted(bearer)
package storetest

import (
	"jeton/auth"
	"jeton/store"
	"jeton/store/oauth"
	"jeton/store/purge"
	"jeton/store/records"
	"jeton/store/sso"
	"jeton/store/tokens"
	"jeton/store/trusts"
	"jeton/store/users"
)

// Embedded fields need different names.
type (
	authService    = auth.Service
	tokensService  = tokens.Service
	oauthService   = oauth.Service
	usersService   = users.Service
	recordsService = records.Service
	trustsService  = trusts.Service
	ssoService     = sso.Service
)

// features embeds the core and all rooms, so that a test says node.CreateServiceToken.
type features struct {
	*auth.Core
	*authService
	*tokensService
	*oauthService
	*usersService
	*recordsService
	*trustsService
	*ssoService
	*purge.Job
}

// Reopen builds the node's store again with different settings, and returns it.
func (n *Node) Reopen(c store.Config) *store.Store {
	s := store.New(n.Core, c)
	n.features = features{n.Core, n.Service, s.Tokens, s.OAuth, s.Users, s.Records, s.Trusts, s.SSO, purge.NewJob(n.Core, c.Protection)}
	return s
}
