//go:build linux

package ageing

import (
	"bytes"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

const spaceLeft = 20 * mib

func TestFullDisksStopOnlyWhatCanWait(t *testing.T) {
	t.Parallel()
	chart := readChart(t)
	if !testkit.Ageing.Chosen() {
		chart.volume = 128 * mib // a full volume takes its size in memory
	}
	survivesFullDisks(t, startCluster(t, chart))
}

func TestFullDisksWithoutRoomForASnapshot(t *testing.T) {
	testkit.OnlyIn(t, testkit.Ageing)
	c := startCluster(t, readChart(t))
	lacksLargeSnapshot := func(n *node) bool {
		_, snapshot := n.peaks()
		return snapshot < spaceLeft+4*mib
	}
	for tokens := 0; slices.ContainsFunc(c.nodes, lacksLargeSnapshot); tokens += 10_000 {
		if tokens > 500_000 {
			t.Fatalf("%d tokens have caused no large snapshot", tokens)
		}
		c.createTokens(10_000)
	}
	survivesFullDisks(t, c)
}

func survivesFullDisks(t *testing.T, c *cluster) {
	shop := c.newTeam("shop")
	must(t, shop.largestEdit(c.node(0), 0).err)
	for _, n := range c.nodes {
		n.fillUntil(spaceLeft)
	}
	c.logDisks()

	for _, n := range c.nodes {
		for change, r := range map[string]response{"a large edit": shop.largestEdit(n, 0), "a team's new token": shop.create(n)} {
			if !r.blamesDiskOf(n) {
				t.Fatalf("%s at %s gets %d, want a refusal that names the disk: %v", change, n.Name, r.status, r.err)
			}
		}
	}
	for range length(30, 10_000) {
		shop.work()
	}
	if calls := c.storeCalls(); calls > 0 {
		t.Errorf("the statistics of %d calls were written to the full disks", calls)
	}
	for _, n := range c.nodes {
		c.waitForWarning("the disk of path.data at " + n.Name)
		if testkit.Ageing.Chosen() { // the next backup can be a minute away
			c.waitForWarning("scheduled backups fail at " + n.Name)
		}
	}
	c.logDisks()

	for _, n := range c.nodes {
		n.makeRoom()
	}
	for _, n := range c.nodes {
		testkit.Eventually(t, "a large edit to pass", func() error { return shop.largestEdit(n, 0).err })
		must(t, shop.create(n).err)
		shop.work()
	}
	testkit.Eventually(t, "the statistics to have every call", func() bool { return c.storeCalls() == shop.rounds*len(c.nodes) })
	if !testkit.Ageing.Chosen() { // the long form rolls the audit log over
		testkit.Eventually(t, "the audit events that have waited", func() bool { return c.node(1).hasAuditedChange(`"round1"`) })
	} else {
		testkit.EventuallyWithin(t, backupPatience, "backups to resume, and the warnings to end", func() bool {
			return !strings.Contains(c.warnings(), "path.data")
		})
	}
	c.waitGreen()
}

const backupPatience = time.Minute + testkit.Patience

func (c *cluster) waitForWarning(text string) {
	c.t.Helper()
	testkit.EventuallyWithin(c.t, backupPatience, "the warning "+text, func() bool { return strings.Contains(c.warnings(), text) })
}

func (n *node) hasAuditedChange(text string) bool {
	events, err := fs.ReadFile(os.DirFS(n.dir), "logs/jeton_changes_audit.json")
	return err == nil && bytes.Contains(events, []byte(text))
}
