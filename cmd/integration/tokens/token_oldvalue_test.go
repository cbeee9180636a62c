package tokens_test

import (
	"fmt"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const maxOldValues = 10

// withOldValuesInUse rotates the tokens t0, t1 and so on of shop/api, and uses their old values.
func withOldValuesInUse(t *testing.T, tokens int) (commandtest.Operator, *nodetest.Node) {
	t.Helper()
	n := nodetest.Start(t, 1).Nodes[0]
	o := commandtest.OperatorAt(t, n)
	o.Must("account", "create", "shop/api")
	for i := range tokens {
		name := fmt.Sprint("t", i)
		old := o.Value("token", "create", "shop/api/"+name)
		o.Must("token", "rotate", "shop/api/"+name)
		n.Do("GET", "/_jeton/auth?account=shop/*", "", nodetest.Bearer(old))
	}
	testkit.Eventually(t, "the uses of the old values", func() bool {
		return strings.Count(o.Must("token", "list"), "(in use)") == tokens
	})
	return o, n
}

func TestAnOldValueInUseIsWarnedAbout(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o, _ := withOldValuesInUse(t, 1)
		const warning = "the previous secret of shop/api/t0 is still in use"
		if status := o.Must("status"); !strings.Contains(status, warning) {
			t.Errorf("status:\n%s", status)
		}
		for _, args := range [][]string{{"token", "list"}, {"token", "list", "--expiring", "2d"}, {"token", "list", "shop/api", "-o", "json"}} {
			if got := o.Jeton(args...); !strings.Contains(got.Stderr, warning) {
				t.Errorf("%v: %+v", args, got)
			}
		}

		got := o.Jeton("token", "rotate", "shop/api/t0", "--yes")
		if got.Code != exit.OK || strings.Contains(got.Stderr, "the previous secret works") || !strings.Contains(got.Stderr, "warning: the secret that is now revoked was last used") {
			t.Errorf("a confirmed second rotation: %+v", got)
		}
		if got = o.Jeton("token", "rotate", "shop/api/t0"); strings.Contains(got.Stderr, "warning") || !strings.Contains(got.Stderr, "is now revoked") {
			t.Errorf("a rotation that revokes an unused value: %+v", got)
		}
		if got = o.Jeton("token", "rotate", "shop/api/t0", "--grace", "0"); !strings.Contains(got.Stderr, "and so is the secret from the last rotation") {
			t.Errorf("a rotation that revokes both values: %+v", got)
		}
		if status := o.Must("status"); strings.Contains(status, "in use") {
			t.Errorf("status:\n%s", status)
		}
	})
}

func TestStatusCountsTheOldValuesThatItDoesNotName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o, _ := withOldValuesInUse(t, maxOldValues+2)
		if status := o.Must("status"); !strings.Contains(status, "more previous secrets that are still in use: 2") {
			t.Errorf("status:\n%s", status)
		}
	})
}
