//go:build unix

package guards_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

func TestTheOwnerDeclaresALostGuardDead(t *testing.T) {
	tell(t, 3, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		s.guard("shop/orders")
		doomed := s.guard("shop/orders")
		for _, i := range s.wantFleet("guard shop/orders connected", "guard shop/orders connected") {
			s.refuses("so it is not lost", "fleet", "forget", i.ID)
		}
		doomed.kill()
		time.Sleep(lostAfter)
		s.wantWarning("shop/orders")
		if lines := s.attention(); len(lines) != 1 {
			s.Errorf("one lost guard needs %q", lines)
		}

		s.restartOneByOne() // the host is replicated
		time.Sleep(lostAfter)
		forget := s.as("shop").remedy("revocations warn", strings.TrimPrefix(doomed.url, "http://127.0.0.1"), "last contact")
		s.as("billing").refuses("no instance that you manage", forget...)
		testkit.WantIn(s.T, s.as("shop").Printed(0, forget...), "the guarantee now rests on this statement")
		s.Must(forget...) // again, by somebody else

		s.wantNoWarning()
		s.wantQuiet()
		s.wantFleet("guard shop/orders connected", "guard shop/orders forgotten")
		testkit.WantIn(s.T, s.Status(), "note: for another 59m", "by shop")
		testkit.WantIn(s.T, s.as("shop").Printed(0, "fleet", "list"), "forgotten by shop")
		testkit.WantIn(s.T, s.Printed(0, "audit", "--action", "forget_instance", "-o", "json"), `"shop"`, forget[2])
	})
}

func TestAPartitionedGuardThatWasDeclaredDeadCountsAgainOnceItReturns(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		g := s.guard("shop/orders")
		for _, silence := range []time.Duration{6 * time.Second, absentAfter} { // its node still has the session, or has dropped it
			g.link.cut.Store(true)
			time.Sleep(silence)
			s.Must(s.remedy("revocations warn")...)
			g.link.cut.Store(false)
			time.Sleep(20 * time.Second)
			s.wantFleet("guard shop/orders connected")
		}
		g.link.cut.Store(true)
		time.Sleep(lostAfter)
		s.wantWarning("shop/orders")
	})
}

func TestAGuardThatIsKilledWhileItDrainsLeavesNoWarning(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		g := s.guard("shop/orders")
		req, _ := http.NewRequestWithContext(s.Context(), http.MethodGet, g.url+"/stream", nil) // the URL is valid
		req.Header.Set("Authorization", "Bearer "+strings.TrimSpace(s.Jeton("token", "create", "shop/web/stream").Stdout))
		stream, err := testkit.Client(s.T).Do(req)
		if err != nil || stream.StatusCode != http.StatusOK {
			s.Fatal(stream, err)
		}
		defer stream.Body.Close()
		go g.Stop()
		g.WaitLogged("stopping")
		g.link.cut.Store(true)
		time.Sleep(absentAfter)
		s.wantNoWarning()
		s.wantQuiet()
		s.wantFleet()
	})
}

func TestAnAdministratorDeclaresARemovedNodeDeadButNotItsGuards(t *testing.T) {
	tell(t, 3, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		g := s.guard("shop/orders")
		var crashed string
		for _, n := range s.cluster.Nodes {
			if strings.Contains(s.Printed(0, "service", "show", "shop/orders"), " "+n.Name+" ") {
				g.link.cut.Store(true)
				crashed = n.Name
				n.Drop()
				break
			}
		}
		time.Sleep(lostAfter)
		testkit.WantIn(s.T, s.finding("the guard of shop/orders"), "first start or remove "+crashed)
		s.refuses("may be in contact with a node that is unreachable", "fleet", "forget", s.fleet().Instances[0].ID)
		s.Must("node", "remove", crashed)
		forget := s.remedy("the removed node " + crashed)
		s.as("shop").refuses("no instance that you manage", forget...)
		s.Must("fleet", "forget", crashed)
		s.wantFleet("node forgotten", "guard shop/orders lost")
		s.wantWarning("shop/orders")
		s.wantMetric(`jeton_outage_remaining_seconds{at="lost_guard",service="shop/orders"}`, true)

		s.Must(s.remedy("the guard of shop/orders")...)
		s.wantNoWarning()
	})
}

func TestAnAdministratorEndsTheWarningsAfterARecovery(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		s.guard("shop/orders")
		n := s.cluster.Nodes[0]
		n.Drop()
		s.Must("node", "recover", "--confirm", "--config", filepath.Join(n.Dir, "config"), "-E", "path.data="+filepath.Join(n.Dir, "data"))
		n.RestartAtSameAddress()
		s.cluster.WaitReady()
		time.Sleep(absentAfter)
		s.wantWarning("a previous cluster")

		s.Must(s.remedy("the previous cluster")...)
		if s.finding("the removed node") != "" { // the survivor has a new id, and may not have recorded its stop
			s.Must(s.remedy("the removed node")...)
		}
		s.wantNoWarning()
		testkit.WantIn(s.T, s.Status(), "note: for another 23h59m", "the previous cluster by elastic")
	})
}

func TestEndingTheWarningsDoesNotHideAnAbsenceThatNobodyHasSeen(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		s.guard("shop/orders").kill()
		time.Sleep(lostAfter)
		s.Must(s.remedy("revocations warn")...)
		time.Sleep(absentAfter)
		testkit.WantIn(s.T, s.Status(), "as declared")
		testkit.WantIn(s.T, s.Printed(0, s.remedy("shop/orders has no guard")...), "no longer reported")
		s.wantOnlyUnasked()
	})
}
