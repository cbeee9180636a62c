package cluster_test

import (
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// largestAccepted puts the largest record that the node accepts, to within 16 characters. The
// body has PAD where the record is padded, and the log entry has cost bytes for each character.
func largestAccepted(t *testing.T, n *nodetest.Node, path, body, character string, cost int) {
	t.Helper()
	for count := (1<<20 - 100) / cost; count > (1<<20-2000)/cost; count -= 16 {
		a := n.Do(http.MethodPut, path, strings.Replace(body, "PAD", strings.Repeat(character, count), 1))
		if a.Status == http.StatusOK {
			return
		}
		if a.Status != http.StatusRequestEntityTooLarge && !strings.Contains(a.Body, "more than [1048576] bytes") {
			t.Fatalf("%s: %d %.300s", path, a.Status, a.Body)
		}
	}
	t.Fatalf("%s accepts no large record", path)
}

func TestTheLargestRecordsSurviveABackupARestoreAndARestart(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 2, nodetest.Options{Tune: func(_ string, o *node.Options) { o.Settings.HTTPMaxContentLength = 8 << 20 }})
		n := c.Follower()
		const user, role, privilege = "/_security/user/kim", "/_security/role/large", "/_security/privilege"
		story.Must(t, n, http.MethodPut, user, `{"password":"a-long-password","roles":[]}`)
		largestAccepted(t, n, user, `{"roles":[],"metadata":{"m":"PAD"}}`, "x", 1)
		largestAccepted(t, n, role, `{"metadata":{"m":"PAD"}}`, "<", 6)
		largestAccepted(t, n, privilege, `{"app":{"read":{"actions":["a:b"],"metadata":{"m":"PAD"}}}}`, "\u2028", 6)
		listed := func() (all string) {
			for _, path := range []string{user, role, privilege} {
				all += story.Must(t, n, http.MethodGet, path, "").Body
			}
			return all
		}
		before, saved := listed(), story.SavedBackup(t, n)
		for _, path := range []string{user, role, privilege + "/app/read"} {
			story.Must(t, n, http.MethodDelete, path, "")
		}
		story.Must(t, n, http.MethodPost, story.RestorePath+"?bring_back", saved, story.Confirmed)
		n.Stop()
		n.Restart()
		c.WaitReady()
		if after := listed(); after != before {
			t.Errorf("%d bytes are listed, and %d were before", len(after), len(before))
		}
	})
}
