package httpapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/model/token"
	"jeton/model/workload"
	"jeton/store/oauth"
)

// The ways to send a JWT to the standard endpoints: RFC 7523, RFC 8693, and SPIFFE's draft.
const (
	oauthURN        = "urn:ietf:params:oauth:"
	jwtGrant        = oauthURN + "grant-type:jwt-bearer"
	exchangeGrant   = oauthURN + "grant-type:token-exchange"
	accessTokenType = oauthURN + "token-type:access_token"
)

var (
	clientAssertionTypes = []string{oauthURN + "client-assertion-type:jwt-bearer", oauthURN + "client-assertion-type:jwt-spiffe"}
	subjectTokenTypes    = []string{oauthURN + "token-type:jwt", oauthURN + "token-type:id_token", oauthURN + "token-type:jwt_spiffe"}
)

// readAssertion returns the JWT with which a form authenticates, or nil. Besides the standard
// parameters, it may be the client's secret or a bearer token.
func (r *request) readAssertion(header string) (*auth.Assertion, error) {
	granted, err := r.grantedJWT()
	if err != nil {
		return nil, err
	}
	asserted := r.form.Get("client_assertion")
	if asserted != "" && !slices.Contains(clientAssertionTypes, r.form.Get("client_assertion_type")) {
		return nil, badForm("client_assertion_type must be " + clientAssertionTypes[0])
	}
	name, inHeader := headerCredentials(header)
	jwts := []string{tokenText(granted), tokenText(asserted)}
	otherCredential := false
	for _, secret := range []string{tokenText(inHeader), tokenText(r.form.Get("client_secret"))} {
		if workload.IsJWT(secret) {
			jwts = append(jwts, secret)
		} else if _, isToken := token.ParseBearer(secret); isToken || secret != "" && granted == "" {
			// With a grant, any other secret is a placeholder: some libraries send no client_id without one.
			otherCredential = true
		}
	}
	jwts = slices.Compact(slices.DeleteFunc(jwts, func(jwt string) bool { return jwt == "" }))
	id := r.form.Get("client_id")
	switch {
	case len(jwts) == 0:
		return nil, nil
	case len(jwts) > 1 || otherCredential:
		return nil, badForm("the request has a JWT and a different credential: send only one of them")
	case id != "" && name != "" && !sameParameter(name, id):
		return nil, badForm("client_id and the header Authorization name different clients")
	}
	return &auth.Assertion{JWT: token.SecretFrom(jwts[0]), Account: unescaped(cmp.Or(id, name))}, nil
}

// headerCredentials returns the name and password of the scheme Basic, or the token of another.
func headerCredentials(header string) (name, secret string) {
	scheme, value, _ := strings.Cut(header, " ")
	if value = strings.TrimSpace(value); !strings.EqualFold(scheme, "Basic") {
		return "", value
	}
	decoded, _ := base64.RawStdEncoding.DecodeString(strings.TrimRight(value, "="))
	name, secret, _ = strings.Cut(string(decoded), ":")
	return name, secret
}

// grantedJWT returns the JWT of a JWT grant or a token exchange, and "" for any other request.
func (r *request) grantedJWT() (string, error) {
	if r.route.path != standardTokenPath {
		return "", nil
	}
	parameter := "assertion"
	switch r.form.Get("grant_type") {
	case jwtGrant:
	case exchangeGrant:
		parameter = "subject_token"
		switch {
		case !slices.Contains(subjectTokenTypes, r.form.Get("subject_token_type")):
			return "", badForm("subject_token_type must be " + subjectTokenTypes[0] + ": only a platform's JWT can be exchanged")
		case cmp.Or(r.form.Get("requested_token_type"), accessTokenType) != accessTokenType:
			return "", badForm("requested_token_type must be " + accessTokenType + ", or be left out")
		case r.form.Get("actor_token") != "":
			return "", badForm("delegation is not supported: leave out actor_token")
		}
	default:
		return "", nil
	}
	if tokenText(r.form.Get(parameter)) == "" {
		return "", badForm("the parameter " + parameter + " is missing")
	}
	return r.form.Get(parameter), nil
}

// identifyByAssertion is identify for a form with a JWT. At the token endpoint, the exchange does that.
func (s *server) identifyByAssertion(ctx context.Context, r *request) (err error) {
	if r.route.path != standardTokenPath {
		r.who, err = s.auth.AuthenticateAssertion(ctx, *r.assertion)
		r.read = r.report.Read()
	}
	return err
}

// exchangeJWT is createAccessToken for a request with a JWT.
func (s *server) exchangeJWT(ctx context.Context, r *request) (answer, error) {
	t, err := s.store.OAuth.ExchangeJWT(ctx, *r.assertion, r.accessRequest())
	r.who, r.read = t.Authentication, r.report.Read()
	s.logTokenLimit(r, err)
	grant := r.form.Get("grant_type")
	if e, ok := errors.AsType[*auth.AuthenticationError](err); ok && e.Kind == auth.BadJWT {
		r.refusedJWT = !e.Temporary
		switch {
		case e.Temporary:
			err = flat(http.StatusServiceUnavailable, e.Reason)
		case grant == jwtGrant:
			err = &oauth.GrantError{Code: "invalid_grant", Description: e.Reason}
		case grant == exchangeGrant:
			err = badForm(e.Reason)
		}
	}
	body := standardTokenOf(t)
	if grant == exchangeGrant {
		body.IssuedTokenType = accessTokenType
	}
	return ok(body), err
}

// setWorkloadHeaders names the trust that has admitted the caller, and the JWT's subject.
func setWorkloadHeaders(h http.Header, who auth.Identity) {
	if w := who.Workload; w != nil {
		values := []string{w.Trust, percentEncoded(w.Subject)}
		h["X-Jeton-Trust"], h["X-Jeton-Subject"] = values[:1:1], values[1:]
	}
}

// percentEncoded makes any text a header value. It encodes what is not visible ASCII, and %.
func percentEncoded(text string) string {
	unsafe := func(c rune) bool { return c <= ' ' || c > '~' || c == '%' }
	if !strings.ContainsFunc(text, unsafe) {
		return text
	}
	var encoded []byte
	for _, c := range []byte(text) {
		if unsafe(rune(c)) {
			encoded = fmt.Appendf(encoded, "%%%02X", c)
		} else {
			encoded = append(encoded, c)
		}
	}
	return string(encoded)
}

// jwtChallenge is the challenge of RFC 6750 for a refused JWT. Behind a gateway, it is the only way
// for the reason to reach the caller.
func jwtChallenge(reason string) string {
	const limit = 800 // gateways have small buffers for headers
	reason = strings.Map(func(c rune) rune {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return '?'
		}
		return c
	}, reason)
	return `Bearer realm="security", error="invalid_token", error_description="` + reason[:min(len(reason), limit)] + `"`
}
