package goclient

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"jeton/client"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// BenchmarkGuard measures a request that a guard admits from its cache. The allocations include those of the
// idle node in the same process.
func BenchmarkGuard(b *testing.B) {
	cluster := nodetest.Start(b, 1)
	jeton := must(client.New(config(cluster)))
	tokenOf := func(account string) client.Secret {
		must(jeton.PutAccount(b.Context(), client.Account{Name: account}))
		return must(jeton.CreateToken(b.Context(), account, "", client.TokenOptions{})).Value
	}
	own, caller := tokenOf("shop/orders"), tokenOf("shop/web")
	cluster.Nodes[0].Do("PUT", "/_jeton/service/shop/orders", `{"allow":{"web":{"accounts":["shop/web"]}}}`)
	b.Setenv("JETON_URL", cluster.Nodes[0].URL())
	b.Setenv("JETON_TOKEN", own.Reveal())
	guard := must(must(client.New(client.FromEnv())).Guard("shop/orders", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), client.GuardOptions{}))
	defer guard.Close()

	w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/orders", nil)
	r.Header.Set("Authorization", "Bearer "+caller.Reveal())
	testkit.Eventually(b, "a cached caller", func() bool {
		guard.ServeHTTP(w, r)
		return guard.Status().Cached == 1
	})
	b.ReportAllocs()
	for b.Loop() {
		guard.ServeHTTP(w, r)
	}
}
