package security

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/internal/budget"
	"jeton/security/account"
	"jeton/security/internal/oauthledger"
	"jeton/security/internal/replica"
	"jeton/security/token"
)

// TokenRequest is a request for an OAuth 2.0 token; a field that was not sent is nil.
type TokenRequest struct {
	GrantType      *string
	Username       *string
	Password       *token.Secret
	KerberosTicket *token.Secret
	RefreshToken   *token.Secret
	// ServiceToken is a service token in its bearer form.
	ServiceToken *token.Secret
	Scope        *string
}

// IssuedToken is the result of a grant: an OAuth 2.0 token. Only the client keeps the
// tokens; the state has their hashes.
type IssuedToken struct {
	AccessToken  string
	RefreshToken string // "" if there is none
	ExpiresIn    time.Duration
	Scope        string // the roles; in Elasticsearch's grants, "full" or "" for a token that is not narrow
	// Authentication is the identity that the token authenticates.
	Authentication Identity
	// ServiceURL and TokenHeader are those of the service to which it is confined, if that admits its owner.
	ServiceURL, TokenHeader string
	// ServiceRoot is the PEM certificate that verifies that service's guards, if it has automatic TLS.
	ServiceRoot string
}

// Format implements fmt.Formatter for every verb; the tokens are left out.
func (t IssuedToken) Format(f fmt.State, _ rune) {
	_, _ = io.WriteString(f, "OAuth token of "+t.Authentication.Username)
}

// LogValue implements slog.LogValuer; the tokens are left out.
func (t IssuedToken) LogValue() slog.Value {
	return slog.StringValue("OAuth token of " + t.Authentication.Username)
}

const (
	// maxTokensOfOwner limits the tokens of one owner. Refreshed and invalidated ones
	// count until they expire.
	maxTokensOfOwner = 50_000
)

// fullScope is Elasticsearch's only scope.
const fullScope = "full"

// CreateOAuthToken grants an OAuth token: for a user whose password the caller has, for a
// service account whose token it has, for the caller itself, or in exchange for a refresh
// token.
func (s *Service) CreateOAuthToken(ctx context.Context, who Identity, r TokenRequest) (IssuedToken, error) {
	perm, err := s.AuthorizeChange(ctx, who, actionOf(r))
	if err != nil {
		return IssuedToken{}, err
	}
	if r.ServiceToken != nil {
		if err := s.CheckTLS(featureAuthentication); err != nil {
			return IssuedToken{}, err
		}
	}
	return s.oauth.create(ctx, perm, r)
}

// oauthServer issues OAuth 2.0 tokens, refreshes and invalidates them, and authenticates
// callers that present one.
type oauthServer struct {
	settings      TokenService
	limit         int // of tokens per owner
	state         *fsm.Machine
	replica       *replica.Replica
	directory     *directory
	authenticator *authenticator                                         // checks access tokens, and the password of a grant
	recognize     func(context.Context, *presentation) (Identity, error) // checks the service token of a grant
	proposer      *proposer
	ledger        *oauthledger.Ledger
	audit         *auditTrail
	now           func() time.Time
}

func (o *oauthServer) create(ctx context.Context, perm Permission, r TokenRequest) (IssuedToken, error) {
	if !o.settings.Enabled {
		return IssuedToken{}, ErrTokensDisabled
	}
	grant, err := checkTokenRequest(r)
	if err != nil {
		return IssuedToken{}, err
	}
	issued, err := grant.carryOut(o, ctx, perm, r)
	if err != nil {
		return IssuedToken{}, err
	}
	switch {
	case issued.Authentication.limit != nil:
	case r.Scope != nil:
		issued.Scope = fullScope
	default:
		issued.Scope = ""
	}
	return issued, nil
}

// grantPassword creates a token for the user whose password the caller has.
func (o *oauthServer) grantPassword(ctx context.Context, perm Permission, r TokenRequest) (IssuedToken, error) {
	owner, err := o.authenticator.byPassword(ctx, *r.Username, *r.Password)
	if err != nil {
		return IssuedToken{}, o.audit.refusedFor(ctx, account.ActionCreateToken, err)
	}
	return o.issueScoped(ctx, perm, clientOf(perm.Caller()), owner, r.Scope, true)
}

