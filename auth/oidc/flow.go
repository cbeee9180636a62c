package oidc

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"jeton/internal/text/safetext"
	"jeton/model/person"
	"jeton/model/token"
	"jeton/model/workload"
)

// Attempt is one sign-in. The browser keeps its secret, from which the state, the nonce and the
// PKCE verifier follow. So any node can finish it, and only for the browser that began it.
type Attempt struct {
	Secret      token.Secret
	RedirectURI string
}

func (a Attempt) derive(purpose string) string {
	return oauth2.S256ChallengeFromVerifier(purpose + ":" + a.Secret.Reveal())
}

// Matches reports whether the parameters at the redirect address are a response to this attempt.
func (a Attempt) Matches(response url.Values) bool {
	return a.Secret.Reveal() != "" && subtle.ConstantTimeCompare([]byte(response.Get("state")), []byte(a.derive("state"))) == 1
}

// Begin returns a new attempt, and the address at the provider to which the browser must go.
// With otherAccount, the provider asks who is signing in, even if the browser has a session there.
func (p *Provider) Begin(ctx context.Context, redirectURI string, otherAccount bool) (Attempt, string, error) {
	m, err := p.discovered(ctx)
	if err != nil {
		return Attempt{}, "", err
	}
	a := Attempt{token.SecretFrom(oauth2.GenerateVerifier()), redirectURI}
	options := []oauth2.AuthCodeOption{oauth2.S256ChallengeOption(a.derive("verifier")), oauth2.SetAuthURLParam("nonce", a.derive("nonce"))}
	if otherAccount {
		options = append(options, oauth2.SetAuthURLParam("prompt", m.accountPrompt()))
	}
	return a, p.client(m, a).AuthCodeURL(a.derive("state"), options...), nil
}

// accountPrompt is login unless the provider is known to have select_account, which Keycloak ignores and
// others refuse. Google lists no prompts, and documents only select_account.
func (m *metadata) accountPrompt() string {
	if slices.Contains(m.Prompts, "select_account") || m.Issuer == "https://accounts.google.com" {
		return "select_account"
	}
	return "login"
}

// client sends the secret either in the header or in the form. By default the library tries both, and
// so would send a refused code twice.
func (p *Provider) client(m *metadata, a Attempt) *oauth2.Config {
	const basic, post = "client_secret_basic", "client_secret_post"
	onlyPost := slices.Contains(m.AuthMethods, post) && !slices.Contains(m.AuthMethods, basic)
	style := oauth2.AuthStyleInHeader
	if p.cfg.AuthMethod == post || p.cfg.AuthMethod == "" && onlyPost {
		style = oauth2.AuthStyleInParams
	}
	scopes := p.cfg.Scopes
	if !slices.Contains(scopes, "openid") {
		scopes = append([]string{"openid"}, scopes...)
	}
	return &oauth2.Config{
		ClientID: p.cfg.ClientID, RedirectURL: a.RedirectURI, Scopes: scopes,
		Endpoint: oauth2.Endpoint{AuthURL: m.Authorization, TokenURL: m.Token, AuthStyle: style},
	}
}

// Anybody can invent an attempt and a code, and only the provider can tell. So a node finishes a
// limited number of sign-ins at a time, and one that fails keeps its slot for a while. One source
// gets half of the slots.
const (
	maxExchanges = 16
	failureDelay = time.Second
)

// ErrBusy means that the provider was not asked, so the same response can be presented again.
var ErrBusy = errors.New("too many sign-ins are under way at this node: reload this page in a moment")

// Finish returns the person who has signed in. response has the parameters with which the provider
// sent the browser back, and source says where that browser is, as sockets.Source does.
func (p *Provider) Finish(ctx context.Context, a Attempt, response url.Values, source string) (person.Claims, error) {
	if !a.Matches(response) {
		return person.Claims{}, errors.New("the provider's response belongs to a different sign-in")
	}
	m, err := p.discovered(ctx)
	if err != nil {
		return person.Claims{}, err
	}
	if err := checkResponse(m, response); err != nil {
		return person.Claims{}, err
	}
	slot := p.exchanges.Enter(source, func() {})
	if _, ok := slot.Hold(); !ok {
		slot.Leave()
		return person.Claims{}, ErrBusy
	}
	claims, err := p.identify(ctx, m, a, response.Get("code"))
	if err != nil {
		time.AfterFunc(failureDelay, slot.Leave)
	} else {
		slot.Leave()
	}
	return claims, err
}

func checkResponse(m *metadata, response url.Values) error {
	switch iss := response.Get("iss"); {
	case iss != "" && workload.CanonicalIssuer(iss) != m.Issuer:
		return fmt.Errorf("the response is from [%s], not from the provider [%s]", workload.Excerpt(iss), m.Issuer)
	case response.Has("error"):
		return fmt.Errorf("the provider refused the sign-in: %s", describe(response.Get("error"), response.Get("error_description")))
	case iss == "" && m.NamesItself:
		return errors.New("the response lacks the parameter [iss], which this provider always sends")
	case response.Get("code") == "":
		return errors.New("the provider's response has no code")
	}
	return nil
}

