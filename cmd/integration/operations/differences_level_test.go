package operations_test

import (
	"fmt"
	"net/http"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

// nextLevel is the feature level of a later release.
const nextLevel = node.FeatureLevel + 1

func TestTheFeatureLevelIsHeldUntilTheLastNodeDropsTheSetting(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		limit := node.FeatureLevel
		w := start(t, 3, func(_ string, o *node.Options) { o.Level, o.Settings.NodeMaxFeatureLevel = nextLevel, limit })
		limit = 0
		for _, n := range w.Nodes {
			w.reports(w.Nodes[0], fmt.Sprintf("%s holds the feature level at %d, although its release supports %d", n.Name, node.FeatureLevel, nextLevel))
			w.health(n, "green")
			w.measures(w.Leader(), "jeton_feature_level", node.FeatureLevel, node.FeatureLevel)
			n.Stop()
			n.Restart()
			w.WaitReady()
		}
		w.measures(w.Leader(), "jeton_feature_level", nextLevel, nextLevel)
	})
}

func TestANodeWhoseLevelLimitCannotHoldJoinsAndSaysSo(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		limits := map[string]int{"node1": node.FeatureLevel, "node2": 120}
		w := start(t, 3, func(name string, o *node.Options) { o.Level, o.Settings.NodeMaxFeatureLevel = nextLevel, limits[name] })
		w.reports(w.Nodes[0], fmt.Sprintf("node1 is %d, but the cluster is already at level", node.FeatureLevel), "node2 is 120 and has no effect")
		w.logs(w.Nodes[1], "cannot go back")
		story.Must(t, w.Nodes[1], http.MethodPut, story.ClusterSettings, `{"persistent":{"autopilot.repair":false}}`)
	})
}
