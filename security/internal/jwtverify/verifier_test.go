package jwtverify

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"jeton/internal/testissuer"
	"jeton/security/workload"
)

func TestTheCacheHoldsTwoTokensOfTenThousandPodsAndStaysWithinItsLimit(t *testing.T) {
	p, now := testissuer.Offline("https://issuer.example", "ES256"), time.Now()
	signed, err := workload.Parse(p.Sign(p.Kubernetes("https://jeton.example", "shop", "web").At(now)))
	if err != nil {
		t.Fatal(err)
	}
	jwt, cache := newVerifiedJWT(signed, workload.Key{}), &jwtCache{limit: maxJWTCache}
	fill := func(from, to int) {
		for i := from; i < to; i++ {
			cache.put(sha256.Sum256(fmt.Append(nil, i)), jwt, now)
		}
	}
	if fill(0, 20_000); len(cache.jwts) != 20_000 {
		t.Errorf("%d tokens are cached", len(cache.jwts))
	}
	if fill(10_000, 60_000); cache.size > maxJWTCache || cache.size != len(cache.jwts)*jwt.size() {
		t.Errorf("%d bytes for %d tokens", cache.size, len(cache.jwts))
	}
	now = jwt.Expires
	if fill(0, 1); len(cache.jwts) != 1 {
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