const clientAdvice = "check the settings [rp.client_id], [rp.client_secret_file] and [rp.client_auth_method]"

// refusesClient reports whether the token endpoint objects to the client's credentials, and not to the
// code, which anybody can invent. Some providers say unauthorized_client for both, with different statuses.
func refusesClient(e *oauth2.RetrieveError) bool {
	return e.ErrorCode == "invalid_client" || e.ErrorCode == "unauthorized_client" && e.Response.StatusCode == http.StatusUnauthorized
}

// describe quotes a provider's error, and adds advice for those that a setting can cause.
func describe(code, description string) string {
	quoted := "[" + workload.Excerpt(safetext.Redact(strings.TrimSuffix(code+": "+description, ": "))) + "]"
	switch code {
	case "invalid_scope":
		return quoted + "; check the setting [rp.requested_scopes]"
	case "invalid_client", "unauthorized_client":
		return quoted + "; " + clientAdvice
	case "invalid_grant":
		return quoted + "; a code works only once, and only for a short time"
	}
	return quoted
}

func (p *Provider) identify(ctx context.Context, m *metadata, a Attempt, code string) (person.Claims, error) {
	tokens, err := p.exchange(ctx, m, a, code)
	if err != nil {
		return person.Claims{}, err
	}
	idToken, _ := tokens.Extra("id_token").(string)
	said, err := p.verify(ctx, m, idToken, a.derive("nonce"))
	if err != nil {
		return person.Claims{}, fmt.Errorf("the provider's ID token cannot be used: %w", err)
	}
	var info claims
	if p.cfg.Userinfo && m.Userinfo != "" {
		// Without the claims of userinfo, the person could match mappings that those would exclude.
		if info, err = p.userinfoOf(ctx, m, tokens.AccessToken, said); err != nil {
			return person.Claims{}, fmt.Errorf("cannot use the provider's userinfo: %w; if the ID token has all claims that mappings need, set [op.userinfo] to false", err)
		}
	}
	who, err := p.person(said, info)
	if granted, _ := tokens.Extra("scope").(string); info != nil && p.lacksScope(granted) && !info.withMembers().has(p.cfg.GroupClaim) {
		who.GroupsKnown = false // with that scope, userinfo might have had more groups than the ID token
	}
	return who, err
}

// lacksScope reports whether the provider says that it has not granted a requested scope. A person can
// remove one from the address in their browser.
func (p *Provider) lacksScope(granted string) bool {
	scopes := strings.Fields(granted)
	return len(scopes) > 0 && slices.ContainsFunc(p.cfg.Scopes, func(scope string) bool { return scope != "openid" && !slices.Contains(scopes, scope) })
}

func (p *Provider) exchange(ctx context.Context, m *metadata, a Attempt, code string) (*oauth2.Token, error) {
	secret, err := p.cfg.Secret()
	if err != nil { // it names the node's files
		return nil, errors.New("this node cannot read the client's secret: an administrator can see why with jeton status")
	}
	client := p.client(m, a)
	client.ClientSecret = secret.Reveal()
	ctx = context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: transport{&p.cfg}})
	tokens, err := client.Exchange(ctx, code, oauth2.VerifierOption(a.derive("verifier")))
	refused, ok := errors.AsType[*oauth2.RetrieveError](err)
	if ok && refusesClient(refused) {
		p.refused.Store(&secret)
	}
	switch {
	case ok && refused.ErrorCode == "": // the library's error would quote the body
		return nil, fmt.Errorf("the provider refused the code with HTTP status %d", refused.Response.StatusCode)
	case ok: // some providers repeat what they were sent
		description := strings.NewReplacer(code, "CODE", client.ClientSecret, "SECRET").Replace(refused.ErrorDescription)
		return nil, fmt.Errorf("the provider refused the code: %s", describe(refused.ErrorCode, description))
	case errors.Is(err, errTooLarge):
		return nil, fmt.Errorf("the provider's tokens have more than %d bytes, the limit: %s", maxBody, sizeAdvice)
	case err != nil:
		return nil, fmt.Errorf("cannot get tokens from the provider: %w", err)
	}
	p.refused.Store(nil)
	p.accepted.Store(&secret)
	return tokens, nil
}

// userinfoOf returns the userinfo of the person whom the ID token names.
func (p *Provider) userinfoOf(ctx context.Context, m *metadata, accessToken string, said claims) (claims, error) {
	info, err := p.userinfo(ctx, m, accessToken)
	if err != nil {
		return nil, err
	}
	if info.text("sub") != said.text("sub") {
		return nil, errors.New("its claim [sub] differs from that of the ID token")
	}
	return info, nil
}
