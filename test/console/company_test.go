package console

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"testing"

	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

// company is a cluster in daily use, with something to show on every page.
type company struct {
	node       *nodetest.Node
	token, jwt string // a valid token, and a JWT of the wrong branch
}

const teamPassword = "s3krit-password"

func newCompany(t *testing.T, settings ...string) company {
	t.Helper()
	cluster := nodetest.StartWith(t, 3, nodetest.Options{Settings: append(settings, "xpack.security.audit.enabled=true")})
	c, sent := company{node: cluster.Nodes[0]}, 0
	send := func(method, path, body string) nodetest.Answer {
		t.Helper()
		sent++
		a := cluster.Nodes[sent%len(cluster.Nodes)].Do(method, path, body)
		if a.Status != 200 {
			t.Fatal(path, a.Status, a.Body)
		}
		return a
	}
	const audience, accounts = "https://jeton.example", "/_security/service/"
	github, down := testissuer.Offline("https://token.actions.githubusercontent.com", "ES256"), testissuer.New(t)
	down.SetDown(true)
	ca, _ := json.Marshal(down.CA())
	for _, record := range [][2]string{
		{"/_cluster/settings", `{"persistent":{"oauth.issuer":"` + audience + `"}}`},
		{"/_jeton/issuer/github", `{"preset":"github","jwks":` + string(github.JWKS()) + `}`},
		{"/_jeton/issuer/staging", `{"preset":"kubernetes","url":"` + down.URL + `","allow_private_addresses":true,"ca":` + string(ca) + `}`},
		{"/_security/role/shop-read", `{"description":"Read the catalog and orders","applications":[{"application":"shop","privileges":["read"],"resources":["*"]}]}`},
		{"/_security/role/shop-write", `{"applications":[{"application":"shop","privileges":["read","write"],"resources":["orders/*"]}]}`},
		{"/_security/role/billing-read", `{}`},
		{"/_security/role/shop-admin", `{"description":"The shop team","global":{"service_account":{"manage":{"names":["shop/*"],"roles":["shop-*"]}}}}`},
		{"/_security/user/shop-team", `{"password":"` + teamPassword + `","roles":["shop-admin"],"metadata":{"channel":"#shop"}}`},
		{accounts + "billing/export", `{"roles":["billing-read","inventroy-read"],"description":"Nightly export"}`},
		{accounts + "billing/legacy", `{"roles":["billing-read"],"enabled":false}`},
		{accounts + "shop/checkout", `{"roles":["shop-read","shop-write"],"description":"Takes orders and payments"}`},
		{accounts + "shop/search", `{"roles":["shop-read"]}`},
		{accounts + "shop/checkout/credential/trust/deploy", `{"issuer":"github","claims":{"repository_id":"42","event_name":"push","ref":"refs/heads/main"},"single_use":true}`},
		{accounts + "shop/search/credential/trust/ci", `{"issuer":"github","claims":{"repository":"acme/search","event_name":"push"},"roles":["shop-read"],"description":"Integration tests"}`},
		{accounts + "shop/search/credential/trust/pods", `{"issuer":"staging","claims":{"sub":"system:serviceaccount:shop:search"}}`},
		{accounts + "billing/export/credential/token/nightly", `{"expiration":"3d"}`},
		{accounts + "billing/legacy/credential/token/cron", ``},
		{accounts + "shop/checkout/credential/token/reports", `{"expiration":"365d","roles":["shop-read"]}`},
		{accounts + "shop/search/credential/token/indexer", `{"expiration":"30d"}`},
	} {
		send("PUT", record[0], record[1])
	}
	send("POST", accounts+"_import", fmt.Sprintf(`{"keys":[{"account":"shop/search","name":"partner","sha256":"%x"}]}`, sha256.Sum256([]byte("a key of the old system"))))
	created := send("PUT", accounts+"shop/checkout/credential/token/web", `{"expiration":"90d","metadata":{"region":"eu-west","ticket":"OPS-1423"}}`)
	send("POST", accounts+"shop/search/credential/token/indexer/_rotate", "")
	c.token = created.JSON(t)["token"].(map[string]any)["value"].(string)
	c.jwt = github.Sign(github.GitHub(audience).With("repository_id", "42").With("ref", "refs/heads/feature"))
	return c
}
