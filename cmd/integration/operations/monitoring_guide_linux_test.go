package operations_test

import (
	"cmp"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// guideStep matches where the guide runs a block of commands, and that block.
var guideStep = regexp.MustCompile("[Oo]n (one|every other) node[^\n]*\n\n```sh\n([^`]*)```")

func TestFollowingTheMonitoringGuideLeavesNoWarning(t *testing.T) {
	t.Parallel()
	testkit.WantIn(t, testkit.ReadSection(t, "../../../docs/operate/monitoring.md", "Prometheus"), "node-credentials.md#add-a-file-user-to-every-node")
	guide := testkit.ReadSection(t, "../../../docs/operate/node-credentials.md", "Add a file user to every node")
	testkit.Virtual(t, func(t *testing.T) {
		w, home := start(t, 3, nil), t.TempDir()
		nodes := w.Running()
		// node1 has no file users, and node2's file lacks a final newline.
		testkit.WriteFile(t, story.ConfigOf(nodes[2], "users"), "# edited by hand")
		owner := cmp.Or(os.Getuid(), 65534) // stands for the user jeton; only root can give a file away
		run := func(n *nodetest.Node, line string) {
			line = strings.NewReplacer("/etc/jeton", story.ConfigOf(n, ""), "-o jeton", "-o "+strconv.Itoa(owner)).Replace(line)
			if args, isJeton := strings.CutPrefix(line, "jeton "); isJeton {
				w.command(n, strings.Repeat("the-scrape-password\n", 2), strings.Fields(args)...)
				return
			}
			shell := exec.Command("sh", "-c", line)
			shell.Dir = home
			if output, err := shell.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v: %s", line, err, output)
			}
		}
		targets := map[string][]*nodetest.Node{"one": nodes[:1], "every other": nodes[1:]}
		for _, step := range guideStep.FindAllStringSubmatch(guide, -1) {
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
		var created syscall.Stat_t
		if err := syscall.Stat(story.ConfigOf(nodes[1], "users"), &created); err != nil || int(created.Uid) != owner || created.Mode&0o777 != 0o600 {
			t.Errorf("the new file has the owner %d and the mode %o: %v", created.Uid, created.Mode, err)
		}

		run(nodes[1], "jeton users passwd prometheus -p a-different-password")
		w.prints(nodes[0], "status", "needs attention", "[prometheus] differ: one version is on node0 and node2, another on node1", "salt")
	})
}
