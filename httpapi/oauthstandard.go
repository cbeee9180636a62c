package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"jeton/internal/system/logthrottle"
	"jeton/model/workload"
	"jeton/store/oauth"
)

// The endpoints of standard OAuth 2.0: RFC 6749, 7009, 7662 and 8414. Their requests are forms,
// and their errors have the form of RFC 6749, section 5.2.
const (
	standardTokenPath  = "/oauth2/token"
	introspectPath     = "/oauth2/introspect"
	revokePath         = "/oauth2/revoke"
	authorizePath      = "/oauth2/authorize"
	serverMetadataPath = "/.well-known/oauth-authorization-server"
)

// standardToken is the response of RFC 6749, section 5.1.
type standardToken struct {
	AccessToken string `json:"access_token"`
	TokenType   string `json:"token_type"`
	ExpiresIn   int64  `json:"expires_in"` // seconds
	Scope       string `json:"scope,omitempty"`
	// Audiences lets a client see that the token is bound. The cluster's own name binds nothing.
	Audiences []string `json:"aud,omitempty"`
	// Service confirms that the token is confined.
	Service     string `json:"service,omitempty"`
	ServiceURL  string `json:"service_url,omitempty"`
	ServiceRoot string `json:"service_root,omitempty"`
	TokenHeader string `json:"token_header,omitempty"`
	// IssuedTokenType is for a token exchange: RFC 8693, section 2.2.1.
	IssuedTokenType string `json:"issued_token_type,omitempty"`
}

func standardTokenOf(t oauth.IssuedToken) standardToken {
	return standardToken{
		AccessToken: t.AccessToken, TokenType: "Bearer", ExpiresIn: int64(t.ExpiresIn / time.Second),
		Scope: t.Scope, Audiences: t.Authentication.Audiences,
		Service: t.Authentication.Service, ServiceURL: t.ServiceURL, ServiceRoot: t.ServiceRoot, TokenHeader: t.TokenHeader,
	}
}

func (s *server) createAccessToken(ctx context.Context, r *request) (answer, error) {
	switch r.form.Get("grant_type") {
	case "client_credentials", jwtGrant, exchangeGrant:
	case "":
		return answer{}, badForm("the parameter grant_type is missing")
	default:
		return answer{}, &oauth.GrantError{Code: "unsupported_grant_type", Description: "only client_credentials, and a JWT grant or a token exchange with a platform's JWT, are supported here"}
	}
	// An unset variable must not result in a token that is valid everywhere.
	if slices.ContainsFunc(r.form["service"], func(name string) bool { return name == "" || name != r.form.Get("service") }) {
		return answer{}, badForm("the parameter service must name one service, such as shop/orders")
	}
	if r.assertion != nil {
		return s.exchangeJWT(ctx, r)
	}
	t, err := s.store.OAuth.CreateAccessTokenFor(ctx, r.who, r.accessRequest())
	s.logTokenLimit(r, err)
	return ok(standardTokenOf(t)), err
}

// accessRequest reads how the client wants its token to be limited. Each parameter but service and outlast may be repeated.
func (r *request) accessRequest() oauth.AccessRequest {
	return oauth.AccessRequest{
		Scope:     strings.Fields(strings.Join(r.form["scope"], " ")),
		Audiences: slices.Concat(r.form["resource"], r.form["audience"]),
		Service:   r.form.Get("service"),
		Outlast:   r.form.Get("outlast") == "true",
	}
}

// logTokenLimit tells the operator about a client that has too many tokens. Few clients show the
// description of an error, so it may be the only trace.
func (s *server) logTokenLimit(r *request, err error) {
	limit, ok := errors.AsType[*oauth.TokenLimitError](err)
	if ok && s.refusals.Due("token limit "+limit.Owner, logthrottle.Others) {
		s.log.Warn("a request for an access token was refused: "+limit.Description, "user", limit.Owner, "request_id", r.id)
	}
}

func (s *server) revokeToken(ctx context.Context, r *request) (answer, error) {
	presented, err := s.formToken(ctx, r)
	if err != nil {
		return answer{}, err
	}
	return plain(http.StatusOK, ""), s.store.OAuth.RevokeToken(ctx, r.who, presented)
}

// introspection is the response of RFC 7662, section 2.2.
type introspection struct {
	Active    bool     `json:"active"`
	Scope     string   `json:"scope,omitempty"`
	ClientID  string   `json:"client_id,omitempty"` // a service account
	Username  string   `json:"username,omitempty"`
	TokenType string   `json:"token_type,omitempty"`
	Expires   int64    `json:"exp,omitempty"` // Unix seconds
	Subject   string   `json:"sub,omitempty"`
	Issuer    string   `json:"iss,omitempty"`
	Issued    int64    `json:"iat,omitempty"` // Unix seconds
	Audiences []string `json:"aud,omitempty"`
	Service   string   `json:"service,omitempty"` // to which the token is confined
	// TokenName names the service token, or the one with which the access token was created.
	TokenName string `json:"token_name,omitempty"`
	// Trust has admitted the JWT whose sub is WorkloadSubject.
	Trust           string `json:"trust,omitempty"`
	WorkloadSubject string `json:"workload_subject,omitempty"`
}

