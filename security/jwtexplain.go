package security

import (
	"context"
	"slices"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/internal/jwtverify"
	"jeton/security/internal/trustindex"
	"jeton/security/trust"
	"jeton/security/workload"
)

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
	e.Trusts, e.Count = trustindex.ClosestTrusts(state.TrustList(a.Account), claims, func(t *fsm.Trust) bool {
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
