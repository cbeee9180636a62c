package guards_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"jeton/auth/audit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAfterARestoreIntoANewClusterARevocationWarnsAboutTheGuardsOfTheLostOne(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		lost, _ := withService(t, 1, outlastsAnHour)
		n := nodetest.Start(t, 1).Nodes[0]
		story.Must(t, n, http.MethodPost, story.RestorePath, story.SavedBackup(t, lost.Nodes[0]))

		until := wantPending(t, n, http.MethodDelete, tokenPathOf("shop/web", "t"), "", guardedName, "*")
		if left := time.Until(until); left < 23*time.Hour || left > 25*time.Hour { // a later change may have raised a time
			t.Errorf("the warning lasts for %s", left)
		}
	})
}

func TestAnAuditSearchSaysThatItLacksWhatAGuardAdmittedInAnOutage(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.AuditOn}})
		n := c.Nodes[0]
		story.Must(t, n, http.MethodPut, guardedPath, outlastsAnHour)
		web := nodetest.Bearer(accountToken(t, c, "shop/web", "t"))
		g := startGuard(t, c, guardedName, n)
		g.learn(http.MethodGet, "/", web)
		search := "/_jeton/audit?account=shop/web&since=" + url.QueryEscape(time.Now().Format(time.RFC3339))
		lacks := func(what string) bool {
			a := story.Must(t, n, http.MethodGet, search, "")
			return a.JSON(t)["complete"] == false && strings.Contains(a.Body, what)
		}

		g.cut.Store(allNodes)
		g.awaitOutage()
		g.wantStatus(http.StatusOK, "/", web)
		if !lacks("guards of " + guardedName) {
			t.Error("a search does not mention the guard that is cut off")
		}

		// Once it is back, the guard says how many calls it has admitted, but not whose.
		g.cut.Store(0)
		g.awaitLease()
		testkit.Eventually(t, "a search says that reports are missing", func() bool { return lacks(string(audit.NotReported)) })
	})
}
