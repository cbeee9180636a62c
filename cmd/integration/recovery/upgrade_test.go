package recovery_test

import (
	"net/http"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

func TestAllSettingsCanBeResetWhileAMemberDoesNotKnowRepairs(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 2, func(o *node.Options) {
			if o.Settings.NodeName == "node0" {
				o.Level = fsm.IntegrityLevel - 1
			}
		})
		upgraded := s.Nodes[1]
		story.WantStatus(t, http.StatusConflict, upgraded.Do(http.MethodPut, story.ClusterSettings, `{"persistent":{"autopilot.repair":false}}`), "turning repairs off")
		story.Must(t, upgraded, http.MethodPut, story.ClusterSettings, `{"persistent":{"*":null}}`)
		story.Must(t, upgraded, http.MethodPut, story.ClusterSettings, `{"persistent":{"autopilot.repair":null}}`)
	})
}
