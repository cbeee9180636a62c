package security

import (
	"cmp"
	"context"
	"slices"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/internal/jwtverify"
	"jeton/security/trust"
	"jeton/security/workload"
)

// maxExplained limits the trusts in an explanation.
const maxExplained = 100

// ExplainJWT compares a JWT with the trusts that the caller may see, or with those of a.Account. It
// compares the claims even of a token that has expired or is not signed, and does not count as a
// use of the token.
func (s *Service) ExplainJWT(ctx context.Context, who Identity, a Assertion) (trust.Explanation, error) {
	visible, err := s.authorizeList(ctx, who, account.ActionGetTrusts)
	if err == nil && a.Account != "" {
		_, err = s.authorizeAccounts(ctx, who, account.ActionGetTrusts, a.Account)
	}
	if err != nil {
		return trust.Explanation{}, err
	}
	signed, err := workload.Parse(a.JWT.Reveal())
	if err != nil {
		return trust.Explanation{}, &ArgumentError{err.Error()}
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return trust.Explanation{}, err
	}
	if _, exists := state.ServiceAccount(a.Account); a.Account != "" && !exists && builtInAccount(a.Account) == nil {
		return trust.Explanation{}, &UnknownAccountError{a.Account}
	}

	e := trust.Explanation{Claims: map[string][]string{}, Issuers: []trust.IssuerCheck{}}
	claims, issuers := signed.Claims(), s.directory.issuers.WithURLs(state, signed.IssuerURLs())
	for _, c := range claims {
		e.Claims[c.Pointer] = append(e.Claims[c.Pointer], c.Value)
	}
	var verified *jwtverify.VerifiedJWT
	for _, issuer := range issuers {
		check := trust.IssuerCheck{Name: issuer.Name, Problems: []string{}}
		if jwt := issuer.Verify(signed); jwt != nil {
			verified = jwt
		} else {
			check.Problems = append(check.Problems, jwtverify.WhyUnverified(signed, []jwtverify.ParsedIssuer{issuer})+adviceOnKeys(issuer))
		}
		if err := checkIssuer(state, issuer.Issuer, &signed.Registered, s.now()); err != nil {
			check.Problems = append(check.Problems, err.Error())
		}
		e.Issuers = append(e.Issuers, check)
	}
	if verified == nil {
		e.Bearer.Reason = jwtverify.WhyUnverified(signed, issuers)
		e.Exchange = e.Bearer
	} else {
		e.Bearer = s.verdict(state, &jwtCredential{verified, jwtUse{}})
		e.Exchange = s.verdict(state, &jwtCredential{verified, jwtUse{account: a.Account, exchange: true}})
	}
	if !s.oauth.settings.Enabled {
		e.Exchange = trust.Verdict{Reason: "this node creates no access tokens: set xpack.security.authc.token.enabled: true on every node"}
	}
	e.Trusts, e.Count = closestTrusts(state.TrustList(a.Account), claims, func(t *fsm.Trust) bool {
		return visible.has(t.Account) && slices.ContainsFunc(issuers, func(i jwtverify.ParsedIssuer) bool { return i.Name == t.Issuer })
	})
	return e, nil
}

// adviceOnKeys tells an administrator why the issuer may lack the key of a genuine JWT.
func adviceOnKeys(issuer jwtverify.ParsedIssuer) string {
	switch {
	case issuer.Pasted:
		return "; its keys are pasted, so if it has rotated them, run `jeton issuer create " + issuer.Name + " --replace --jwks-file FILE`"
	case issuer.FetchError != "":
		return "; its keys cannot be fetched, and `jeton issuer show " + issuer.Name + "` says why"
	}
	return ""
}

func (s *Service) verdict(state *fsm.State, c *jwtCredential) trust.Verdict {
	who, err := c.identify(s.directory, state)
	if err != nil {
		return trust.Verdict{Reason: err.Error()}
	}
	if _, used := state.UsedJWT(c.jwt.Digest); used && who.Workload.record.SingleUse {
		return trust.Verdict{Reason: errReplayed.Error()}
	}
	return trust.Verdict{Accepted: true, Account: who.Username, Trust: who.Workload.Trust}
}

// closestTrusts compares the claims with the selected trusts. It returns those with the fewest
// failed conditions, and the number of all.
func closestTrusts(trusts fsm.List[*fsm.Trust], claims workload.Claims, selected func(*fsm.Trust) bool) ([]trust.Comparison, int) {
	type ranked struct {
		*fsm.Trust
		failed int
	}
	var all []ranked
	for i := range trusts.Len() {
		if t := trusts.At(i); selected(t) {
			all = append(all, ranked{t, len(conditionsOf(t).Failed(claims))})
		}
	}
	slices.SortStableFunc(all, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.failed, b.failed), cmp.Compare(len(b.Claims), len(a.Claims)))
	})
	closest := []trust.Comparison{}
	for _, t := range all[:min(len(all), maxExplained)] {
		closest = append(closest, compareWith(t.Trust, claims))
	}
	return closest, len(all)
}

func compareWith(t *fsm.Trust, claims workload.Claims) trust.Comparison {
	conditions := conditionsOf(t)
	result := trust.Comparison{Account: t.Account, Name: t.Name, Issuer: t.Issuer, SingleUse: t.SingleUse, Matches: conditions.Match(claims)}
	for _, c := range conditions {
		check := trust.ClaimCheck{Name: c.Claim, Expected: c.Pattern, Actual: []string{}, Matches: c.Holds(claims)}
		for _, actual := range c.Values(claims) {
			check.Actual = append(check.Actual, actual.Value)
		}
		result.Claims = append(result.Claims, check)
	}
	if fork := workload.ForkEvent; conditions.RefusesFork(claims) {
		result.Claims = append(result.Claims, trust.ClaimCheck{Name: fork.Claim, Expected: "another event, unless the trust names this one", Actual: []string{fork.Pattern}})
	}
	return result
}
