package console_test

import (
	"testing"

	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAFormAsksBeforeItDropsACondition(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		mustPut(t, n, "/_cluster/settings", `{"persistent":{"oauth.issuer":"https://jeton.example"}}`)
		mustPut(t, n, "/_security/service/shop/web", `{"roles":[]}`)
		mustPut(t, n, "/_jeton/issuer/ci", `{"url":"https://ci.example","audience":"jeton","jwks":`+string(testissuer.Offline("https://ci.example", "ES256").JWKS())+`}`)
		for _, c := range []struct {
			path, stored, page, form string
			entered                  []string
			dropped                  string
		}{
			{"/_security/role_mapping/staff", `{"roles":["a"],"rules":{"all":[{"field":{"metadata.oidc(amr)":"mfa"}},{"field":{"groups":"a"}}]}}`,
				"role-mapping?role_mapping=staff", "change-role-mapping", []string{"claims="}, "mfa"},
			{"/_security/service/shop/web/credential/trust/main", `{"issuer":"ci","claims":{"sub":"1","ref":"release"}}`,
				"trust?account=shop/web&trust=main", "change-trust", []string{"claims=sub=1"}, "release"},
			{"/_jeton/service/shop/a", `{"allow":{"web":{"roles":["a"],"paths":["/orders"]}}}`,
				"change-rule-of-service?service=shop/a&rule=web", changeRule, []string{"paths="}, "/orders"},
			{"/_jeton/service/shop/b", `{"allow":{"web":{"roles":["a"],"paths":["/orders"]}}}`,
				"change-rule-of-service?service=shop/b&rule=web", changeRule, []string{"paths=", "name=renamed"}, "/orders"},
		} {
			mustPut(t, n, c.path, c.stored)
			form := with(ann.form(c.page, c.form), c.entered...)
			ann.expect(200, "drops the condition")(ann.send(c.form, form...))
			testkit.WantIn(t, n.Do("GET", c.path, "").Body, c.dropped)
			ann.expect(200, "was saved.")(ann.send(c.form, with(form, "sure=yes")...))
		}
	})
}

func TestAFormThatWasOpenedEarlierEnablesNothing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		const path, page, change = "/_security/role_mapping/staff", "role-mapping?role_mapping=staff", "change-role-mapping"
		const fields = `"roles":["a"],"rules":{"field":{"groups":"a"}}`
		mustPut(t, n, path, "{"+fields+"}")
		earlier := with(ann.form(page, change), "groups=b")
		mustPut(t, n, path, `{"enabled":false,`+fields+"}")
		ann.expect(409, "Somebody else has changed")(ann.send(change, earlier...))
		ann.expect(200, "was saved.")(ann.send(change, with(ann.form(page, change), "groups=b")...))
		testkit.WantIn(t, n.Do("GET", path, "").Body, `"enabled":false`)

		const account = "/_security/service/shop/web"
		mustPut(t, n, account, `{"roles":[],"enabled":false}`)
		ann.expect(200, "was changed.")(ann.send("change-account", "account=shop/web", "roles=viewer"))
		testkit.WantIn(t, n.Do("GET", account, "").Body, `"enabled":false`)
	})
}
