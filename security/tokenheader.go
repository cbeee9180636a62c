package security

import (
	"cmp"
	"strings"
)

// TokenHeaderError refuses a request because its gateway or guard does not know the service's
// token_header. It would pass the credential on to the service.
type TokenHeaderError struct {
	Service     string
	TokenHeader string // of the service; "" if it has none
}

func (e *TokenHeaderError) Error() string {
	return "it was not made for the present token_header of the service " + e.Service
}

// tokenHeader returns the service's token_header. p may be nil.
func (p *policy) tokenHeader() string {
	if p == nil {
		return ""
	}
	return p.TokenHeader
}

// withholds reports whether the gateway keeps the service's credential away from it. Every gateway does
// that for X-Api-Key, and passes on the Authorization of Jeton's response. p may be nil.
func (r ServiceRequest) withholds(p *policy) bool {
	const ofEveryGateway = "X-Api-Key"
	if p == nil || r.AnyTokenHeader {
		return true
	}
	return r.TokenHeader == p.TokenHeader || strings.EqualFold(cmp.Or(r.TokenHeader, ofEveryGateway), p.TokenHeader)
}

// readAs returns the request with only those credentials that count at the service. p may be nil.
func (r ServiceRequest) readAs(p *policy) ServiceRequest {
	if name := p.tokenHeader(); name != "" {
		r.Authorizations, r.Keys = nil, r.Header.Values(name)
	}
	return r
}
