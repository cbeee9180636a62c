package fsm

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestAListHasTheRecordsThatAWalkYields(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var roles *tree[*Role]
	for step := range 6000 {
		if step%500 == 0 {
			for _, prefix := range []string{"", "0", "1", "25", "2999", "9", "x"} {
				list := listOf(roles, prefix)
				var got []*Role
				for i := range list.Len() {
					got = append(got, list.At(i))
				}
				if want := slices.Collect(walk(roles, prefix)); !slices.Equal(got, want) {
					t.Fatalf("step %d, prefix %q: the list has %d records and the walk %d, or they differ", step, prefix, len(got), len(want))
				}
			}
		}
		if name := fmt.Sprint(random.IntN(3000)); step%4 == 3 {
			roles = remove(roles, name)
		} else {
			roles = put(roles, &Role{Name: name})
		}
	}
}
