package fsm

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestChangesLeadFromAnyVersionOfTheTrustsToAnyOther(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	versions := []TrustsVersion{{}}
	for range 3000 {
		trusts, trust := versions[len(versions)-1].trusts, &Trust{Account: "apps/ci", Name: fmt.Sprint(random.IntN(2000))}
		if random.IntN(4) == 0 {
			trusts = remove(trusts, trust.key())
		} else {
			trusts = put(trusts, trust)
		}
		versions = append(versions, TrustsVersion{trusts})
	}
	only := func(a, b TrustsVersion) []*Trust {
		return slices.DeleteFunc(all(a.trusts), func(trust *Trust) bool {
			other, _ := get(b.trusts, trust.key())
			return other == trust
		})
	}
	for i := range 100 {
		from, to := versions[i*i%len(versions)], versions[random.IntN(len(versions))]
		removed, added := to.ChangesSince(from)
		if !slices.Equal(removed, only(from, to)) || !slices.Equal(added, only(to, from)) {
			t.Fatalf("%d removed and %d added, want %d and %d", len(removed), len(added), len(only(from, to)), len(only(to, from)))
		}
	}
}
