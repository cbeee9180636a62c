//go:build linux

package ageing

import (
	"crypto/rand"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"jeton/internal/testing/testkit"
)

// TestSizesOfManyTokens logs the figures for the manual.
func TestSizesOfManyTokens(t *testing.T) {
	testkit.OnlyIn(t, testkit.Ageing)
	chart := readChart(t)
	chart.volume, chart.backupsKept = 4096*mib, 1 // a nearly full disk would change the figures
	c := startCluster(t, chart)
	created := 0
	for _, tokens := range []int{length(0, 100_000), length(0, 1_000_000)} {
		c.createTokens(tokens - created)
		created = tokens
		backup := c.node(0).send(c.admin, "GET /_jeton/backup", "")
		must(t, backup.err)
		t.Logf("%d tokens: backup %s", tokens, size(len(backup.body)))
		c.logDisks()

		t.Log("after edits have caused about three more snapshots:")
		c.editThroughSnapshots(3)
		c.logDisks()
		must(t, c.checkBound(floodBound))
	}
}

func (c *cluster) createTokens(count int) {
	const account = "fleet/agent"
	c.put("/_security/service/"+account, `{"roles":[]}`)
	group, ctx := errgroup.WithContext(c.t.Context())
	group.SetLimit(64)
	for i := 0; i < count && ctx.Err() == nil; i++ {
		group.Go(func() error { return c.node(i).send(c.admin, "PUT "+tokenPath(account, rand.Text()), "").err })
	}
	must(c.t, group.Wait())
}

// editThroughSnapshots brings the log to its lasting size, and leaves only snapshots of the whole state. The edited
// service adds 1 MiB to that state.
func (c *cluster) editThroughSnapshots(count int) {
	editor := &flood{team: c.newTeam("team" + strings.ToLower(rand.Text()))}
	_, snapshot := c.node(0).peaks()
	must(c.t, editor.repeat(wave{edits: count * int(max(snapshot, 16*mib)/mib), writers: 1, services: 1}))
	must(c.t, c.node(0).send(c.admin, "DELETE "+editor.largeServicePath(0), "").err)
}
