package trusts

import (
	"context"
	"slices"

	"jeton/auth"
	"jeton/auth/jwt"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/trust"
	"jeton/model/workload"
)

// ExplainJWT compares a JWT with the trusts that the caller may see, or with those of a.Account. It
// compares the claims even of a token that has expired or is not signed, and does not count as a
// use of the token.
func (s *Service) ExplainJWT(ctx context.Context, who auth.Identity, a auth.Assertion) (trust.Explanation, error) {
	visible, err := s.core.AuthorizeList(ctx, who, account.ActionGetTrusts)
	if err == nil && a.Account != "" {
		_, err = s.core.AuthorizeAccounts(ctx, who, account.ActionGetTrusts, a.Account)
	}
	if err != nil {
		return trust.Explanation{}, err
	}
	signed, err := workload.Parse(a.JWT.Reveal())
	if err != nil {
		return trust.Explanation{}, &auth.ArgumentError{Reason: err.Error()}
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return trust.Explanation{}, err
	}
	if _, exists := state.ServiceAccount(a.Account); a.Account != "" && !exists && account.BuiltInNamed(a.Account) == nil {
		return trust.Explanation{}, &auth.UnknownAccountError{Principal: a.Account}
	}

	e := trust.Explanation{Claims: map[string][]string{}}
	claims, issuers := signed.Claims(), s.core.Directory.IssuersOf(state, signed)
	for _, c := range claims {
		e.Claims[c.Pointer] = append(e.Claims[c.Pointer], c.Value)
	}
	var verified *jwt.VerifiedJWT
	e.Issuers, verified = jwt.Explain(state, signed, issuers, s.core.Now())
	if verified == nil {
		e.Bearer.Reason = jwt.WhyUnverified(signed, issuers)
		e.Exchange = e.Bearer
	} else {
		e.Bearer = s.core.Directory.JudgeBearer(state, verified)
		e.Exchange = s.core.Directory.JudgeExchange(state, verified, a.Account, nil)
	}
	if !s.core.TokenService.Enabled {
		e.Exchange = trust.Verdict{Reason: "this node creates no access tokens: set xpack.security.authc.token.enabled: true on every node"}
	}
	e.Trusts, e.Count = jwt.ClosestTrusts(state.TrustList(a.Account), claims, func(t *fsm.Trust) bool {
		return visible.Has(t.Account) && slices.ContainsFunc(issuers, func(i jwt.ParsedIssuer) bool { return i.Name == t.Issuer })
	})
	return e, nil
}
