package person

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
)

// ProtocolClaims describe a token, not a person. They differ at each sign-in, so Jeton does not keep them.
var ProtocolClaims = []string{
	"aud", "azp", "exp", "iat", "nbf", "jti", "nonce", "typ", "at_hash", "c_hash", "s_hash", "rt_hash", "auth_time", "sid", "session_state",
	"aio", "rh", "uti", "ipaddr", "pwd_exp", "login_hint", "_claim_names", "_claim_sources",
}

// IsSessionClaim reports whether a claim says how somebody has signed in, rather than who they are.
func IsSessionClaim(name string) bool {
	return slices.Contains([]string{"amr", "acr", "acrs", "idp", "identity_provider"}, name)
}

// Session is what a session remembers of its own sign-in. A person's record has the claims of
// the last one, which may have used a stronger method.
type Session struct {
	// Claims are those for which IsSessionClaim is true.
	Claims map[string]json.RawMessage `json:"claims,omitempty"`
	// Digests stand for the other claims. A provider can describe a sign-in in a claim of any name,
	// so a value that this sign-in lacked must give the session no role.
	Digests []string `json:"digests,omitempty"`
}

// Session returns what a session of this sign-in remembers.
func (c *Claims) Session() *Session {
	s := &Session{Claims: map[string]json.RawMessage{}}
	for _, claims := range []map[string]json.RawMessage{c.Other, c.Nested} {
		for name, value := range claims {
			if IsSessionClaim(name) {
				s.Claims[name] = value
			} else {
				s.Digests = append(s.Digests, digest(name, value))
			}
		}
	}
	slices.Sort(s.Digests)
	return s
}

// Had reports whether the session's sign-in had this value of a claim.
func (s *Session) Had(name string, value json.RawMessage) bool {
	return slices.Contains(s.Digests, digest(name, value))
}

func digest(name string, value json.RawMessage) string {
	stored, _ := json.Marshal(value) // storing a value changes its spaces and escapes in the same way
	sum := sha256.Sum256(fmt.Appendf(nil, "%q%s", name, stored))
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}
