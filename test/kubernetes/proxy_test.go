package kubernetes

import (
	"strings"
	"testing"
)

// The Job calls once and never retries, so it also shows that the sidecar is ready before it starts.
func TestAJobCallsAServiceThroughItsProxy(t *testing.T) {
	r, shop := newRelease(t), newNamespace(t, "shop")
	r.install("--set", "trustServiceAccounts.enabled=true")
	orders := r.followGuardManual(shop)
	eventually(t, "the guard demands a token", prints("401", "curl", "--silent", "--max-time", "5", "--write-out", "%{http_code}", "--cacert", orders.rootFile, orders.url))

	r.followManual(shop, "docs/call/callers.md", "\n## In Kubernetes\n", "checkout.yaml")
	if answer := shop.kubectl("logs", "job/checkout", "--container", "checkout"); strings.TrimSpace(answer) != "shop/checkout" {
		t.Errorf("the Job got %q", answer)
	}
}
