package client

import (
	"strings"
	"testing"
)

func TestCallersWithManyRolesCannotFillTheMemoryOfAGuard(t *testing.T) {
	s, loan := newSession("id", nil, &terms{}), uint64(0)
	borrow := func(count int, roles string) {
		for range count {
			loan++
			s.keep(&cachedDecision{allowMessage: allowMessage{Loan: loan}, identity: identityValues{"shop/web", roles}}, 0)
		}
	}
	roles := strings.Repeat("r", 16<<10)
	borrow(10_000, roles)
	if mib := len(s.byLoan) * len(roles) >> 20; mib < 31 || mib > 32 || len(s.byLoan)+len(s.released) != 10_000 {
		t.Errorf("%d loans take %d MiB, and %d were released", len(s.byLoan), mib, len(s.released))
	}
	for _, d := range s.byLoan {
		s.drop(d)
	}
	if borrow(maxLoans, "reader"); len(s.byLoan) != maxLoans {
		t.Errorf("only %d small loans fit", len(s.byLoan))
	}
}
