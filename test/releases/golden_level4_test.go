package releases

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"jeton/internal/testing/testissuer"
)

// importCopies imports a service token and a JWT as keys, and deletes their originals. Only the
// receipts of the originals then keep the copies from working.
func (g *goldenStory) importCopies() {
	issuer := testissuer.Offline("https://gone.example", "ES256")
	g.do(http.MethodPut, "/_jeton/issuer/gone", fmt.Sprintf(`{"url":%q,"jwks":%s}`, issuer.URL, issuer.JWKS()))
	for name, value := range map[string]string{
		"copied-token": strings.TrimPrefix(g.createToken("apps/legacy", "original", ""), "Bearer "),
		"copied-jwt":   (&workloads{issuer: issuer}).jwt("main"),
	} {
		g.importAs(name, value)
		g.credentials["imported key "+name] = "Bearer " + value
	}
	g.do(http.MethodDelete, tokenPath("apps/legacy", "original"), "")
	g.do(http.MethodDelete, "/_jeton/issuer/gone", "")
}

// useOldValue uses the old value of a rotation. It is not among the credentials, because it expires.
func (g *goldenStory) useOldValue() {
	old := g.createToken("apps/ci", "old-value-in-use", "")
	g.do(http.MethodPost, tokenPath("apps/ci", "old-value-in-use")+"/_rotate", `{"grace_period":"30d"}`)
	g.wantStatus(http.StatusOK, "the old value of a rotation", old)
	g.untilLogged("old_values")
}

// recordServices calls the services, and writes what the release then says about them and their callers.
func (g *goldenStory) recordServices(s *services) {
	s.wantHonoured(g.node)
	s.wantCounted(g.node)
	records, callers := map[string]json.RawMessage{}, map[string]json.RawMessage{}
	for _, name := range []string{"shop/orders", "shop/legacy", "shop/open"} {
		records[name], callers[name] = g.get("/_jeton/service/"+name), g.get("/_jeton/service/"+name+"/_callers")
	}
	g.record("services.json", map[string]any{"records": records, "callers": callers, "checks": s.checks})
}
