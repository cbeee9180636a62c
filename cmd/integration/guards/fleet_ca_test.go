//go:build unix

package guards_test

import (
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// distribute gives the administrator and some processes the cluster's certificates.
func (s *site) distribute(to ...*process) {
	certificates := s.Jeton("ca", "cert").Stdout
	s.replace(s.caFile, certificates)
	s.cluster.Trust([]byte(certificates))
	for _, p := range to {
		s.replace(p.caFile, certificates)
	}
	time.Sleep(5 * time.Second)
}

func TestARotationOfTheCAKnowsWhoIsReady(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.service("shop/orders")
		guard, proxy, replaced := s.guard("shop/orders"), s.proxy("shop/orders"), s.guard("shop/orders")
		replaced.kill()
		time.Sleep(time.Minute)
		s.refuses("run `jeton ca rotate --prepare`", "ca", "rotate")

		s.Must("ca", "rotate", "--prepare")
		s.distribute(guard)
		status := s.Printed(0, "ca", "status")
		testkit.WantIn(s.T, status, "lack the next CA", "shop/web", "are not visible")
		if strings.Contains(status, " guard ") {
			s.Errorf("a guard that is ready or gone is named:\n%s", status)
		}
		testkit.WantIn(s.T, s.finding("lack the next CA"), "the proxy of shop/web")
		s.refuses("shop/web", "ca", "rotate")
		testkit.WantIn(s.T, s.as("billing").Printed(0, "ca", "status"), "you may see only")

		s.distribute(proxy)
		s.wantQuiet()
		s.refuses("once the list is complete", "ca", "rotate")
		time.Sleep(warmUp)
		testkit.WantIn(s.T, s.Printed(0, "ca", "rotate"), "No guard or proxy lacks the next CA", "the cluster's CA is now")
		s.distribute(guard, proxy)
		s.wantQuiet()
	})
}

func TestAScriptConfirmsASwitchAndTheStatusNamesWhoWasLeftBehind(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.service("shop/orders")
		guard := s.guard("shop/orders")
		s.Must("ca", "rotate", "--prepare")
		s.distribute()
		s.refuses("--yes", "ca", "rotate")
		testkit.WantIn(s.T, s.Printed(0, "ca", "rotate", "--yes"), "shop/orders", "the cluster's CA is now")
		s.distribute()
		time.Sleep(warmUp) // its connection lasts, and it reports again
		testkit.WantIn(s.T, s.finding("lack the cluster's CA"), "the guard of shop/orders")
		s.distribute(guard)
		s.wantQuiet()
	})
}

// The fleet does not show the other clients, such as gateways.
func TestASwitchWithoutPreparationNeedsAConfirmationEvenWithoutGuards(t *testing.T) {
	tell(t, 1, func(s *site) {
		time.Sleep(warmUp)
		s.refuses("every CA file stops working", "ca", "rotate")
		testkit.WantIn(s.T, s.Printed(0, "ca", "status"), "stage: idle")
	})
}

func TestARotationWaitsForAPartitionedGuardButNotForAReplacedProxy(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		guard := s.guard("shop/orders")
		s.proxy("shop/orders").kill()
		s.Must("ca", "rotate", "--prepare")
		s.distribute()
		guard.link.cut.Store(true)
		time.Sleep(warmUp)
		s.refuses("shop/orders", "ca", "rotate")

		guard.link.cut.Store(false)
		s.distribute(guard)
		time.Sleep(lostAfter)
		s.Must("ca", "rotate")
		s.distribute()
	})
}