func (s *server) introspectToken(ctx context.Context, r *request) (answer, error) {
	presented, err := s.formToken(ctx, r)
	if err != nil {
		return answer{}, err
	}
	owner, active, err := s.store.OAuth.IntrospectToken(ctx, r.who, presented)
	if err != nil || !active {
		return ok(introspection{}), err
	}
	body := introspection{
		Active: true, Scope: owner.Scope(), Username: owner.Username, TokenType: "Bearer",
		Expires: owner.Expires / 1000, Subject: owner.Username, Issuer: s.oauthIssuer(), Issued: owner.Issued / 1000,
		Audiences: owner.Audiences, Service: owner.Service,
	}
	if owner.Token != nil {
		body.TokenName = owner.Token.Name
	}
	if w := owner.Workload; w != nil {
		body.Trust, body.WorkloadSubject = w.Trust, w.Subject
	}
	if owner.ServiceAccount {
		body.ClientID = owner.Username
	}
	return ok(body), nil
}

// oauthIssuer is the cluster's name if it has one, else this node's address.
func (s *server) oauthIssuer() string { return cmp.Or(s.store.OAuth.OAuthIssuer(), s.url) }

// discoveryWithPath routes the address that RFC 8414, section 3.1, gives the metadata of an issuer
// with a path: that path follows the well-known one.
func (s *server) discoveryWithPath(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		asked := c.Request().URL
		if path, ok := strings.CutPrefix(asked.Path, serverMetadataPath+"/"); ok {
			if issuer, err := url.Parse(s.oauthIssuer()); err == nil && issuer.Path == "/"+path {
				asked.Path, asked.RawPath = serverMetadataPath, ""
			}
		}
		return next(c)
	}
}

// refuseAuthorization tells a person whom a client has sent to the authorization endpoint why that cannot work.
// It is no route, because no request succeeds, whatever its parameters.
func refuseAuthorization(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		if c.Request().URL.Path != authorizePath {
			return next(c)
		}
		return &oauth.GrantError{Code: "unsupported_response_type", Description: "there is no sign-in through a browser here: configure the client for the grant client_credentials, with a service account and its token"}
	}
}

// serverMetadata is the response of RFC 8414. Its URLs never depend on the request: a client that
// trusts the issuer would send its secret to a host that somebody else has chosen.
func (s *server) serverMetadata(context.Context, *request) (answer, error) {
	if !s.tokenService {
		return answer{}, oauth.ErrTokensDisabled
	}
	issuer := s.oauthIssuer()
	methods := []string{"client_secret_basic", "client_secret_post"}
	return ok(object{
		{"issuer", issuer},
		// The SDKs of MCP for Python and TypeScript require this field, although RFC 8414 does not. Without
		// it, Python's ignores the metadata, and posts its secret to the MCP server.
		{"authorization_endpoint", issuer + authorizePath},
		{"token_endpoint", issuer + standardTokenPath},
		// private_key_jwt is the registered name of a client assertion, although the platform has the key.
		{"token_endpoint_auth_methods_supported", append(methods, "private_key_jwt")},
		{"token_endpoint_auth_signing_alg_values_supported", workload.Algorithms()},
		{"grant_types_supported", []string{"client_credentials", jwtGrant, exchangeGrant}},
		// The list is required, and validators refuse an empty one. No grant uses the authorization
		// endpoint, and "none" is the registered type that returns no credential.
		{"response_types_supported", []string{"none"}},
		// MCP clients refuse a server without this list, even for client credentials. No grant uses it.
		{"code_challenge_methods_supported", []string{"S256"}},
		{"revocation_endpoint", issuer + revokePath},
		{"revocation_endpoint_auth_methods_supported", methods},
		{"introspection_endpoint", issuer + introspectPath},
		{"introspection_endpoint_auth_methods_supported", append(methods, "Bearer")},
	}), nil
}

// standardFault gives an error the form of RFC 6749, section 5.2.
func standardFault(f *fault) *fault {
	if f.whole != nil {
		return f // a GrantError
	}
	code := "invalid_request"
	switch f.status {
	case http.StatusUnauthorized:
		code = oauth.InvalidClient
	case http.StatusForbidden:
		code, f.status = "unauthorized_client", http.StatusBadRequest
	case http.StatusServiceUnavailable:
		code = "temporarily_unavailable"
	case http.StatusInternalServerError:
		code = "server_error"
	}
	reason := f.reason
	if f.cause != nil {
		reason = f.cause.reason
	}
	f.whole = object{{"error", code}, {"error_description", reason}}
	return f
}
