package protect

import (
	"cmp"
	"strings"

	"jeton/fsm"
	"jeton/model/service"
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

// credentialHeaders names the headers in which the service's callers send their credential.
func credentialHeaders(p *service.Policy) string {
	return cmp.Or(p.TokenHeader, "Authorization and X-Api-Key")
}

// tokenHeaderWarnings describes what the counts of calls cannot show, because they do not say which
// header a caller uses. Either policy is nil if the service does not exist.
func tokenHeaderWarnings(was, is *service.Policy) (warnings []string) {
	if is == nil {
		return nil
	}
	if was != nil && !strings.EqualFold(was.TokenHeader, is.TokenHeader) {
		warnings = append(warnings, "the credential will be read only from "+credentialHeaders(is)+
			"; callers that use a different header will be refused, and so may all others until you generate the gateway's configuration again")
	}
	if is.TokenHeader != "" && is.Challenge != "" {
		warnings = append(warnings, "[challenge] cannot help a caller of a service with [token_header], because clients answer a challenge in Authorization")
	}
	return warnings
}

// forwardable returns the value of a header for a service with forward_keys, or "" if it has one of
// Jeton's own credentials. With that, the service could act as its caller at Jeton or at other services.
func (s *Service) forwardable(state *fsm.State, header []string) string {
	if len(header) != 1 || s.core.Directory.HasOwnCredential(state, header[0]) {
		return ""
	}
	return header[0]
}