// grantClientCredentials creates a token for the caller. It has no refresh token, because
// the caller can request another one. It needs a password: if an access token could
// create the next one, access would never expire.
func (o *oauthServer) grantClientCredentials(ctx context.Context, perm Permission, r TokenRequest) (IssuedToken, error) {
	who := perm.Caller()
	switch {
	case who.ServiceAccount:
		return IssuedToken{}, ErrServiceAccountGrant
	case who.Type != TypeRealm:
		return IssuedToken{}, &GrantError{unauthorizedClient, "an access token cannot create another one: authenticate with the username and the password"}
	}
	client := clientOf(who)
	if who.RunBy != nil {
		client = fsm.Client{Username: who.RunBy.Username, Realm: who.RunBy.Realm.Name}
	}
	return o.issueScoped(ctx, perm, client, who, r.Scope, false)
}

// grantServiceAccount creates a token for the user-managed service account whose token the
// caller has. It has no refresh token, because the service token can get another one.
func (o *oauthServer) grantServiceAccount(ctx context.Context, perm Permission, r TokenRequest) (IssuedToken, error) {
	malformed := &GrantError{invalidGrant, "service_account_token is not a valid service account token"}
	p := presentation{value: valueOf(*r.ServiceToken, ""), onlyServiceTokens: true, unknown: malformed}
	if p.bearer.Namespace == account.ReservedNamespace {
		return IssuedToken{}, &GrantError{invalidGrant, "service_account_token must belong to a user-managed service account"}
	}
	owner, err := o.recognize(ctx, &p)
	if isRefusal(err) && p.bearer.Name == "" {
		err = malformed // an expired key is like any other string
	}
	if err != nil {
		return IssuedToken{}, o.audit.refusedFor(ctx, account.ActionCreateToken, err)
	}
	return o.issueScoped(ctx, perm, clientOf(owner), owner, r.Scope, false)
}

// kerberosPrincipal is the principal of a Kerberos ticket that was not decrypted.
const kerberosPrincipal = "<Kerberos Token>"

// grantKerberos refuses the ticket like a cluster without a Kerberos realm.
func (o *oauthServer) grantKerberos(ctx context.Context, _ Permission, _ TokenRequest) (IssuedToken, error) {
	return IssuedToken{}, o.audit.refusedFor(ctx, account.ActionCreateToken, &AuthenticationError{Kind: BadUser, Principal: kerberosPrincipal})
}

// issueScoped is issue with the scope of one of Elasticsearch's grants.
func (o *oauthServer) issueScoped(ctx context.Context, perm Permission, client fsm.Client, owner Identity, scope *string, refreshable bool) (IssuedToken, error) {
	owner, err := o.narrowByText(ctx, owner, scope)
	if err != nil {
		return IssuedToken{}, err
	}
	return o.issue(ctx, perm, client, owner, refreshable)
}

// issue creates a token that authenticates owner, as narrow and as bound as owner is. It becomes
// invalid with the secret that owner, or the user that runs as owner, presented.
func (o *oauthServer) issue(ctx context.Context, perm Permission, client fsm.Client, owner Identity, refreshable bool) (IssuedToken, error) {
	kept, err := ownerOf(owner)
	if err != nil {
		return IssuedToken{}, err
	}
	return o.issueAs(ctx, perm, client, owner, kept, refreshable, nil, 0)
}

// issueAs is issue for a caller that already has the result of ownerOf. If once is not nil, the
// same log entry records that JWT as used; the error is errReplayed if it was. minLife can extend the
// token's lifetime, but not beyond that of owner's credential.
func (o *oauthServer) issueAs(ctx context.Context, perm Permission, client fsm.Client, owner Identity, kept fsm.Owner, refreshable bool, once *fsm.UsedJWT, minLife time.Duration) (IssuedToken, error) {
	ctx, cancel := o.replica.WhileConfirmed(ctx) // in an outage, the caller keeps its last access token instead
	defer cancel()
	if err := o.checkOwner(ctx, kept, owner); err != nil {
		return IssuedToken{}, err
	}
	pair, life := token.NewPair(o.now()), max(o.settings.Timeout, minLife)
	if client.Realm == realmConsole {
		life = sessionLife
	}
	record := o.ledger.RecordOf(pair, kept, client, life)
	record.Roles, record.Audiences, record.Service = owner.limit, owner.Audiences, owner.Service
	if owner.Expires != 0 {
		record.Expires = min(record.Expires, owner.Expires)
		if owner.Expires-record.Created < time.Second.Milliseconds() {
			// expires_in would be 0, which clients take for a token that never expires.
			return IssuedToken{}, &GrantError{invalidGrant, "the credential expires in less than a second: use a newer one"}
		}
	}
	if !refreshable {
		pair.Refresh, record.Refresh, record.Until = token.Secret{}, "", record.Expires
	}
	// If a token with this id exists, an earlier attempt whose outcome was dropped has
	// created it.
	code, err := perm.Outcome(ctx, &fsm.CreateOAuthToken{Token: record, SingleUse: once})
	if err != nil {
		return IssuedToken{}, err
	}
	if code == fsm.Replayed {
		return IssuedToken{}, errReplayed
	}
	// An administrator who revokes a credential and then invalidates its tokens must have
	// stopped this one too, even if it was created between the two.
	now, refusal := owner.in(o.state.Current())
	if refusal != nil {
		return IssuedToken{}, o.audit.revokedMeanwhile(ctx, owner, account.ActionCreateToken)
	}
	end := record.Expires
	if now.Expires != 0 {
		end = min(end, now.Expires) // the secret may have been rotated meanwhile
	}
	t := issued(pair, owner, time.Duration(end-record.Created)*time.Millisecond)
	if owner.Service != "" {
		return o.withDestination(ctx, t, owner)
	}
	return t, nil
}

