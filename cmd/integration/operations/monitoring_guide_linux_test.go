package operations_test

import (
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// guideStep matches where the guide runs a block of commands, and that block.
var guideStep = regexp.MustCompile("[Oo]n (every|one|every other) node[^\n]*\n\n```sh\n([^`]*)```")

func TestFollowingTheMonitoringGuideLeavesNoWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, home := start(t, 3, nil), t.TempDir()
		nodes, password := w.Running(), filepath.Join(home, "scrape.txt")
		testkit.WriteFile(t, password, "the-scrape-password\n")
		run := func(n *nodetest.Node, line string) {
			line = strings.NewReplacer("/etc/jeton", story.ConfigOf(n, ""), "scrape.txt", password).Replace(line)
			if args, isJeton := strings.CutPrefix(line, "jeton "); isJeton {
				w.command(n, "", strings.Fields(args)...)
				return
			}
			shell := exec.Command("sh", "-c", line)
			shell.Dir = home
			if output, err := shell.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v: %s", line, err, output)
			}
		}
		targets := map[string][]*nodetest.Node{"every": nodes, "one": nodes[:1], "every other": nodes[1:]}
		for _, step := range guideStep.FindAllStringSubmatch(testkit.ReadFile(t, "../../../docs/operate/monitoring.md"), -1) {
			for _, n := range targets[step[1]] {
				for line := range strings.Lines(step[2]) {
					run(n, line)
				}
			}
		}
		for _, n := range nodes {
			w.says("the scrape", func() string {
				return n.Do(http.MethodGet, "/metrics", "", story.As("prometheus", "the-scrape-password")).Body
			}, "jeton_damaged 0")
		}
		w.prints(nodes[0], "status -o json", `"attention": []`, `"complete": true, "differing": 0, "partial": 0`)

		run(nodes[1], "jeton users passwd prometheus -p a-different-password")
		w.prints(nodes[0], "status", "needs attention", "[prometheus] differ: one version is on node0 and node2, another on node1", "salt")
	})
}
