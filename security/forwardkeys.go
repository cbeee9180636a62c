package security

import (
	"encoding/base64"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/security/token"
)

// forwardable returns the value of a header for a service with forward_keys, or "" if it has one of
// Jeton's own credentials. With that, the service could act as its caller at Jeton or at other services.
func (s *Service) forwardable(state *fsm.State, header []string) string {
	if len(header) != 1 {
		return ""
	}
	_, afterScheme, _ := strings.Cut(header[0], " ")
	unescaped, _ := url.PathUnescape(header[0])
	if s.hasOwn(state, header[0]) || s.hasPassword(state, strings.TrimSpace(afterScheme)) || unescaped != header[0] && s.hasOwn(state, unescaped) {
		return ""
	}
	return header[0]
}

// credentialWord has the characters of tokens, of JWTs and of base64.
var credentialWord = regexp.MustCompile(`[\w+/.-]+={0,2}`)

// hasOwn looks at each word of a text, also below base64. Clients wrap credentials in many ways.
func (s *Service) hasOwn(state *fsm.State, text string) bool {
	return s.hasPassword(state, text) || slices.ContainsFunc(credentialWord.FindAllString(text, -1), func(word string) bool {
		v := valueOf(token.SecretFrom(word), "")
		if k := s.directory.kindOf(state, v); k != unknownKind || peer.IsJoinToken(word) {
			return s.directory.isOwn(state, k, v)
		}
		decoded, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(word, "="))
		return err == nil && s.hasOwn(state, string(decoded))
	})
}

// hasPassword reports whether a text is NAME:PASSWORD of a user. It does not check the password, because
// a mistyped one gives away nearly as much.
func (s *Service) hasPassword(state *fsm.State, text string) bool {
	name, _, cut := strings.Cut(text, ":")
	return cut && s.isUser(state, name)
}

// isOwn reports whether a value of that kind, valid or not, is a token of Jeton or a workload's JWT.
func (d *directory) isOwn(state *fsm.State, k *kind, v value) bool {
	switch k.name {
	case token.KindImported:
		return false
	case token.KindJWT:
		return d.isOfIssuer(state, v.text)
	default:
		return k != unknownKind || peer.IsJoinToken(v.text.Reveal())
	}
}
