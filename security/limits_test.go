package security

import (
	"errors"
	"fmt"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/testissuer"
	"jeton/model/resource"
	"jeton/model/trust"
)

// racing calls do, and calls it once more between its checks and its commit.
func (n *node) racing(do func() error) (first, second error) {
	n.world.BeforeCommit = func([]byte) {
		n.world.BeforeCommit = nil
		first = do()
	}
	second = do()
	return first, second
}

func TestConcurrentRequestsCannotExceedTheLimitOfIssuers(t *testing.T) {
	n := oneNode(t)
	for i := range trust.MaxIssuers - 1 {
		n.propose(&fsm.PutIssuer{Issuer: fsm.Issuer{Name: fmt.Sprint("old", i), Pasted: true}})
	}
	settings := trust.Issuer{Preset: trust.GitHub, JWKS: testissuer.Offline("", "ES256").JWKS()}
	rehearsal := n.rehearse(elastic)
	for i, name := range []string{"a", "a", "b"} {
		if v := rehearsal.Put(t.Context(), resource.Issuers, resource.Name{name}, &settings); (v.Err == nil) != (name == "a") {
			t.Errorf("rehearsed change %d: %v", i, v.Err)
		}
	}
	name := "new"
	first, second := n.racing(func() error {
		name += "er"
		_, _, err := n.PutIssuer(t.Context(), elastic, name, settings)
		return err
	})
	if first != nil || !errors.Is(second, errTooManyIssuers) {
		t.Errorf("%v, then %v", first, second)
	}
}
