package security

import (
	"context"

	"jeton/security/internal/replica"
	"jeton/security/token"
)

// Basis is an argument of Remember.
//
// Deprecated: Responses are not cached.
type Basis struct{}

// Basis returns the zero value.
//
// Deprecated: Responses are not cached.
func (s *Service) Basis() Basis { return Basis{} }

// Remember does nothing.
//
// Deprecated: Responses are not cached. Call Authenticate for each request.
func (s *Service) Remember(Basis, Identity, any, ...string) {}

// Recall returns nil, which means that there is no cached response.
//
// Deprecated: Responses are not cached. Call Authenticate for each request.
func (s *Service) Recall(...string) any { return nil }

// BasicAsBearer returns an Authorization header with the scheme Bearer for one that has a token in the
// scheme Basic, and any other header unchanged.
//
// Deprecated: AuthenticateFor reads such headers itself.
func BasicAsBearer(authorization string) string {
	if p := inHeader(authorization, true); p.scheme == schemeBasic && new(directory).kindOf(replica.EmptyState, p.value) != unknownKind {
		return "Bearer " + p.text.Reveal()
	}
	return authorization
}

// KeyAsBearer is BasicAsBearer for an imported key. With onlyAccounts, it asks the leader before it
// concludes that there is no key. Without, it leaves a header with the name of a user unchanged.
//
// Deprecated: AuthenticateFor reads such headers itself.
func (s *Service) KeyAsBearer(ctx context.Context, authorization string, onlyAccounts bool) (_ string, err error) {
	p := inHeader(authorization, true)
	if p.scheme != schemeBasic || !onlyAccounts && s.isUser(s.state.Current(), p.user) {
		return authorization, nil
	}
	if onlyAccounts {
		err = s.awaitImport(ctx, p.value)
	}
	if err != nil || s.directory.kindOf(s.state.Current(), p.value).name != token.KindImported {
		return authorization, err
	}
	return "Bearer " + p.text.Reveal(), nil
}
