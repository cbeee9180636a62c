package operations_test

import (
	"regexp"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

func TestReportsCallADeadNodeOnlyUnreachable(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := start(t, 3, nil)
		leader, dead := w.Leader(), w.Follower()
		dead.Stop()
		w.diagnoses(leader, dead.Name+" is unreachable: nothing listens")

		admin := commandtest.Admin(t, leader.URL())
		synonym := regexp.MustCompile(`silent|not respond|not answer|no answer`)
		for command, text := range map[string]string{"status": admin.Status(), "health": admin.Must("health"), "node list": admin.Must("node", "list")} {
			if word := synonym.FindString(text); word != "" {
				t.Errorf("jeton %v says %q:\n%s", command, word, text)
			}
		}
		testkit.WantIn(t, admin.Status(), "voter  unreachable", "critical: "+dead.Name+" is unreachable")
		testkit.WantIn(t, admin.Must("node", "list"), "voter  unreachable")
		testkit.WantIn(t, admin.Must("node", "list", "-o", "json"), `"state": "silent"`)
	})
}
