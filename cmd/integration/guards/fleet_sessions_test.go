//go:build unix

package guards_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestASessionThatAGuardCannotReleaseCanBeForgottenAfterARestart(t *testing.T) {
	tell(t, 3, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		g := s.guard("shop/orders")
		survivor := s.cluster.Follower()
		// The partition comes first. Otherwise a guard at the survivor would move while that node shuts down, and the
		// survivor might keep the row of the guard's second session too.
		g.link.cut.Store(true)
		survivor.Stop()
		// The guard replaces its session and releases the first row, which only the survivor keeps.
		time.Sleep(lostAfter)
		g.link.cut.Store(false)
		time.Sleep(lostAfter)
		s.wantFleet("guard shop/orders connected")

		for _, n := range s.cluster.Running() {
			n.Drop()
		}
		s.Must("node", "recover", "--confirm", "--config", filepath.Join(survivor.Dir, "config"), "-E", "path.data="+filepath.Join(survivor.Dir, "data"))
		survivor.RestartAtSameAddress()
		s.cluster.WaitReady()
		time.Sleep(absentAfter)
		s.Must(s.remedy("the previous cluster")...)
		for s.finding("the removed node") != "" {
			s.Must(s.remedy("the removed node")...)
		}
		s.wantWarning("shop/orders")
		s.wantFleet("cluster forgotten", "node forgotten", "node forgotten", "guard shop/orders connected", "guard shop/orders lost")

		forget := s.as("shop").remedy("an earlier session of the guard of shop/orders", "restart")
		testkit.WantIn(s.T, s.Printed(0, "fleet", "list"), "earlier session, lost, causes warnings")
		s.as("billing").refuses("no instance that you manage", forget...)
		s.as("shop").refuses("restart that guard first", forget...)
		g.Stop()
		g = s.guard("shop/orders")
		testkit.WantIn(s.T, s.as("shop").Printed(0, forget...), "the guarantee now rests on this statement")
		s.wantNoWarning()
		s.wantQuiet()

		// The declaration does not cover the guard's present session.
		g.link.cut.Store(true)
		time.Sleep(lostAfter)
		s.wantWarning("shop/orders")
	})
}

func TestASessionWhoseNodeCrashedBeforeItRespondedCanBeForgotten(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		n, token := s.cluster.Nodes[0], nodetest.Bearer(strings.TrimSpace(s.Jeton("token", "create", "shop/orders/guard").Stdout))
		send := func(fields string) nodetest.Answer {
			return n.Do(http.MethodPost, "/_jeton/service/shop/orders/_lease", `{"instance":"secret","level":5,"floor":0`+fields+`}`, token)
		}
		send("") // the guard never gets this response
		n.Drop()
		n.RestartAtSameAddress()
		s.cluster.WaitReady()
		session, _ := send("").JSON(s.T)["session"].(string)
		for end := time.Now().Add(absentAfter); time.Now().Before(end); time.Sleep(time.Second) {
			send(fmt.Sprintf(`,"session":%q`, session))
		}
		s.wantWarning("shop/orders")

		// To a node, this guard looks like a guard that still uses the first session as its fallback.
		forget := s.remedy("an earlier session")
		s.refuses("restart that guard first", forget...)
		s.wantWarning("shop/orders")

		send(fmt.Sprintf(`,"session":%q,"end":true,"leaving":true,"forget":[%[1]q]`, session))
		s.Must(forget...)
		s.wantNoWarning()
	})
}
