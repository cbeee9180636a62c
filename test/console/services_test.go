package console

import (
	"net/http"
	"testing"

	"jeton/node/nodetest"
)

// addServices gives the company services that have been called, and returns a token of billing/export.
func (c company) addServices(t *testing.T) (export string) {
	t.Helper()
	for name, body := range map[string]string{
		"shop/orders": `{"description":"Takes orders","url":"https://orders.example","upstream":"http://127.0.0.1:8080","mode":"observe","public":["/healthz"],"allow":{
			"checkout":{"accounts":["shop/checkout"]},
			"old-reports":{"accounts":["finance/*"],"methods":["GET"],"paths":["/orders/*/invoice","/reports"]}}}`,
		"shop/catalog":   `{"description":"Products and prices","allow":{"readers":{"roles":["shop-read"],"methods":["GET"]}}}`,
		"billing/ledger": `{"allow":{"export":{"accounts":["billing/export"]}}}`,
	} {
		if a := c.node.Do("PUT", "/_jeton/service/"+name, body); a.Status != http.StatusOK {
			t.Fatal(name, a.Status, a.Body)
		}
	}
	export = c.node.Do("PUT", "/_security/service/billing/export/credential/token/orders", "").JSON(t)["token"].(map[string]any)["value"].(string)
	for _, call := range []struct {
		times               int
		token, method, path string
	}{
		{120, c.token, "POST", "shop/orders/orders"}, {45, c.token, "GET", "shop/catalog/products"}, {2, c.token, "GET", "billing/ledger/entries"},
		{12, export, "GET", "shop/orders/orders/7"}, {3, export, "GET", "shop/orders/refunds"}, {4, "an-old-key", "GET", "shop/orders/orders"},
	} {
		for range call.times {
			c.node.Do(call.method, "/_jeton/check/"+call.path, "", nodetest.Bearer(call.token), nodetest.Header("X-Forwarded-For", "10.4.0.17"))
		}
	}
	return export
}

func TestATeamTakesAServiceFromObservingToEnforcing(t *testing.T) {
	t.Parallel()
	b, c := openBrowser(t), newCompany(t)
	export := c.addServices(t)
	b.signIn(c.node)
	b.sees("is only observed")
	b.check("services-overview")
	b.open(c.node.URL() + "/_console/account?account=shop/checkout")
	b.sees("Did call")
	b.check("services-account")
	b.click("Sign out")
	b.sees("You have signed out.")

	b.signInAs(c.node, "shop-team", teamPassword)
	b.click("Services")
	b.sees("With refused accounts")
	b.check("services")
	b.click("shop/orders")
	b.sees("This service is not protected")
	b.check("service")
	b.open(c.node.URL() + "/_console/service?service=shop/orders")
	b.click("Explain a request")
	b.fill("explain-service", "account", "billing/export\r")
	b.sees("No rule names [billing/export]")
	b.check("service-explained")

	b.open(c.node.URL() + "/_console/service?service=shop/orders")
	b.click("Admit")
	b.sees("The new rule billing-export admits billing/export.")
	b.click("Edit service")
	b.paste("[name=mode]", "enforce")
	b.click("Save service")
	b.sees("An unknown caller")
	b.check("service-confirm")
	b.click("Change service")
	b.sees("Service shop/orders was saved.")
	b.sees("https://orders.example")
	for token, want := range map[string]int{export: http.StatusOK, "an-old-key": http.StatusUnauthorized} {
		if a := c.node.Do("GET", "/_jeton/check/shop/orders/refunds", "", nodetest.Bearer(token)); a.Status != want {
			t.Errorf("a call is answered with %d, want %d", a.Status, want)
		}
	}
}
