package jwt

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"jeton/fsm"
	"jeton/model/trust"
	"jeton/model/workload"
)

// CheckIssuer refuses a token that the issuer has signed, but that it does not accept.
func CheckIssuer(state *fsm.State, issuer *fsm.Issuer, jwt *workload.Registered, now time.Time) error {
	audience := cmp.Or(issuer.Audience, state.TokenSettings().Issuer)
	if audience == "" {
		return errors.New("no JWT is accepted, because no audience is configured: an administrator must set the cluster setting oauth.issuer")
	}
	if err := jwt.CheckAudience(audience); err != nil {
		return err
	}
	if KeysAreStale(issuer, now) {
		return fmt.Errorf("the keys of the JWT's issuer could not be fetched since %s, so they are no longer trusted: an administrator can see why with `jeton issuer show`",
			time.UnixMilli(issuer.Confirmed).UTC().Format(time.RFC3339))
	}
	return nil
}

// Explain says what each issuer has against a JWT. verified is nil unless one of them has signed it.
func Explain(state *fsm.State, signed *workload.Signed, issuers []ParsedIssuer, now time.Time) (checks []trust.IssuerCheck, verified *VerifiedJWT) {
	checks = []trust.IssuerCheck{}
	for _, issuer := range issuers {
		check := trust.IssuerCheck{Name: issuer.Name, Problems: []string{}}
		if jwt := issuer.Verify(signed); jwt != nil {
			verified = jwt
		} else {
			check.Problems = append(check.Problems, WhyUnverified(signed, []ParsedIssuer{issuer})+adviceOnKeys(issuer))
		}
		if err := CheckIssuer(state, issuer.Issuer, &signed.Registered, now); err != nil {
			check.Problems = append(check.Problems, err.Error())
		}
		checks = append(checks, check)
	}
	return checks, verified
}

// adviceOnKeys tells an administrator why the issuer may lack the key of a genuine JWT.
func adviceOnKeys(issuer ParsedIssuer) string {
	switch {
	case issuer.Pasted:
		return "; its keys are pasted, so if it has rotated them, run `jeton issuer update " + issuer.Name + " --jwks-file FILE`"
	case issuer.FetchError != "":
		return "; its keys cannot be fetched, and `jeton issuer show " + issuer.Name + "` says why"
	}
	return ""
}
