package console_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestTheOverviewSaysWhereFilesDiffer(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 2)
		nodes := c.Running()
		for _, n := range nodes {
			hash := story.QuickHash(t, "a-long-password").Text()
			if err := os.WriteFile(story.ConfigOf(n, "users"), []byte("<b>kim:"+hash+"\n"+n.Name+":"+hash+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		c.Eventually("the files", func() error {
			if body := nodes[0].Do(http.MethodGet, "/_jeton/files", "").Body; !strings.Contains(body, `"differing":1,"partial":2`) {
				return fmt.Errorf("not loaded: %s", body)
			}
			return nil
		})
		p := signedIn(t, nodes[0], "elastic", c.Password)
		p.expect(http.StatusOK, "users: the entries for [&lt;b&gt;kim] differ: one version is on node0, another on node1")(p.open(""))
		p.expect(http.StatusOK, "users: [node1] is only on node1")(p.open(""))
	})
}
