//go:build unix

package guards_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/ops/finding"
)

// useTokenNearItsEnd uses a new token five minutes before it expires. Uses are recorded by the hour, so it waits for one to begin.
func (e *estate) useTokenNearItsEnd() {
	wait := time.Until(time.Now().Add(72*time.Minute).Truncate(time.Hour)).Truncate(time.Minute) + time.Minute
	e.enter(fmt.Sprintf("token create shop/web/short --expires %.0fm", wait.Minutes()+5))
	time.Sleep(wait)
	e.call("/", 200)
	time.Sleep(time.Minute) // the upkeep records the use
}

func TestAShortLivedTokenExpiresSoonOnlyIfItIsUsedNearItsEnd(t *testing.T) {
	testkit.OnlyIn(t, testkit.Slow)
	tell(t, 1, func(s *site) {
		e, n := newEstate(s), s.cluster.Nodes[0]
		wantDue := func(want int) {
			e.Helper()
			time.Sleep(2 * time.Minute) // one upkeep records the use, and the next counts the token
			if found := e.compareViews().Findings.Urgent(); len(found) != want || want > 0 && found[0].Code != "tokens_expiring" {
				e.Errorf("want %d findings about expiring tokens: %+v", want, found)
			}
			if _, page := e.read(e.browser.Get(n.URL() + "/_console/tokens")); strings.Count(page, `"state warn"`) != want {
				e.Errorf("the console does not mark %d tokens", want)
			}
			if got, exists := story.Numbers(e.T, n)["jeton_service_tokens_rotation_due"]; !exists || got != float64(want) {
				e.Errorf("the gauge is %v (exists: %v), want %d", got, exists, want)
			}
		}
		e.enter("token create shop/web/job --expires 4h")
		e.call("/", 200)
		wantDue(0)
		testkit.WantIn(e.T, e.Printed(0, "token", "list", "--expiring", "7d"), "shop/web/job")

		e.useTokenNearItsEnd()
		wantDue(1)
	})
}

func TestDowntimeIsOneNoticeThatItsCommandEnds(t *testing.T) {
	tell(t, 3, func(s *site) {
		e, today := newEstate(s), func() string { return time.Now().Format(time.DateOnly) }
		restartAfter := func(downtime time.Duration) {
			for _, n := range e.cluster.Nodes {
				n.Stop()
			}
			time.Sleep(downtime)
			for _, n := range e.cluster.Nodes {
				n.RestartAtSameAddress()
			}
			e.cluster.WaitReady()
			time.Sleep(absentAfter) // the guards reconnect
		}
		holds := func() finding.List {
			return slices.DeleteFunc(e.compareViews().Findings, func(f finding.Finding) bool { return f.Code != "clock_leap" })
		}
		for range 2 {
			restartAfter(11 * time.Minute)
			found := holds()
			if len(found) != 1 || found[0].Severity != finding.Notice || found[0].Node != "" {
				e.Fatalf("want one notice for the cluster: %+v", found)
			}
			e.wantWell()
			testkit.WantIn(e.T, e.as("watcher").Printed(1, "node", "confirm-time", today()), "manage")
			testkit.WantIn(e.T, e.Printed(1, "node", "confirm-time", "1999-01-01"), "nothing was confirmed")
			e.enter("node confirm-time " + today())
			restartAfter(0)
			if found := holds(); len(found) > 0 {
				e.Fatalf("the hold is back after a restart: %+v", found)
			}
		}

		e.cluster.Nodes[2].Stop()
		e.cluster.WaitReady()
		testkit.WantIn(e.T, e.Printed(1, "node", "confirm-time", today()), "node0 has accepted", "node2 has not accepted", "did not respond")
	})
}
