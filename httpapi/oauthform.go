package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"jeton/auth"
	"jeton/model/keyfile"
	"jeton/model/token"
	"jeton/model/workload"
)

// Deployed OAuth clients bend RFC 6749 in many small ways. A request is accepted as long as it has
// only one meaning and keeps its secrets out of the URL.

const formType = "application/x-www-form-urlencoded"

var (
	// publicParams may also be in the URL.
	publicParams = []string{"grant_type", "scope", "resource", "audience", "service", "outlast", "client_id"}
	// secretParams must be in the body.
	secretParams = []string{"client_secret", "token", "access_token", "refresh_token", "password", "client_assertion", "assertion", "subject_token"}
	// singleParams may not have different values.
	singleParams = []string{"grant_type", "client_id", "client_secret", "token", "client_assertion", "client_assertion_type", "assertion", "subject_token", "subject_token_type"}
)

func badForm(text string) *fault { return flat(http.StatusBadRequest, text) }

// readForm reads the body of a request that has not been authenticated, because the body may have
// the client's credentials. It returns the Authorization header, or a scheme if the request has them now.
func (s *server) readForm(c echo.Context, r *request) (authorization string, err error) {
	hr := c.Request()
	from, err := plainBody(c, smallBody)
	if err != nil {
		return "", s.bodyFault(err)
	}
	body, err := io.ReadAll(from)
	if _, tooLong := errors.AsType[*http.MaxBytesError](err); tooLong {
		return "", badForm(fmt.Sprintf("the body is longer than %d bytes", smallBody))
	}
	if err != nil {
		return "", s.bodyFault(err)
	}
	setReadDeadline(c, time.Time{})
	if kind := parseMediaRange(hr.Header.Get("Content-Type")).kind; len(body) > 0 && kind != formType && kind != "" {
		return "", badForm("send the parameters in the body, with the Content-Type " + formType)
	}
	// A form that comes from a file may begin with a byte order mark and end with a line break.
	text := strings.TrimRight(strings.TrimPrefix(string(body), byteOrderMark), "\r\n")
	if r.form, err = url.ParseQuery(text); err != nil {
		return "", badForm("the body is not a well-formed form")
	}
	if err := r.addQueryToForm(); err != nil {
		return "", err
	}
	for _, name := range singleParams {
		// An empty parameter counts as missing: RFC 6749, section 3.2.
		r.form[name] = slices.Compact(slices.DeleteFunc(r.form[name], func(v string) bool { return v == "" }))
		if len(r.form[name]) > 1 {
			return "", badForm("the parameter " + name + " is repeated")
		}
	}
	if r.assertion, err = r.readAssertion(hr.Header.Get("Authorization")); r.assertion != nil || err != nil {
		return "Bearer", err // only the scheme, for the metrics
	}
	if r.client, err = r.readClient(hr.Header.Get("Authorization")); r.client != nil || err != nil {
		return "Basic", err
	}
	return hr.Header.Get("Authorization"), nil
}

// addQueryToForm moves OAuth's parameters from the URL to the form, and drops unknown ones, as RFC
// 6749 requires.
func (r *request) addQueryToForm() error {
	for _, name := range secretParams {
		if r.params[name] != "" {
			return badForm("send the parameter " + name + " in the body, because URLs are logged; if its value is a real secret, replace it")
		}
	}
	for name, value := range r.params {
		if slices.Contains(publicParams, name) {
			r.form.Add(name, value)
		}
		if commonParams[name] == nil {
			delete(r.params, name)
		}
	}
	return nil
}

// readClient returns the client's id and secret, or nil. A client may send them like a name and a
// password, in the header, in the form, or in both.
func (r *request) readClient(header string) (*auth.OAuthClient, error) {
	id, secret := r.form.Get("client_id"), r.form.Get("client_secret")
	name, value := headerCredentials(header)
	c := &auth.OAuthClient{User: name, Password: token.SecretFrom(value)}
	if value == "" && keyfile.Fits(name) && !sameParameter(name, id) && (secret == "" || tokenText(name) == tokenText(secret)) {
		name, value = "", name // curl -u "$TOKEN:"
	}
	switch {
	case id != "" && name != "" && !sameParameter(name, id):
		return nil, badForm("client_id and the header Authorization name different clients")
	case secret == "" && (value == "" || schemeType(header) != auth.TypeRealm):
		return nil, nil
	case secret != "" && value != "" && !sameParameter(value, secret) && tokenText(value) != tokenText(secret):
		return nil, badForm("the header Authorization and client_secret have different credentials: send only one of them")
	}
	id = cmp.Or(id, unescaped(name))
	if secret != "" {
		c.User, c.Password = id, token.SecretFrom(secret)
	}
	if c.Account = unescaped(id); c.Account == "" || strings.Contains(c.Account, "/") {
		c.Token = token.SecretFrom(cmp.Or(secret, value))
	}
	return c, nil
}

func (s *server) authenticateClient(ctx context.Context, c auth.OAuthClient, runAs string) (_ auth.Identity, err error) {
	if c.Token, err = s.meant(ctx, c.Token.Reveal()); err != nil {
		return auth.Identity{}, err
	}
	return s.auth.AuthenticateClient(ctx, c, runAs)
}

// meant returns the token that a client means. Only an imported key can have what tokenText removes.
func (s *server) meant(ctx context.Context, sent string) (token.Secret, error) {
	return s.auth.Spelling(ctx, token.SecretFrom(tokenText(sent)), token.SecretFrom(sent), token.SecretFrom(unescaped(sent)))
}

// sameParameter reports whether a part of Basic credentials is the value. RFC 6749 wants the part
// encoded like a form, which many clients do not do.
func sameParameter(part, value string) bool {
	decoded, err := url.QueryUnescape(part)
	return part == value || err == nil && decoded == value
}

func unescaped(text string) string {
	plain, err := url.PathUnescape(text)
	if err != nil {
		return text
	}
	return plain
}

// withoutWrapping removes the quotes that jq prints without -r, and the mark at the start of a file.
var withoutWrapping = strings.NewReplacer(`"`, "", "'", "", byteOrderMark, "")

// tokenText undoes what happens to a token on its way through scripts and clients. No token has a
// percent sign, a quote or white space, so this never turns one token into another. Without it, a
// revocation would find no token and still answer 200.
func tokenText(sent string) string {
	text := strings.TrimLeft(withoutWrapping.Replace(unescaped(sent)), " \t")
	if scheme, rest, _ := strings.Cut(text, " "); strings.EqualFold(scheme, "Bearer") {
		text = rest
	}
	// A space was a plus sign that the client has not encoded, unless the token is whole without it.
	trimmed := strings.ReplaceAll(strings.TrimSpace(text), " ", "+")
	if _, whole := token.ParseOAuth(token.SecretFrom(trimmed)); whole || workload.IsJWT(trimmed) {
		return trimmed
	}
	return strings.ReplaceAll(strings.TrimRight(text, "\t\r\n"), " ", "+")
}

// formToken returns the parameter token. A token_type_hint is not needed.
func (s *server) formToken(ctx context.Context, r *request) (token.Secret, error) {
	if tokenText(r.form.Get("token")) == "" {
		return token.Secret{}, badForm("the parameter token is missing")
	}
	return s.meant(ctx, r.form.Get("token"))
}
