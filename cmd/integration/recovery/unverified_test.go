package recovery_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

func TestANodeThatCannotVerifyItsFilesSaysSoAndKeepsServing(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"raft/snapshots", "node.key"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				s := newSite(t, 1, func(o *node.Options) { o.Timing.Verify = 10 * time.Second })
				s.revoke()
				n := s.Nodes[0]
				// Root lacks no permission, but nobody can open a link to itself.
				const why = "too many levels of symbolic links"
				path := filepath.Join(story.DataDir(n), name)
				s.must(os.Rename(path, path+".away"))
				s.must(os.Symlink(path, path))

				s.awaitText(n, story.ClusterHealth, "yellow", n.Name+" cannot verify its files", why)
				if body := n.Do(http.MethodPost, "/_jeton/nodes/_verify", "").Body; !strings.Contains(body, why) || !strings.Contains(body, `"files":"unchecked"`) {
					t.Errorf("the verification returns %s", body)
				}
				story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, "/readyz", ""), "the readiness")
				s.wantRightAnswers()

				s.must(os.Remove(path))
				s.must(os.Rename(path+".away", path))
				story.Healthy(t, s.Cluster, "green", 0)
			})
		})
	}
}