func clientOf(who Identity) fsm.Client {
	return fsm.Client{Username: who.Username, Realm: who.Realm.Name}
}

func issued(pair token.Pair, owner Identity, expiresIn time.Duration) IssuedToken {
	return IssuedToken{
		AccessToken: pair.Access.Reveal(), RefreshToken: pair.Refresh.Reveal(), ExpiresIn: expiresIn,
		Scope: owner.grantedScope(), Authentication: owner,
	}
}

// TokenLimitError is the GrantError for an owner that has too many tokens.
type TokenLimitError struct {
	*GrantError
	Owner string // the name of the user or service account
}

// Unwrap returns the GrantError.
func (e *TokenLimitError) Unwrap() error { return e.GrantError }

// hasFewerTokens reports whether an owner is below a limit. Tokens that only a guard keeps do not count.
func (o *oauthServer) hasFewerTokens(state *fsm.State, owner fsm.Owner, limit int) bool {
	tokens := state.OAuthTokenList(owner.Username, owner.Realm).Len()
	return tokens < limit || owner.Realm == realmServiceAccount.Name && tokens-o.directory.lapsedTokens(state).Tokens(owner.Username) < limit
}

// checkOwner refuses a token above the limit of its owner, or of the owner's namespace. The refusal
// names only accounts that who, the owner's identity, may see.
func (o *oauthServer) checkOwner(ctx context.Context, owner fsm.Owner, who Identity) error {
	var full error
	visible := func(principal string) bool { return who.MayOn(account.ActionGetServiceAccounts, principal) }
	return o.checkRoom(ctx, owner,
		func(state *fsm.State) bool {
			if owner.Realm == realmServiceAccount.Name {
				full = o.directory.budgets(state).CheckLogin(state, owner.Username, func() budget.Lapsed { return o.directory.lapsedTokens(state) }, visible)
			}
			return full == nil && o.hasFewerTokens(state, owner, o.limit)
		},
		func() string {
			if full != nil {
				return full.Error()
			}
			return fmt.Sprintf("user [%s] of realm [%s] already has %d tokens, the limit; "+
				"reuse them, or retry once some have expired: a token that can be refreshed counts for %s",
				owner.Username, owner.Realm, o.limit, oauthledger.RefreshLife)
		})
}

// checkLimit refuses a token, with that description, if limit tokens of the owner count. It
// may read all of the owner's tokens.
func (o *oauthServer) checkLimit(ctx context.Context, owner fsm.Owner, limit int, counts func(*fsm.OAuthToken) bool, description string) error {
	return o.checkRoom(ctx, owner, func(state *fsm.State) bool {
		tokens, n := state.OAuthTokenList(owner.Username, owner.Realm), 0
		for i := range tokens.Len() {
			if counts(tokens.At(i)) {
				n++
			}
		}
		return n < limit
	}, func() string { return description })
}

// checkRoom returns a TokenLimitError unless the state has room for another token. Concurrent
// requests may exceed a limit by their number.
func (o *oauthServer) checkRoom(ctx context.Context, owner fsm.Owner, hasRoom func(*fsm.State) bool, describe func() string) error {
	err := o.replica.Decide(ctx, func(state *fsm.State) (bool, error) { return hasRoom(state), nil })
	if errors.Is(err, errMiss) {
		return &TokenLimitError{&GrantError{invalidRequest, describe()}, owner.Username}
	}
	return err
}

