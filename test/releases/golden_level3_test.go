package releases

import (
	"fmt"
	"net/http"

	"jeton/internal/testing/testissuer"
)

// used has what works only once. node/releases_story_test.go tries each again.
type used struct {
	UsedJWT    string `json:"used_jwt"`
	UnusedJWT  string `json:"unused_jwt"`
	RevokedKey string `json:"revoked_key_sha256"`
}

func (g *goldenStory) changeIssuers() {
	w := newWorkloads(g.node)
	g.used.UsedJWT, g.used.UnusedJWT = w.used[0], w.jwt("once")
	g.do(http.MethodPut, trusts+"narrow", `{"issuer":"platform","claims":{"sub":"narrow/*","/job/id":42},"roles":["reader"],"description":"Zoë's <job>"}`)
	g.do(http.MethodPut, trusts+"deleted", `{"issuer":"platform","claims":{"sub":"deleted"}}`)
	g.do(http.MethodDelete, trusts+"deleted", "")
	for _, subject := range []string{"main", "narrow/a", "once", "deleted"} {
		g.credentials["JWT of "+subject] = "Bearer " + w.jwt(subject)
	}

	// This issuer is deleted again: its server ends with the test, and its keys would go stale.
	fetched := testissuer.New(g.t)
	g.do(http.MethodPut, "/_jeton/issuer/fetched", fmt.Sprintf(`{"url":%q,"ca":%q,"allow_private_addresses":true}`, fetched.URL, fetched.CA()))
	g.do(http.MethodPut, trusts+"fetched", `{"issuer":"fetched","claims":{"sub":"main"}}`)
	jwt := "Bearer " + (&workloads{issuer: fetched}).jwt("main")
	g.until("has fetched the keys", func() bool {
		status, _ := g.try(jwt, http.MethodGet, whoAmI, "")
		return status == http.StatusOK
	})
	g.do(http.MethodPost, "/_jeton/issuer/fetched/_refresh", "")
	g.untilLogged("note_issuer_fetch")
	g.do(http.MethodDelete, "/_jeton/issuer/fetched?force=true", "")
	g.credentials["JWT of a deleted issuer"] = jwt
}

func (g *goldenStory) changeImportedKeys() {
	keys := map[string]string{}
	for _, name := range []string{"plain", "revoked", "replaced"} {
		keys[name] = g.importKey(name)
		g.credentials["imported key "+name] = "Bearer " + keys[name]
	}
	g.revokeValue(keys["revoked"])
	g.used.RevokedKey = sha256Of(keys["revoked"])
	rotated := g.do(http.MethodPost, tokenPath("apps/legacy", "replaced")+"/_rotate", `{"grace_period":"1h"}`)
	g.credentials["imported key replaced, new value"] = "Bearer " + rotated.Token.Value
	g.revokeValue(keys["replaced"])

	g.do(http.MethodPut, "/_security/service/apps/narrow", `{"roles":["reader","issuer"]}`)
	g.credentials["token with fewer roles"] = g.createToken("apps/narrow", "narrow", `{"roles":["reader"]}`)
	g.revokeValue(g.command(g.program, "node", "join-token"))
}
