package operations_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/settings"
)

func TestANodeThatJoinsWithOtherSettingsIsNamed(t *testing.T) {
	t.Parallel()
	for difference, change := range map[string]func(*settings.Settings){
		"xpack.security.authc.token.enabled is true at node0, node1, but false at node2": func(s *settings.Settings) { s.TokenEnabled = new(false) },
		"xpack.security.authc.token.timeout is 20m at node0, node1, but 1h at node2":     func(s *settings.Settings) { s.TokenTimeout = time.Hour },
		"cluster.name is jeton at node0, node1, but staging at node2":                    func(s *settings.Settings) { s.ClusterName = "staging" },
		"login.lifetime is 8h at node0, node1, but 90s at node2":                         func(s *settings.Settings) { s.LoginLifetime = 90 * time.Second },
	} {
		t.Run(strings.Fields(difference)[0], func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				var corrected atomic.Bool
				w := start(t, 2, func(name string, o *node.Options) {
					if name == "node2" && !corrected.Load() {
						change(&o.Settings)
					}
				})

				odd := w.Add()

				w.logs(odd, difference)
				w.reports(w.Nodes[0], difference)
				w.health(odd, "green") // otherwise a rolling change of the setting would wait for ever

				corrected.Store(true)
				odd.Stop()
				odd.Restart()
				w.WaitReady()
				w.health(odd, "green")
				if report := odd.Do(http.MethodGet, story.Members, "").Body; strings.Contains(report, " at node2") {
					t.Errorf("after the correction: %s", report)
				}
			})
		})
	}
}
