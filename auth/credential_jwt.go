package auth

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"jeton/auth/jwt"
	"jeton/fsm"
	"jeton/internal/codes"
)

// jwtCredential is a platform's JWT whose signature has been verified. Whether the key, the audience
// and the claims are trusted is decided from the state each time.
type jwtCredential struct {
	jwt *jwt.VerifiedJWT
	jwtUse
}

// jwtUse is how a caller uses a JWT.
type jwtUse struct {
	account  string   // "": the only one that matches
	exchange bool     // for an access token, which single-use trusts allow too
	scope    []string // the roles that an exchange asks for
	// gateway has the conditions of the gateway at which the JWT is presented.
	gateway []GatewayCondition
	// matches, if not nil, are the account's trusts that the JWT matches, so that no search is needed.
	matches []*fsm.Trust
}

// jwtRefusal says why a JWT is refused, in words for its holder. It never has a value of a trust.
type jwtRefusal struct {
	reason string
	final  bool // no newer state can accept the token
	cause  Cause
}

func (r *jwtRefusal) Error() string { return r.reason }

// Is makes the refusal an ErrMiss, unless it is final.
func (r *jwtRefusal) Is(target error) bool { return target == ErrMiss && !r.final }

var (
	errKeyWithdrawn = &jwtRefusal{reason: "the key that signed the JWT was withdrawn, or its issuer was removed"}
	errSingleUse    = &jwtRefusal{reason: "the JWT matches a single-use trust, so it is not a bearer token: exchange it at /oauth2/token, for example with `jeton login`"}
	errAmbiguousJWT = &jwtRefusal{reason: "the JWT matches trusts of several service accounts: exchange it at /oauth2/token, and name the account in client_id"}
)

func (c *jwtCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	now := d.now()
	if err := c.jwt.CheckTime(now); err != nil {
		return Identity{}, &jwtRefusal{reason: err.Error(), final: true}
	}
	trust, err := c.trust(d, state, now)
	if err != nil {
		return Identity{}, err
	}
	issuer, _ := state.Issuer(trust.Issuer)
	key, ok := issuer.Key(c.jwt.Thumbprint)
	if !ok {
		return Identity{}, errKeyWithdrawn
	}
	admission := trustCredential{trust.Account, trust.Name, trust.ID, issuer.ID, key.Thumbprint, key.Added, c.jwt.Subject, c.jwt.Digest}
	who, err := admission.identify(d, state)
	if err != nil {
		disabled := Cause{Reason: codes.ReasonAccountDisabled, owner: trust.Account, tokenName: trust.Name, isAccount: true}
		return Identity{}, &jwtRefusal{reason: "the JWT's service account is disabled", cause: disabled}
	}
	who.Expires = c.jwt.Expires.UnixMilli()
	if !c.jwt.IssuedAt.IsZero() {
		who.Issued = c.jwt.IssuedAt.UnixMilli()
	}
	return who, nil
}

// byJWT returns the identity for a JWT.
func (s *Core) byJWT(ctx context.Context, signed string, use jwtUse) (Identity, error) {
	if err := s.CheckTLS(FeatureAuthentication); err != nil {
		return Identity{}, &AuthenticationError{Kind: NotTried, Cause: err}
	}
	verified, err := s.jwts.Verify(ctx, signed)
	if refusal, ok := errors.AsType[*jwt.Refusal](err); ok {
		err = &AuthenticationError{Kind: BadJWT, Reason: refusal.Reason, Temporary: refusal.Temporary}
	}
	if err != nil {
		return Identity{}, err
	}
	who, err := s.authenticator.accept(ctx, &jwtCredential{verified, use})
	if refusal, ok := errors.AsType[*jwtRefusal](err); ok {
		err = &AuthenticationError{Kind: BadJWT, Reason: refusal.reason, Principal: use.account, Subject: verified.Subject, cause: refusal.cause}
	}
	if err == nil {
		s.jwts.Assign(verified, func() string { return s.Directory.Budgets(s.State.Current()).Of(who.Username).Name })
	}
	return who, err
}

