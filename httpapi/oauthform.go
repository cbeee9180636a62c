package httpapi

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"jeton/security/token"
	"jeton/security/workload"
)

// Deployed OAuth clients bend RFC 6749 in many small ways. A request is accepted as long as it has
// only one meaning and keeps its secrets out of the URL.

const formType = "application/x-www-form-urlencoded"

var (
	// publicParams may also be in the URL.
	publicParams = []string{"grant_type", "scope", "resource", "audience", "client_id"}
	// secretParams must be in the body.
	secretParams = []string{"client_secret", "token", "access_token", "refresh_token", "password", "client_assertion", "assertion", "subject_token"}
	// singleParams may not have different values.
	singleParams = []string{"grant_type", "client_id", "client_secret", "token", "client_assertion", "client_assertion_type", "assertion", "subject_token", "subject_token_type"}
)

func badForm(text string) *fault { return flat(http.StatusBadRequest, text) }

// readForm reads the body of a request that has not been authenticated, because the body may have
// the client's credentials. It returns them as the value of an Authorization header.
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
	return r.clientCredentials(hr.Header.Get("Authorization"))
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

// clientCredentials returns the value of an Authorization header that authenticates the client. A
// service account may send its name and its token like a name and a password, in the header, in the
// form, or in both.
func (r *request) clientCredentials(header string) (string, error) {
	id, secret := r.form.Get("client_id"), r.form.Get("client_secret")
	scheme, value, _ := strings.Cut(header, " ")
	value = strings.TrimSpace(value)
	if strings.EqualFold(scheme, "Basic") {
		decoded, _ := base64.RawStdEncoding.DecodeString(strings.TrimRight(value, "="))
		var name string
		name, value, _ = strings.Cut(string(decoded), ":")
		if _, isToken := token.ParseBearer(tokenText(name)); isToken && value == "" {
			name, value = "", name // curl -u "$TOKEN:"
		}
		if id != "" && name != "" && !sameParameter(name, id) {
			return "", badForm("client_id and the header Authorization name different clients")
		}
		if id == "" {
			id = unescaped(name)
		}
		if secret == "" {
			return cmp.Or(accountAuthorization(id, value), header), nil
		}
	}
	if secret == "" {
		return header, nil
	}
	asAccount := accountAuthorization(id, secret)
	if value != "" && !sameParameter(value, secret) && (asAccount == "" || asAccount != accountAuthorization(id, value)) {
		return "", badForm("the header Authorization and client_secret have different credentials: send only one of them")
	}
	return cmp.Or(asAccount, "Basic "+base64.StdEncoding.EncodeToString([]byte(id+":"+secret))), nil
}

// accountAuthorization returns the Authorization header for a secret that is a token of the account
// id, or "". A token names its account, so id may be empty.
func accountAuthorization(id, secret string) string {
	secret = tokenText(secret)
	if b, ok := token.ParseBearer(secret); ok && (id == "" || b.Account() == unescaped(id)) {
		return "Bearer " + secret
	}
	return ""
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
func (r *request) formToken() (token.Secret, error) {
	text := tokenText(r.form.Get("token"))
	if text == "" {
		return token.Secret{}, badForm("the parameter token is missing")
	}
	return token.SecretFrom(text), nil
}
