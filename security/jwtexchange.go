package security

import (
	"context"
	"errors"
	"time"

	"jeton/fsm"
	"jeton/internal/reason"
	"jeton/security/account"
	"jeton/security/token"
)

// Assertion is a JWT in a request to a standard OAuth 2.0 endpoint.
type Assertion struct {
	JWT     token.Secret
	Account string // the client_id; "": the only account that trusts the JWT
}

// AuthenticateAssertion is Authenticate for a JWT that comes with the name of its account.
func (s *Service) AuthenticateAssertion(ctx context.Context, a Assertion) (Identity, error) {
	return s.authenticateAssertion(ctx, a.JWT, jwtUse{account: a.Account})
}

func (s *Service) authenticateAssertion(ctx context.Context, jwt token.Secret, use jwtUse) (who Identity, err error) {
	p := presentation{value: valueOf(jwt, use.account), use: use}
	if p.isJWT { // it may be an imported key
		who, err = s.recognize(ctx, &p)
	} else {
		who, err = s.byJWT(ctx, jwt.Reveal(), use) // it says what is wrong with it
	}
	s.audit.authentication(ctx, who, err)
	return who, err
}

// errReplayed is the outcome of a second exchange of a JWT through a single-use trust.
var errReplayed = errors.New("the JWT was already used, and its trust accepts each JWT only once: get a new one")

// ExchangeJWT creates an access token for a JWT. The access token outlives the JWT, and becomes
// invalid with the trust. The error for a refused JWT is an *AuthenticationError.
func (s *Service) ExchangeJWT(ctx context.Context, a Assertion, r AccessRequest) (IssuedToken, error) {
	if !s.oauth.settings.Enabled {
		return IssuedToken{}, ErrTokensDisabled
	}
	holder, err := s.authenticateAssertion(ctx, a.JWT, jwtUse{account: a.Account, exchange: true, scope: r.Scope})
	if err != nil {
		return IssuedToken{}, err
	}
	w := holder.Workload
	if w == nil { // an imported key in the form of a JWT
		return s.CreateAccessTokenFor(ctx, holder, r)
	}
	var once *fsm.UsedJWT
	if w.record.SingleUse {
		once = &fsm.UsedJWT{Digest: w.admission.JWT, Until: holder.Expires}
	}
	// From here on, the caller's credential is the one that the access token will depend on.
	who, err := s.directory.identify(&w.admission, holder.judgedIn)
	if err != nil {
		return IssuedToken{}, err
	}
	perm, err := s.AuthorizeChange(ctx, who, account.ActionAuthenticate)
	if err != nil {
		return IssuedToken{}, err
	}
	t, err := s.oauth.createForWorkload(ctx, perm, r, once, time.UnixMilli(holder.Expires))
	if errors.Is(err, errReplayed) {
		err = s.audit.refusedFor(ctx, account.ActionCreateToken,
			&AuthenticationError{Kind: BadJWT, Reason: err.Error(), Principal: who.Username, TokenName: w.Trust, Subject: w.Subject, cause: causeFor(reason.UntrustedJWT, who)})
	}
	return t, err
}

// createForWorkload creates the access token for a JWT that expires at exp. Only the usual lifetime outlives that.
func (o *oauthServer) createForWorkload(ctx context.Context, perm Permission, r AccessRequest, once *fsm.UsedJWT, exp time.Time) (IssuedToken, error) {
	// Apply settles a race. This check only keeps replays out of the log.
	if once != nil {
		if _, used := o.state.Current().UsedJWT(once.Digest); used {
			return IssuedToken{}, errReplayed
		}
	}
	who, err := o.narrow(ctx, perm.Caller(), r)
	if err != nil {
		return IssuedToken{}, err
	}
	owner, err := ownerOf(who)
	if err != nil {
		return IssuedToken{}, err
	}
	err = o.checkSecret(ctx, owner, "the JWT", "let the client reuse each access token until it expires, or send the JWT itself as the bearer token")
	if err != nil {
		return IssuedToken{}, err
	}
	return o.issueAs(ctx, perm, clientOf(who), who, owner, false, once, min(o.outlasting(who, owner, r), exp.Sub(o.now())))
}
