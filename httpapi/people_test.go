package httpapi

import (
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/model/person"
	"jeton/model/resource"
	"jeton/model/rolemapping"
	"jeton/model/token"
)

// $ann is the session of a person whose group gives her the role viewer.
func TestTheStoryOfAPerson(t *testing.T) {
	const verifier, challenge = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM" // of RFC 7636
	w := newWorld(func(c *auth.Config) { c.Now = func() time.Time { return time.UnixMilli(1767225600000) } })
	admin, err := w.Core.Service.Authenticate(t.Context(), asElastic, "")
	must(err)
	_, _, err = w.Store.Records.Put(t.Context(), admin, resource.RoleMappings, resource.Name{"staff"},
		&rolemapping.Mapping{Enabled: true, Roles: []string{"viewer", "gone"}, Rules: []byte(`{"field":{"groups":"staff"}}`)})
	must(err)
	ann, err := w.Store.SSO.SignIn(t.Context(), person.Claims{
		Issuer: "https://id.example", Subject: "1", Name: "Ann Lee/ops", Groups: []string{"staff"}, GroupsKnown: true,
	})
	must(err)
	code, err := w.Store.OAuth.CreateLoginCode(t.Context(), ann, challenge)
	must(err)
	session, err := w.Store.OAuth.RedeemLoginCode(t.Context(), code, token.SecretFrom(verifier))
	must(err)
	address := serve(t, w.with(Config{}))
	for _, c := range readGolden(t, "testdata/people.story") {
		t.Run(c.name, func(t *testing.T) {
			c.check(t, exchange(t, address, strings.Replace(c.request, "$ann", session.AccessToken, 1)))
		})
	}
}
