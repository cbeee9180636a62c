package lending

import (
	"testing"
	"time"
)

func TestRenewalsAreRareAndStillArriveWellBeforeTheLeaseEnds(t *testing.T) {
	for _, roundTrip := range []time.Duration{0, 50 * time.Millisecond, 150 * time.Millisecond} {
		tell(t, func(s *story) {
			g := s.guard("shop/orders")
			renew := func() (ends time.Time) {
				asked := time.Now()
				time.Sleep(roundTrip / 2)
				lease := time.Duration(g.renew().Lease) * time.Millisecond
				time.Sleep(roundTrip / 2)
				return asked.Add(lease)
			}
			ends, began := renew(), time.Now()
			for range 10 {
				next := renew()
				if left := time.Until(ends); left < 450*time.Millisecond {
					t.Errorf("%v away, a response arrives %v before the lease ends", roundTrip, left)
				}
				if left := time.Until(next); left > length {
					t.Errorf("%v away, a lease lasts for another %v", roundTrip, left)
				}
				ends = next
			}
			if each := time.Since(began) / 10; each < 1150*time.Millisecond {
				t.Errorf("%v away, a guard renews every %v", roundTrip, each)
			}
			g.mustBorrow("alice")
			if waited := <-s.revoke("alice"); waited.Truncate(10*time.Millisecond) > length || time.Now().Before(ends) {
				t.Errorf("%v away, a revocation waits %v for a guard whose lease ends in %v", roundTrip, waited, time.Until(ends))
			}
		})
	}
}
