package operations_test

import (
	"net/http"
	"testing"
	"time"

	"jeton/cluster/slowness"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestEveryNodeNamesAMemberWithABadLinkUntilItIsRepaired(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "the delays of the links are not exact")
	testkit.Virtual(t, func(t *testing.T) {
		w := startWithGates(t, 3)
		for range 8 {
			w.Nodes[2].Delay(200 * time.Millisecond)
			time.Sleep(time.Second)
			w.Nodes[2].Delay(0)
			time.Sleep(time.Second)
		}
		for _, n := range w.Nodes {
			w.prints(n, "status", "is green", "warning: node2 has a slow or lossy link", "revocations wait for node2", "it is safe to stop node2")
			testkit.WantIn(t, string(story.Must(t, n, http.MethodGet, "/metrics", "").Body), `jeton_member_slow{code="node_slow",member="node2"} 1`)
		}
		time.Sleep(slowness.ClearAfter)
		w.prints(w.Nodes[0], "status -o json", `"attention": []`)
	})
}