// trust returns the trust that admits the token.
func (c *jwtCredential) trust(d *Directory, state *fsm.State, now time.Time) (*fsm.Trust, error) {
	var refusal error = errKeyWithdrawn
	accepting := make([]string, 0, 2) // the issuers that accept the token
	for _, issuer := range d.issuers.WithURLs(state, c.jwt.IssuerURLs) {
		if !issuer.HasKeyOf(c.jwt) {
			continue
		}
		if err := jwt.CheckIssuer(state, issuer.Issuer, &c.jwt.Registered, now); err != nil {
			refusal = &jwtRefusal{reason: err.Error()}
			continue
		}
		accepting = append(accepting, issuer.Name)
	}
	if len(accepting) == 0 {
		return nil, refusal
	}
	gateway := make([]jwt.Condition, 0, 8) // on the stack
	for _, g := range c.gateway {
		gateway = append(gateway, jwt.Condition{Kind: string(g.Kind), Values: g.Values})
	}
	matches := c.candidates(d, state, gateway, accepting, now)
	if matches = slices.DeleteFunc(matches, func(t *fsm.Trust) bool { return c.account != "" && t.Account != c.account }); len(matches) == 0 {
		return nil, &jwtRefusal{reason: d.trusts.Mismatch(state, accepting, c.account, c.jwt.Claims)}
	}
	if matches = slices.DeleteFunc(matches, func(t *fsm.Trust) bool { return t.SingleUse && !c.exchange }); len(matches) == 0 {
		return nil, errSingleUse
	}
	// A trust that the gateway would refuse does not count. Otherwise anybody who may create a trust
	// could lock out the workloads of another account.
	wanted := func(t *fsm.Trust) bool { return jwt.MayMeet(state, t, gateway) }
	if len(matches) > 1 && slices.ContainsFunc(matches, wanted) {
		matches = slices.DeleteFunc(matches, func(t *fsm.Trust) bool { return !wanted(t) })
	}
	// A disabled account counts too: disabling one must not let the token pass as another.
	if slices.ContainsFunc(matches, func(t *fsm.Trust) bool { return t.Account != matches[0].Account }) {
		return nil, errAmbiguousJWT
	}
	return slices.MinFunc(matches, c.prefer), nil
}

// candidates returns the issuers' trusts that the token matches. It may leave out those that cannot
// win, because one that the caller asks for admits the token.
func (c *jwtCredential) candidates(d *Directory, state *fsm.State, asked []jwt.Condition, issuers []string, now time.Time) []*fsm.Trust {
	if c.matches != nil {
		return slices.DeleteFunc(slices.Clone(c.matches), func(t *fsm.Trust) bool { return !slices.Contains(issuers, t.Issuer) })
	}
	if c.account != "" {
		asked = append(asked, jwt.Condition{Kind: jwt.KindAccount, Values: []string{c.account}})
	}
	return d.trusts.Matching(state, asked, issuers, c.jwt.Claims, now, func(t *fsm.Trust) bool {
		return (c.account == "" || t.Account == c.account) && (c.exchange || !t.SingleUse)
	})
}

// prefer orders the matching trusts of one account, so that every node picks the same: one that
// has the requested scope, then the one with the most roles, then one that can be used again.
func (c *jwtCredential) prefer(a, b *fsm.Trust) int {
	rank := func(t *fsm.Trust) (r [4]int) {
		if t.Roles != nil {
			if slices.ContainsFunc(c.scope, func(role string) bool { return !slices.Contains(t.Roles, role) }) {
				r[0] = 1
			}
			r[1], r[2] = 1, -len(t.Roles)
		}
		if t.SingleUse {
			r[3] = 1
		}
		return r
	}
	rankA, rankB := rank(a), rank(b)
	return cmp.Or(slices.Compare(rankA[:], rankB[:]), strings.Compare(a.Name, b.Name))
}
