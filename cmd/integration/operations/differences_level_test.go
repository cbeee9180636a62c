package operations_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

const needsLevel13 = `{"persistent":{"autopilot.repair":false}}`

func TestTheFeatureLevelIsHeldUntilTheLastNodeDropsTheSetting(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		limit := 12
		w := start(t, 3, func(_ string, o *node.Options) { o.Settings.NodeMaxFeatureLevel = limit })
		limit = 0
		for _, n := range w.Nodes {
			w.reports(w.Nodes[0], fmt.Sprintf("%s holds the feature level at 12, although its release supports %d", n.Name, node.FeatureLevel))
			w.health(n, "green")
			if a := n.Do(http.MethodPut, story.ClusterSettings, needsLevel13); a.Status != http.StatusConflict || !strings.Contains(a.Body, "node.max_feature_level of the members ["+n.Name) {
				t.Errorf("a change above the held level: %d %s", a.Status, a.Body)
			}
			n.Stop()
			n.Restart()
			w.WaitReady()
		}
		w.measures(w.Leader(), "jeton_feature_level", node.FeatureLevel, node.FeatureLevel)
	})
}

func TestANodeWhoseLevelLimitCannotHoldJoinsAndSaysSo(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		limits := map[string]int{"node1": 12, "node2": 120}
		w := start(t, 3, func(name string, o *node.Options) { o.Settings.NodeMaxFeatureLevel = limits[name] })
		w.reports(w.Nodes[0], "node1 is 12, but the cluster is already at level", "node2 is 120 and has no effect")
		w.logs(w.Nodes[1], "cannot go back")
		story.Must(t, w.Nodes[1], http.MethodPut, story.ClusterSettings, needsLevel13)
	})
}
