package auth

import (
	"context"
	"encoding/base64"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/token"
)

// A service may have keys of its own, which Jeton does not know. These functions tell them from Jeton's credentials.

// RefuseForeign refuses the value of an Authorization header without a read-index round, if it is no credential of
// Jeton and applies holds in the same state. Otherwise it returns nil, and has decided nothing.
func (s *Core) RefuseForeign(ctx context.Context, authorization string, applies func(*fsm.State) bool) error {
	p := inHeader(authorization, true)
	v := p.Value
	if !s.Replica.AcceptsFor(ctx, func(state *fsm.State) (bool, error) {
		k := s.Directory.kindOf(state, v)
		return k.name != token.KindImported && !s.Directory.isOwn(state, k, v) && applies(state), nil
	}) {
		return nil
	}
	refused := s.withCause(&p, observedRefusal(&p))
	s.Audit.Authentication(ctx, Identity{}, refused)
	return refused
}

// observedRefusal refuses a value that Jeton does not know, for the reason that mode enforce would give.
func observedRefusal(p *presentation) error {
	switch {
	case p.scheme == schemeBasic:
		return &AuthenticationError{Kind: BadBearer, cause: CauseOf(errOnlyAccounts)}
	case p.unknown != nil:
		return p.unknown
	}
	return &AuthenticationError{Kind: BadBearer}
}

// HasOwnCredential reports whether the value of a header has a credential of Jeton in any usual wrapping, valid or
// not. An imported key does not count.
func (d *Directory) HasOwnCredential(state *fsm.State, header string) bool {
	_, afterScheme, _ := strings.Cut(header, " ")
	unescaped, _ := url.PathUnescape(header)
	return d.hasOwn(state, header) || d.hasPassword(state, strings.TrimSpace(afterScheme)) || (unescaped != header && d.hasOwn(state, unescaped))
}

// credentialWord has the characters of tokens, of JWTs and of base64.
var credentialWord = regexp.MustCompile(`[\w+/.-]+={0,2}`)

// hasOwn looks at each word of a text, also below base64. Clients wrap credentials in many ways.
func (d *Directory) hasOwn(state *fsm.State, text string) bool {
	return d.hasPassword(state, text) || slices.ContainsFunc(credentialWord.FindAllString(text, -1), func(word string) bool {
		v := ValueOf(token.SecretFrom(word), "")
		if k := d.kindOf(state, v); k != unknownKind || peer.IsJoinToken(word) {
			return d.isOwn(state, k, v)
		}
		decoded, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(word, "="))
		return err == nil && d.hasOwn(state, string(decoded))
	})
}

// hasPassword reports whether a text is NAME:PASSWORD of a user. It does not check the password, because
// a mistyped one gives away nearly as much.
func (d *Directory) hasPassword(state *fsm.State, text string) bool {
	name, _, cut := strings.Cut(text, ":")
	return cut && d.IsUser(state, name)
}

// isOwn reports whether a value of that kind, valid or not, is a token of Jeton or a workload's JWT.
func (d *Directory) isOwn(state *fsm.State, k *kind, v Value) bool {
	switch k.name {
	case token.KindImported:
		return false
	case token.KindJWT:
		return d.isOfIssuer(state, v.Text)
	default:
		return k != unknownKind || peer.IsJoinToken(v.Text.Reveal())
	}
}
