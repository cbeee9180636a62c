package security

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
