package damage_test

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestANodeThatHasResumedIsNoLongerReportedAsDamaged(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const report = "its log may come back"
		s := newSite(t, 3, withoutSnapshots)
		leader, n := s.Leader(), s.Follower()
		verify := func() string { return leader.Do(http.MethodPost, "/_jeton/nodes/_verify", "").Body }
		s.must(os.Rename(story.LogFile(n), story.LogFile(n)+".away"))
		testkit.Eventually(t, "the leader to report the fault", func() bool { return strings.Contains(verify(), report) })

		s.must(os.Rename(story.LogFile(n)+".away", story.LogFile(n)))
		s.awaitLog("resumes under its id")
		story.Healthy(t, s.Cluster, "green", 1)
		if got := verify(); !strings.Contains(got, `"verified":true`) {
			t.Errorf("the verification fails after the fault has passed: %s", got)
		}
		n.Stop()
		if got := verify(); strings.Contains(got, report) {
			t.Errorf("a stopped node is reported with a fault that has passed: %s", got)
		}
	})
}
