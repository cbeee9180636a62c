package protect

import (
	"fmt"
	"testing"
	"time"

	"jeton/auth/audit"
	"jeton/protect/lending"
)

func TestACallerWithManyAddressesHidesNoOtherCaller(t *testing.T) {
	written := map[string]audit.GuardAddresses{}
	l := newUseLog(func(e audit.Event) { written[e.User.Name] = e.GuardAddresses }, func() {})
	call := func(account, budget string, addresses int) {
		for i := range addresses {
			l.Add(useKey{Account: account}, budget, 1, lending.Addresses{From: []string{fmt.Sprintf("2001:db8::%x", i)}}, time.Now())
		}
	}
	want := func(account string, addresses int, overflow bool) {
		t.Helper()
		if a := written[account]; len(a.Claimed) != addresses || a.Overflow != overflow || a.Unknown {
			t.Errorf("%s has %d addresses, overflow %t, unknown %t", account, len(a.Claimed), a.Overflow, a.Unknown)
		}
	}
	for i := range 40 {
		call(fmt.Sprint("noisy/", i), "shop", maxOfSum+1)
	}
	call("shop/web", "shop", 4)
	call("shop/web", "shop", 4)
	call("billing/web", "billing", 200)
	l.Flush()
	want("noisy/0", maxOfSum, true)
	want("noisy/39", 4, true)
	want("shop/web", 4, false)
	want("billing/web", 200, false)

	call("noisy/39", "shop", 200)
	l.Flush()
	want("noisy/39", 200, false)
}
