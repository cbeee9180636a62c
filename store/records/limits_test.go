package records_test

import (
	"errors"
	"fmt"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testissuer"
	"jeton/model/resource"
	"jeton/model/trust"
	"jeton/store/records"
)

// racing calls do, and calls it once more between its checks and its commit.
func racing(n *storetest.Node, do func() error) (first, second error) {
	n.World.BeforeCommit = func([]byte) {
		n.World.BeforeCommit = nil
		first = do()
	}
	second = do()
	return first, second
}

func TestConcurrentRequestsCannotExceedTheLimitOfIssuers(t *testing.T) {
	n := storetest.OneNode(t)
	for i := range trust.MaxIssuers - 1 {
		n.Propose(&fsm.PutIssuer{Issuer: fsm.Issuer{Name: fmt.Sprint("old", i), Pasted: true}})
	}
	settings := trust.Issuer{Preset: trust.GitHub, JWKS: testissuer.Offline("", "ES256").JWKS()}
	rehearsal := n.DryRun(storetest.Elastic)
	for i, name := range []string{"a", "a", "b"} {
		if v := rehearsal.Put(t.Context(), resource.Issuers, resource.Name{name}, &settings); (v.Err == nil) != (name == "a") {
			t.Errorf("rehearsed change %d: %v", i, v.Err)
		}
	}
	name := "new"
	first, second := racing(n, func() error {
		name += "er"
		_, _, err := n.PutIssuer(t.Context(), storetest.Elastic, name, settings)
		return err
	})
	if first != nil || !errors.Is(second, records.ErrTooManyIssuers) {
		t.Errorf("%v, then %v", first, second)
	}
}
