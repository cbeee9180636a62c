package operations_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

func TestOnlyAConfirmationOfTheClustersTimeEndsItsHold(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := start(t, 3, func(_ string, o *node.Options) { o.Settings.AuditEnabled = new(true) })
		leader, absent := w.Leader(), w.Follower()
		operator := commandtest.OperatorAt(t, leader)
		const confirm = "/_jeton/time/_confirm?now="
		w.issue(leader, "old")
		w.leap(40 * 24 * time.Hour)

		story.WantStatus(t, http.StatusBadRequest, leader.Do(http.MethodPost, confirm+"today", ""), "a malformed time")
		testkit.WantIn(t, operator.Jeton("node", "confirm-time", time.Now().Format(time.DateOnly)).Stdout, "node0 has not accepted", "40 days ahead")
		testkit.WantIn(t, operator.Jeton("status").Stdout, "warning: the nodes doubt the date", "node0, node1, node2")
		w.upkeepRuns(leader)
		testkit.WantIn(t, story.Must(t, leader, http.MethodGet, story.Credentials, "").Body, `"old"`)

		absent.Stop()
		now := w.machine(leader.Name).now().UTC().Format(time.RFC3339)
		testkit.WantIn(t, story.Must(t, leader, http.MethodPost, confirm+now, "").Body, `"failed":{"`+absent.Name+`":"it did not respond`)
		w.logs(leader, "service_tokens=1")
		w.says("the audit log", func() string { return operator.Jeton("audit", "--action", "confirm_time").Stdout }, "elastic", "confirmed that the time is "+now)

		absent.Restart()
		w.WaitReady()
		w.upkeepRuns(absent)
		testkit.Eventually(t, "the last hold to end", func() bool {
			return !strings.Contains(story.Must(t, absent, http.MethodGet, story.Members, "").Body, "leaped")
		})
		w.setAllClocks(43 * 24 * time.Hour)
		w.reports(leader, "down for 3 days")
	})
}
