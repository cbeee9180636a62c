package auth

import (
	"context"
	"errors"

	"jeton/auth/jwt"
	"jeton/fsm"
	"jeton/model/token"
	"jeton/model/trust"
	"jeton/model/workload"
)

// Assertion is a JWT in a request to a standard OAuth 2.0 endpoint.
type Assertion struct {
	JWT     token.Secret
	Account string // the client_id; "": the only account that trusts the JWT
}

// AuthenticateAssertion is Authenticate for a JWT that comes with the name of its account.
func (s *Service) AuthenticateAssertion(ctx context.Context, a Assertion) (Identity, error) {
	return s.core.authenticateAssertion(ctx, a.JWT, jwtUse{account: a.Account})
}

func (s *Core) authenticateAssertion(ctx context.Context, jwt token.Secret, use jwtUse) (who Identity, err error) {
	p := presentation{Value: ValueOf(jwt, use.account), use: use}
	if p.IsJWT { // it may be an imported key
		who, err = s.recognize(ctx, &p)
	} else {
		who, err = s.byJWT(ctx, jwt.Reveal(), use) // it says what is wrong with it
	}
	s.Audit.Authentication(ctx, who, err)
	return who, err
}

// AuthenticateForExchange is AuthenticateAssertion for a JWT that is exchanged for an access token with these roles.
// Unlike AuthenticateAssertion, it accepts a single-use trust.
func (s *Core) AuthenticateForExchange(ctx context.Context, a Assertion, scope []string) (Identity, error) {
	return s.authenticateAssertion(ctx, a.JWT, jwtUse{account: a.Account, exchange: true, scope: scope})
}

// Exchanged returns the holder of a JWT with the credential on which its access token will depend. once is the
// record that prevents a second exchange, or nil if the trust allows one.
func (id Identity) Exchanged() (who Identity, once *fsm.UsedJWT, err error) {
	w := id.Workload
	if w.record.SingleUse {
		once = &fsm.UsedJWT{Digest: w.admission.JWT, Until: id.Expires}
	}
	who, err = id.directory.Identify(&w.admission, id.judgedIn)
	return who, once, err
}

// ErrReplayed is the outcome of a second exchange of a JWT through a single-use trust.
var ErrReplayed = errors.New("the JWT was already used, and its trust accepts each JWT only once: get a new one")

// IssuersOf returns the issuers that a JWT names. It does not check the signature.
func (d *Directory) IssuersOf(state *fsm.State, signed *workload.Signed) []jwt.ParsedIssuer {
	return d.issuers.WithURLs(state, signed.IssuerURLs())
}

// JudgeBearer says whether a state accepts a JWT as a bearer token. It does not count as a use.
func (d *Directory) JudgeBearer(state *fsm.State, verified *jwt.VerifiedJWT) trust.Verdict {
	return d.verdictOnJWT(state, &jwtCredential{verified, jwtUse{}})
}

// JudgeExchange is JudgeBearer for an exchange by an account; "" is any account. Unless matches is nil, it has the
// account's trusts that the JWT matches, so that no search is needed.
func (d *Directory) JudgeExchange(state *fsm.State, verified *jwt.VerifiedJWT, principal string, matches []*fsm.Trust) trust.Verdict {
	return d.verdictOnJWT(state, &jwtCredential{verified, jwtUse{account: principal, exchange: true, matches: matches}})
}

func (d *Directory) verdictOnJWT(state *fsm.State, c *jwtCredential) trust.Verdict {
	who, err := c.identify(d, state)
	if err != nil {
		return trust.Verdict{Reason: err.Error()}
	}
	if _, used := state.UsedJWT(c.jwt.Digest); used && who.Workload.record.SingleUse {
		return trust.Verdict{Reason: ErrReplayed.Error()}
	}
	return trust.Verdict{Accepted: true, Account: who.Username, Trust: who.Workload.Trust}
}