// The codes of GrantError.
const (
	// InvalidClient: the client's credential is not one for this request.
	InvalidClient        = "invalid_client"
	invalidRequest       = "invalid_request"
	invalidGrant         = "invalid_grant"
	invalidScope         = "invalid_scope"
	invalidTarget        = "invalid_target"
	unauthorizedClient   = "unauthorized_client"
	unsupportedGrant     = "unsupported_grant_type"
	unsupportedTokenType = "unsupported_token_type"
)

const grantTypeRefresh = "refresh_token"

// grantType is a grant with the fields that it forbids and requires, in the order in
// which errors list them.
type grantType struct {
	name      string
	forbidden []field
	required  []field
	carryOut  func(*oauthServer, context.Context, Permission, TokenRequest) (IssuedToken, error)
}

// field is a field of a TokenRequest; its value is nil if it was not sent.
type field struct {
	name  string
	value func(TokenRequest) *string
}

var (
	fieldUsername = field{"username", func(r TokenRequest) *string { return r.Username }}
	fieldPassword = field{"password", func(r TokenRequest) *string { return revealed(r.Password) }}
	fieldTicket   = field{"kerberos_ticket", func(r TokenRequest) *string { return revealed(r.KerberosTicket) }}
	fieldRefresh  = field{"refresh_token", func(r TokenRequest) *string { return revealed(r.RefreshToken) }}
	fieldService  = field{"service_account_token", func(r TokenRequest) *string { return revealed(r.ServiceToken) }}
)

// grantTypes are all grants, in the order in which errors list them.
var grantTypes = []grantType{
	{
		name:      "password",
		forbidden: []field{fieldTicket, fieldRefresh, fieldService},
		required:  []field{fieldUsername, fieldPassword},
		carryOut:  (*oauthServer).grantPassword,
	},
	{
		name:      "_kerberos",
		forbidden: []field{fieldUsername, fieldPassword, fieldRefresh, fieldService},
		required:  []field{fieldTicket},
		carryOut:  (*oauthServer).grantKerberos,
	},
	{
		name:      grantTypeRefresh,
		forbidden: []field{fieldUsername, fieldPassword, fieldTicket, fieldService},
		required:  []field{fieldRefresh},
		carryOut:  (*oauthServer).grantRefresh,
	},
	{
		name:      "client_credentials",
		forbidden: []field{fieldUsername, fieldPassword, fieldTicket, fieldRefresh, fieldService},
		carryOut:  (*oauthServer).grantClientCredentials,
	},
	{
		name:      "_user_managed_service_account",
		forbidden: []field{fieldUsername, fieldPassword, fieldTicket, fieldRefresh},
		required:  []field{fieldService},
		carryOut:  (*oauthServer).grantServiceAccount,
	},
}

// actionOf returns the action for which the caller needs a privilege.
func actionOf(r TokenRequest) string {
	if r.GrantType != nil && *r.GrantType == grantTypeRefresh {
		return account.ActionRefreshToken
	}
	return account.ActionCreateToken
}

// checkTokenRequest finds the grant and checks the fields. An empty field counts as
// missing if it is required, and as present if it is forbidden.
func checkTokenRequest(r TokenRequest) (grantType, error) {
	var names []string
	for _, g := range grantTypes {
		if r.GrantType != nil && *r.GrantType == g.name {
			return g, g.check(r)
		}
		names = append(names, g.name)
	}
	reason := "grant_type only supports the values: [" + strings.Join(names, ", ") + "]"
	return grantType{}, badRequest(unsupportedGrant, []string{reason})
}

// check lists all errors. A forbidden field counts as a wrong grant_type.
func (g grantType) check(r TokenRequest) error {
	var reasons []string
	code := invalidRequest
	for _, f := range g.forbidden {
		if f.value(r) != nil {
			reasons = append(reasons, fmt.Sprintf("%s is not supported with the %s grant_type", f.name, g.name))
			code = unsupportedGrant
		}
	}
	for _, f := range g.required {
		if v := f.value(r); v == nil || *v == "" {
			reasons = append(reasons, f.name+" is missing")
		}
	}
	if len(reasons) == 0 {
		return nil
	}
	return badRequest(code, reasons)
}

func badRequest(code string, reasons []string) error {
	var b strings.Builder
	b.WriteString("Validation Failed: ")
	for i, reason := range reasons {
		fmt.Fprintf(&b, "%d: %s;", i+1, reason)
	}
	return &GrantError{code, b.String()}
}

func revealed(s *token.Secret) *string {
	if s == nil {
		return nil
	}
	text := s.Reveal()
	return &text
}
