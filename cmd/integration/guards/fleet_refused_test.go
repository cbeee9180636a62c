//go:build unix

package guards_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/node/nodetest"
)

func TestAGuardThatReturnsAndIsRefusedLeavesNoWarning(t *testing.T) {
	partitions := map[string]time.Duration{"its node has the session": 2 * time.Second, "its node has dropped the session": absentAfter}
	refusals := map[string]func(*site, *process){
		"its token is revoked": func(s *site, g *process) {
			s.Must("token", "revoke", "--value-file", g.tokenFile)
		},
		"its service is deleted": func(s *site, _ *process) { s.Must("service", "delete", "shop/orders") },
		"its account is deleted": func(s *site, _ *process) {
			s.Must("service", "delete", "shop/orders")
			s.Must("account", "delete", "shop/orders", "--force")
		},
	}
	for session, partition := range partitions {
		for refusal, refuse := range refusals {
			t.Run(session+" and "+refusal, func(t *testing.T) {
				tell(t, 1, func(s *site) {
					s.service("shop/orders", "--outage", "1h")
					g := s.guard("shop/orders")
					g.link.cut.Store(true)
					time.Sleep(partition)
					refuse(s, g)
					g.link.cut.Store(false)
					time.Sleep(lostAfter)
					s.wantNoWarning()
					g.Stop()
					s.wantNoWarning()
				})
			})
		}
	}
}

func TestAGuardThatIsStoppedBeforeItLearnsOfItsRevocationLeavesNoWarning(t *testing.T) {
	tell(t, 3, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		g := s.guard("shop/orders")
		g.link.cut.Store(true)
		time.Sleep(absentAfter)
		s.Must("token", "revoke", "--value-file", g.tokenFile)
		s.wantWarning("shop/orders")
		g.link.cut.Store(false)
		g.Stop()
		time.Sleep(time.Second)
		s.wantNoWarning()
	})
}

func TestOnlyTheSecretOfASessionReleasesItWithoutACredential(t *testing.T) {
	tell(t, 1, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		s.service("shop/catalog", "--outage", "1h")
		n, token := s.cluster.Nodes[0], nodetest.Bearer(strings.TrimSpace(s.Jeton("token", "create", "shop/orders/guard").Stdout))
		const lease = "/_jeton/service/shop/orders/_lease"
		session, _ := n.Do(http.MethodPost, lease, `{"level":5,"floor":0}`, token).JSON(s.T)["session"].(string)
		n.Do(http.MethodPost, lease, fmt.Sprintf(`{"session":%q,"floor":0}`, session), token)
		time.Sleep(absentAfter)

		send := func(path, body string) nodetest.Answer {
			return n.Do(http.MethodPost, path, body, nodetest.Bearer("revoked"))
		}
		release := fmt.Sprintf(`{"end":true,"forget":[%q]}`, session)
		for name, response := range map[string]nodetest.Answer{
			"a wrong secret":      send(lease, `{"end":true,"forget":["guessed"]}`),
			"no secret":           send(lease, `{"end":true}`),
			"a new session":       send(lease, fmt.Sprintf(`{"forget":[%q]}`, session)),
			"a malformed body":    send(lease, release[1:]),
			"a large body":        send(lease, release+strings.Repeat(" ", 20_000)),
			"a different service": send("/_jeton/service/shop/catalog/_lease", release),
			"a different route":   send("/_jeton/service/shop/orders/_recheck", release),
		} {
			story.WantStatus(s.T, http.StatusUnauthorized, response, name)
		}
		time.Sleep(time.Second)
		s.wantWarning("shop/orders")

		story.WantStatus(s.T, http.StatusOK, send(lease, release), "the secret")
		time.Sleep(time.Second)
		s.wantNoWarning()
		story.WantStatus(s.T, http.StatusUnauthorized, send(lease, release), "the secret of a released session")
	})
}

func TestANodeThatIsShuttingDownRecordsTheReleaseOfASession(t *testing.T) {
	tell(t, 3, func(s *site) {
		s.service("shop/orders", "--outage", "1h")
		n, token := s.cluster.Follower(), nodetest.Bearer(strings.TrimSpace(s.Jeton("token", "create", "shop/orders/guard").Stdout))
		const lease = "/_jeton/service/shop/orders/_lease"
		session, _ := n.Do(http.MethodPost, lease, `{"level":5,"floor":0}`, token).JSON(s.T)["session"].(string)
		n.Do(http.MethodPost, lease, fmt.Sprintf(`{"session":%q,"floor":0}`, session), token)
		n.Do(http.MethodPost, lease, fmt.Sprintf(`{"session":%q,"end":true}`, session), token)
		s.wantWarning("shop/orders")

		var stopping sync.WaitGroup
		stopping.Go(func() { _ = n.Node.Stop(s.Context()) }) // n.Stop would forget the address
		time.Sleep(300 * time.Millisecond)                   // the node now only waits for its idle connections
		response, err := n.Try(http.MethodPost, lease, fmt.Sprintf(`{"end":true,"forget":[%q]}`, session), token)
		if stopping.Wait(); err != nil {
			s.Fatal(err)
		}
		n.Stop()
		story.WantStatus(s.T, http.StatusOK, response, "the release")
		s.wantNoWarning()
	})
}
