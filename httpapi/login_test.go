package httpapi

import (
	"strings"
	"testing"

	"jeton/model/token"
)

// $code is a one-time code of the user elastic for the PKCE example of RFC 7636, and $session is a session of the command line.
func TestTheStoryOfALogin(t *testing.T) {
	const verifier, challenge = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
	w := newWorld()
	admin, err := w.Core.Service.Authenticate(t.Context(), asElastic, "")
	must(err)
	newCode := func() token.Secret {
		code, err := w.Store.OAuth.CreateLoginCode(t.Context(), admin, challenge)
		must(err)
		return code
	}
	session, err := w.Store.OAuth.RedeemLoginCode(t.Context(), newCode(), token.SecretFrom(verifier))
	must(err)
	values := strings.NewReplacer("$code", newCode().Reveal(), "$session", session.AccessToken)
	address := serve(t, w.with(Config{}))
	for _, c := range readGolden(t, "testdata/login.story") {
		t.Run(c.name, func(t *testing.T) { c.check(t, exchange(t, address, values.Replace(c.request))) })
	}
}
