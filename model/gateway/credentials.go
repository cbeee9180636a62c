package gateway

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"jeton/model/service"
)

// keyHeader is where a node looks for a service's credential if Authorization is empty.
const keyHeader = "X-Api-Key"

// credentials say where callers send their token: in TokenHeader if it is set, and in Authorization
// if Bearer is true.
type credentials struct {
	TokenHeader string
	Bearer      bool
}

// Credentials returns the headers that may have the caller's token.
func (c credentials) Credentials() (names []string) {
	if c.Bearer {
		names = append(names, "Authorization")
	}
	if c.TokenHeader != "" {
		names = append(names, c.TokenHeader)
	}
	return names
}

// AtNode is the name under which a service's TokenHeader travels to a node and back. Only the
// token_header of a record keeps its own name. It is in canonical case, because Caddy finds a header of
// the response under no other.
func (c credentials) AtNode() string {
	if c.Bearer {
		return keyHeader
	}
	return http.CanonicalHeaderKey(c.TokenHeader)
}

// CredentialsID is the same for all sites that take tokens in the same headers.
func (c credentials) CredentialsID() string {
	return "jeton_" + digest(strings.Join(c.Credentials(), " "))
}

// AllCredentials returns each of the sites' credentials once.
func (v values) AllCredentials() (all []credentials) {
	for _, s := range v.Sites {
		if !slices.Contains(all, s.credentials) {
			all = append(all, s.credentials)
		}
	}
	return all
}

// AllTokenHeaders returns every header that may have a token at some service, once and in lower case.
func (v values) AllTokenHeaders() []string {
	names := []string{"authorization"}
	for _, c := range v.AllCredentials() {
		names = append(names, strings.ToLower(c.TokenHeader))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// takeTokensIn applies a service's token_header, if it has one. The requirement repeats the name, so
// that nodes refuse a gateway that would pass the token on to the service.
func (s *site) takeTokensIn(name string) error {
	if name == "" {
		return nil
	}
	if !service.HeaderCanHoldToken(name) {
		return errors.New("a gateway cannot take tokens in its token_header: choose a name such as X-API-Key")
	}
	s.credentials = credentials{TokenHeader: name}
	if !s.Require.Has(ParamTokenHeader) {
		s.Require = append(slices.Clone(s.Require), Parameter{Name: ParamTokenHeader, Value: name})
	}
	return nil
}
