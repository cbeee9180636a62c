package auth

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"strings"

	"jeton/fsm"
	"jeton/model/token"
	"jeton/model/workload"
)

// maxCredential bounds a presented credential, in bytes.
const maxCredential = 8 << 10

// presentation is what a caller has sent to a route. Routes differ in where they read it. What kind of
// value it is, only the table in authenticate_kinds.go decides.
type presentation struct {
	Value
	use jwtUse

	// With hasPassword, the caller may be this user instead.
	hasPassword bool
	user        string
	password    token.Secret

	// unknown, if not nil, is the error for a value that is not of a kind that the route takes.
	unknown error
	// onlyServiceTokens takes only service tokens and imported keys.
	onlyServiceTokens bool
	// scheme is that of the Authorization header, where it matters.
	scheme scheme
}

type scheme int

const (
	schemeBearer scheme = iota // or no header
	schemeBasic
	// schemeOther is any other scheme, or none. Callers of imported keys use them, so they work for
	// every token, but all refusals are those of Elasticsearch for that scheme.
	schemeOther
)

// inHeader reads the value of an Authorization header. The API takes a token as a Basic password under
// the name of its account. A gateway takes it under any name, or as the name before an empty password:
// Git, pip and registry clients can send a token in no other way.
func inHeader(authorization string, atGateway bool) presentation {
	name, text, hasScheme := strings.Cut(authorization, " ")
	text = strings.TrimSpace(text)
	switch {
	case authorization == "":
		return presentation{unknown: &AuthenticationError{Kind: MissingCredentials}}
	case len(text) > maxCredential && workload.IsJWT(text):
		return presentation{unknown: &AuthenticationError{Kind: BadJWT, Reason: fmt.Sprintf("the JWT is longer than %d bytes, the limit for a header: exchange it at /oauth2/token", maxCredential)}}
	case len(text) > maxCredential || !hasScheme && len(name) > maxCredential:
		return presentation{unknown: unreadable(fmt.Sprintf("invalid authentication header value: it is longer than [%d] bytes", maxCredential))}
	case strings.EqualFold(name, "Basic"):
		user, password, err := parseBasic(text)
		p := presentation{scheme: schemeBasic, hasPassword: err == nil, user: user, password: password, unknown: err}
		if atGateway {
			p.Value = ValueOf(token.SecretFrom(cmp.Or(password.Reveal(), user)), "")
		} else if strings.Contains(user, "/") {
			p.Value = ValueOf(password, user)
		}
		return p
	case text != "" && strings.EqualFold(name, "Bearer"):
		return presentation{Value: ValueOf(token.SecretFrom(text), "")}
	case text != "" && strings.EqualFold(name, "ApiKey"):
		return presentation{Value: ValueOf(token.SecretFrom(text), ""), scheme: schemeOther, unknown: &AuthenticationError{Kind: BadAPIKey}}
	case !hasScheme:
		text = authorization
	}
	return presentation{
		Value: ValueOf(token.SecretFrom(text), ""), scheme: schemeOther,
		unknown: unreadable("invalid authentication header value: [Basic] or [Bearer], a space and the credentials are expected"),
	}
}

// kindIn is kindOf, or unknownKind for a kind that the route does not take.
func (p *presentation) kindIn(d *Directory, state *fsm.State) *kind {
	if k := d.kindOf(state, p.Value); k.isServiceToken() || !p.onlyServiceTokens {
		return k
	}
	return unknownKind
}

func unreadable(reason string) error { return &AuthenticationError{Kind: BadScheme, Reason: reason} }

// parseBasic reads base64, padded or not, of NAME:PASSWORD. Its errors have the texts
// of Elasticsearch.
func parseBasic(value string) (name string, password token.Secret, err error) {
	encoding := base64.RawStdEncoding
	if strings.HasSuffix(value, "=") {
		encoding = base64.StdEncoding
	}
	decoded, err := encoding.DecodeString(value)
	if err != nil {
		return "", token.Secret{}, unreadable("invalid basic authentication header encoding")
	}
	name, secret, ok := strings.Cut(string(decoded), ":")
	if !ok {
		return "", token.Secret{}, unreadable("invalid basic authentication header value")
	}
	return name, token.SecretFrom(secret), nil
}
