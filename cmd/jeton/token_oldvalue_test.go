package main

import (
	"fmt"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// withOldValuesInUse rotates the tokens t0, t1 and so on of shop/api, and uses their old values.
func withOldValuesInUse(t *testing.T, tokens int) (operator, *nodetest.Node) {
	t.Helper()
	n := nodetest.Start(t, 1).Nodes[0]
	o := operator{t: t}.at(n)
	o.must("account", "create", "shop/api")
	for i := range tokens {
		name := fmt.Sprint("t", i)
		old := strings.TrimSpace(o.must("token", "create", "shop/api", name))
		o.must("token", "rotate", "shop/api", name)
		n.Do("GET", "/_jeton/auth?account=shop/*", "", nodetest.Bearer(old))
	}
	testkit.Eventually(t, "the uses of the old values", func() bool {
		return strings.Count(o.must("token", "list"), "(in use)") == tokens
	})
	return o, n
}

func TestAnOldValueInUseIsWarnedAbout(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o, _ := withOldValuesInUse(t, 1)
		const warning = "the previous secret of shop/api/t0 is still in use"
		if status := o.must("status"); !strings.Contains(status, warning) {
			t.Errorf("status:\n%s", status)
		}
		for _, args := range [][]string{{"token", "list"}, {"token", "list", "--expiring", "2d"}, {"token", "list", "shop/api", "-o", "json"}} {
			if got := o.run(args...); !strings.Contains(got.stderr, warning) {
				t.Errorf("%v: %+v", args, got)
			}
		}

		got := o.run("token", "rotate", "shop/api", "t0")
		if got.code != exitOK || strings.Contains(got.stderr, "the previous secret works") || !strings.Contains(got.stderr, "warning: the secret that is now revoked was last used") {
			t.Errorf("a second rotation in a script: %+v", got)
		}
		if got = o.run("token", "rotate", "shop/api", "t0"); strings.Contains(got.stderr, "warning") || !strings.Contains(got.stderr, "is now revoked") {
			t.Errorf("a rotation that revokes an unused value: %+v", got)
		}
		if got = o.run("token", "rotate", "shop/api", "t0", "--grace", "0"); !strings.Contains(got.stderr, "and so is the secret from the last rotation") {
			t.Errorf("a rotation that revokes both values: %+v", got)
		}
		if status := o.must("status"); strings.Contains(status, "in use") {
			t.Errorf("status:\n%s", status)
		}
	})
}

func TestStatusCountsTheOldValuesThatItDoesNotName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o, _ := withOldValuesInUse(t, maxOldValues+2)
		if status := o.must("status"); !strings.Contains(status, "more previous secrets that are still in use: 2") {
			t.Errorf("status:\n%s", status)
		}
	})
}
