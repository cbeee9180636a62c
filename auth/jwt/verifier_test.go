package jwt

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"jeton/internal/testing/testissuer"
	"jeton/model/workload"
)

func TestTheCacheHoldsTwoTokensOfTenThousandPodsAndStaysWithinItsLimit(t *testing.T) {
	p, now := testissuer.Offline("https://issuer.example", "ES256"), time.Now()
	signed, err := workload.Parse(p.Sign(p.Kubernetes("https://jeton.example", "shop", "web").At(now)))
	if err != nil {
		t.Fatal(err)
	}
	jwt, cache := newVerifiedJWT(signed, workload.Key{}), new(jwtCache)
	fill := func(budget string, from, to int) {
		for i := from; i < to; i++ {
			cache.put(sha256.Sum256(fmt.Append(nil, budget, i)), jwt, budget, now)
		}
	}
	if fill("ads", 0, 20_000); len(cache.jwts) != 20_000 {
		t.Errorf("%d tokens are cached", len(cache.jwts))
	}
	for budget, limit := range map[string]int{"shop": maxCachedForBudget, "": maxCachedUnassigned} {
		fill(budget, 0, 30_000)
		if own := cache.shares[budget]; own.size > limit || own.size != len(own.keys)*jwt.size() {
			t.Errorf("%d bytes for %d tokens of [%s]", own.size, len(own.keys), budget)
		}
	}
	if left := len(cache.shares["ads"].keys); left != 20_000 {
		t.Errorf("others have evicted all but %d tokens", left)
	}
	now = jwt.Expires
	if fill("ads", 0, 200); len(cache.jwts) != 1 {
		t.Errorf("%d expired tokens are left", len(cache.jwts)-1)
	}
}

func TestRefusalsArePacedByTheirWorkUpToALimit(t *testing.T) {
	var p penalty
	now, work := time.Now(), 100*time.Microsecond
	for i := range time.Duration(1000) {
		if got, want := p.add(now, work), min((i+1)*penaltyFactor*work, maxPenalty); got != want {
			t.Fatalf("refusal %d waits %v, want %v", i, got, want)
		}
	}
	if got := p.add(now.Add(maxPenalty), work); got != penaltyFactor*work {
		t.Errorf("after the flood, a refusal waits %v", got)
	}
}
