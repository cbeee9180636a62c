package oauth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"jeton/auth"
	"jeton/auth/budget"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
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
	Authentication auth.Identity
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
func (o *Service) CreateOAuthToken(ctx context.Context, who auth.Identity, r TokenRequest) (IssuedToken, error) {
	perm, err := o.core.AuthorizeChange(ctx, who, actionOf(r))
	if err != nil {
		return IssuedToken{}, err
	}
	if r.ServiceToken != nil {
		if err := o.core.CheckTLS(auth.FeatureAuthentication); err != nil {
			return IssuedToken{}, err
		}
	}
	return o.create(ctx, perm, r)
}

// Service issues OAuth 2.0 tokens and sessions, refreshes them and invalidates them.
type Service struct {
	core      *auth.Core
	services  Services
	ledger    *ledger
	audiences atomic.Pointer[audienceIndex]
}

// New returns the token service of a node. services is nil if the node protects none.
func New(core *auth.Core, services Services) *Service {
	return &Service{core: core, services: cmp.Or[Services](services, noServices{}), ledger: newLedger(core)}
}

func newLedger(core *auth.Core) *ledger {
	return &ledger{State: core.State, Timeout: core.TokenService.Timeout, Now: core.Now, Reached: core.Bounds.Reached}
}

func (o *Service) create(ctx context.Context, perm auth.Permission, r TokenRequest) (IssuedToken, error) {
	if !o.core.TokenService.Enabled {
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
	case issued.Authentication.RoleLimit() != nil:
	case r.Scope != nil:
		issued.Scope = fullScope
	default:
		issued.Scope = ""
	}
	return issued, nil
}

// issueScoped is issue with the scope of one of Elasticsearch's grants.
func (o *Service) issueScoped(ctx context.Context, perm auth.Permission, client fsm.Client, owner auth.Identity, scope *string, refreshable bool) (IssuedToken, error) {
	owner, err := o.narrowByText(ctx, owner, scope)
	if err != nil {
		return IssuedToken{}, err
	}
	return o.issue(ctx, perm, client, owner, refreshable)
}

// issue creates a token that authenticates owner, as narrow and as bound as owner is. It becomes
// invalid with the secret that owner, or the user that runs as owner, presented.
func (o *Service) issue(ctx context.Context, perm auth.Permission, client fsm.Client, owner auth.Identity, refreshable bool) (IssuedToken, error) {
	kept, err := auth.OwnerOf(owner)
	if err != nil {
		return IssuedToken{}, err
	}
	return o.issueAs(ctx, perm, client, owner, kept, refreshable, nil, 0)
}

// issueAs is issue for a caller that already has the result of OwnerOf. If once is not nil, the
// same log entry records that JWT as used; the error is ErrReplayed if it was. minLife can extend the
// token's lifetime, but not beyond that of owner's credential.
func (o *Service) issueAs(ctx context.Context, perm auth.Permission, client fsm.Client, owner auth.Identity, kept fsm.Owner, refreshable bool, once *fsm.UsedJWT, minLife time.Duration) (IssuedToken, error) {
	ctx, cancel := o.core.Replica.WhileConfirmed(ctx) // in an outage, the caller keeps its last access token instead
	defer cancel()
	if err := o.checkOwner(ctx, kept, owner); err != nil {
		return IssuedToken{}, err
	}
	pair, life := token.NewPair(o.core.Now()), max(o.core.TokenService.Timeout, minLife)
	if client.Realm == auth.RealmConsole {
		life = sessionLife
	}
	record := o.ledger.RecordOf(pair, kept, client, life)
	record.Roles, record.Audiences, record.Service = owner.RoleLimit(), owner.Audiences, owner.Service
	if owner.Expires != 0 {
		record.Expires = min(record.Expires, owner.Expires)
		if owner.Expires-record.Created < time.Second.Milliseconds() {
			// expires_in would be 0, which clients take for a token that never expires.
			return IssuedToken{}, &GrantError{InvalidGrant, "the credential expires in less than a second: use a newer one"}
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
		return IssuedToken{}, auth.ErrReplayed
	}
	// An administrator who revokes a credential and then invalidates its tokens must have
	// stopped this one too, even if it was created between the two.
	now, refusal := owner.In(o.core.State.Current())
	if refusal != nil {
		return IssuedToken{}, o.core.Audit.RevokedMeanwhile(ctx, owner, account.ActionCreateToken)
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

func clientOf(who auth.Identity) fsm.Client {
	return fsm.Client{Username: who.Username, Realm: who.Realm.Name}
}

func issued(pair token.Pair, owner auth.Identity, expiresIn time.Duration) IssuedToken {
	return IssuedToken{
		AccessToken: pair.Access.Reveal(), RefreshToken: pair.Refresh.Reveal(), ExpiresIn: expiresIn,
		Scope: owner.GrantedScope(), Authentication: owner,
	}
}

// limit returns how many tokens one owner may have.
func (o *Service) limit() int { return cmp.Or(o.core.TokenService.Limit, maxTokensOfOwner) }

// hasFewerTokens reports whether an owner is below a limit. Tokens that only a guard keeps do not count.
func (o *Service) hasFewerTokens(state *fsm.State, owner fsm.Owner, limit int) bool {
	tokens := state.OAuthTokenList(owner.Username, owner.Realm).Len()
	return tokens < limit || owner.Realm == auth.RealmServiceAccount.Name && tokens-o.core.Directory.LapsedTokens(state).Tokens(owner.Username) < limit
}

// checkOwner refuses a token above the limit of its owner, or of the owner's namespace. The refusal
// names only accounts that who, the owner's identity, may see.
func (o *Service) checkOwner(ctx context.Context, owner fsm.Owner, who auth.Identity) error {
	var full error
	visible := func(principal string) bool { return who.MayOn(account.ActionGetServiceAccounts, principal) }
	return o.checkRoom(ctx, owner,
		func(state *fsm.State) bool {
			if owner.Realm == auth.RealmServiceAccount.Name {
				full = o.core.Directory.Budgets(state).CheckLogin(state, owner.Username, func() budget.Lapsed { return o.core.Directory.LapsedTokens(state) }, visible)
			}
			return full == nil && o.hasFewerTokens(state, owner, o.limit())
		},
		func() string {
			if full != nil {
				return full.Error()
			}
			return fmt.Sprintf("user [%s] of realm [%s] already has %d tokens, the limit; "+
				"reuse them, or retry once some have expired: a token that can be refreshed counts for %s",
				owner.Username, owner.Realm, o.limit(), refreshLife)
		})
}

// checkLimit refuses a token, with that description, if limit tokens of the owner count. It
// may read all of the owner's tokens.
func (o *Service) checkLimit(ctx context.Context, owner fsm.Owner, limit int, counts func(*fsm.OAuthToken) bool, description string) error {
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
func (o *Service) checkRoom(ctx context.Context, owner fsm.Owner, hasRoom func(*fsm.State) bool, describe func() string) error {
	err := o.core.Replica.Decide(ctx, func(state *fsm.State) (bool, error) { return hasRoom(state), nil })
	if errors.Is(err, auth.ErrMiss) {
		return &TokenLimitError{&GrantError{invalidRequest, describe()}, owner.Username}
	}
	return err
}
