//go:build linux

package ageing

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// unboundedRelease is 0.7.0, the last release whose log has no limit in bytes.
const unboundedRelease = "a248c1ed"

func TestAnInflatedLogStopsGrowingAfterAnUpgrade(t *testing.T) {
	testkit.OnlyIn(t, testkit.Ageing)
	c := startRelease(t, programtest.Release(t, unboundedRelease), readChart(t))
	shop, edits := &flood{team: c.newTeam("shop")}, wave{edits: 200, writers: 1, services: 1}
	must(t, shop.repeat(edits))
	if c.checkBound(floodBound) == nil {
		t.Fatal("the log is not inflated, so this test proves nothing")
	}

	c.upgrade()
	shop.work()
	inflated := map[*node]size{}
	for _, n := range c.nodes {
		inflated[n] = n.sizeOf("raft/raft.db")
	}
	must(t, shop.repeat(edits))
	for n, before := range inflated {
		if after := n.sizeOf("raft/raft.db"); after > before {
			t.Errorf("raft.db at %s has grown from %s to %s", n.Name, before, after)
		}
	}
	c.logDisks()
}

// The steps are those of docs/operate/disk.md#a-full-disk.
func TestTheRunbookRevivesAClusterWhoseLogHasFilledItsDisks(t *testing.T) {
	testkit.OnlyIn(t, testkit.Ageing)
	chart := readChart(t)
	chart.volume = 100 * mib
	c := startRelease(t, programtest.Release(t, unboundedRelease), chart)
	shop, revoked := &flood{team: c.newTeam("shop")}, c.newAccount("shop/leaked", "[]")
	must(t, c.node(0).send(c.admin, "DELETE "+tokenPath("shop/leaked", "first"), "").err)
	if shop.repeat(wave{edits: 150, writers: 1, services: 1}) == nil {
		t.Fatal("the disks are not full, so this test proves nothing")
	}
	c.logDisks()

	for _, n := range c.nodes {
		must(t, syscall.Mount("", n.dir, "", syscall.MS_REMOUNT, fmt.Sprintf("size=%d", chart.volume+66*mib)))
		if n.HasEnded() {
			n.Start(n.flags...)
		}
	}
	c.waitGreen()
	c.upgrade()
	shop.work()

	for _, n := range c.nodes {
		n.Terminate()
		for _, name := range n.files("*") {
			must(t, os.RemoveAll(filepath.Join(n.dir, name)))
		}
		n.Start(n.flags...)
		c.waitGreen()
	}
	shop.work()
	c.logDisks()
	for _, n := range c.nodes {
		if _, snapshot := n.peaks(); n.sizeOf("raft") > usualBound(snapshot) {
			t.Errorf("raft at %s still has %s", n.Name, n.sizeOf("raft"))
		}
		if r := n.send(bearer(revoked), "GET /_security/_authenticate", ""); r.status != http.StatusUnauthorized {
			t.Errorf("a revoked token gets %d at %s, want 401", r.status, n.Name)
		}
	}
	testkit.Eventually(t, "a large edit to pass", func() error { return shop.largestEdit(c.node(0), 0).err })
}

// upgrade stops all nodes, and starts them with the program under test. That program refuses to run beside nodes
// of unboundedRelease, and takes changes only once the feature level has risen.
func (c *cluster) upgrade() {
	path, err := program()
	must(c.t, err)
	for _, n := range c.nodes {
		n.Terminate()
	}
	for _, n := range c.nodes {
		n.Program = path
		n.Start(n.flags...)
	}
	c.waitGreen()
	testkit.Eventually(c.t, "a change to pass", func() error {
		return c.node(0).send(c.admin, "PUT /_security/role/upgraded", "{}").err
	})
}
