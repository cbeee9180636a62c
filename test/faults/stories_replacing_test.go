//go:build linux

package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// These stories follow docs/operate/recovery.md: lose a disk, start the node again, wait for
// `jeton health`, and continue with the next node. If the command reported success too
// early, the operator would lose the majority for good.

// Nodes that find each other by their settings only need an empty disk.
func TestFaultsEveryNodeIsReplaced(t *testing.T) {
	t.Parallel()
	c := formCluster(t, 3, mustBuild(t, programs.plain))
	c.replaceAll(c.startEmpty)
}

func TestFaultsEveryNodeIsReplacedByJoinToken(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	c := startCluster(t, 3, mustBuild(t, programs.plain))
	c.replaceAll(c.startEmpty)
}

// A new node joins under a new name, and then the lost one is removed.
func TestFaultsEveryNodeIsReplacedByOneWithANewName(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	c := startCluster(t, 5, mustBuild(t, programs.plain))
	c.replaceAll(func(lost *process) {
		c.forget(lost)
		c.mustLaunch(c.add())
		c.eventually(lost.name+" is removed", func(ctx context.Context) error { return c.removed(ctx, lost) })
	})
}

func (c *cluster) startEmpty(p *process) {
	c.t.Helper()
	c.eventually(p.name+" is replaced", func(ctx context.Context) error { return c.rejoin(ctx, p) })
}

// replaceAll replaces one member after the other while clients use the cluster.
func (c *cluster) replaceAll(replace func(lost *process)) {
	c.t.Helper()
	if !testing.Short() {
		c.put(map[string]any{"autopilot.server_stabilization_time": nil})
	}
	members := c.members()
	tr := startCalmTraffic(c)
	c.waitHealth(members[0], len(members))
	end := c.watchHealth(len(members))
	for _, p := range members {
		began := time.Now()
		if err := c.wipe(p); err != nil {
			c.t.Fatal(err)
		}
		replace(p)
		c.waitHealth(c.others(p)[0], len(members))
		c.t.Logf("%s was replaced, and the cluster green, after %v", p.name, time.Since(began))
	}
	end()
	c.t.Log(tr.conclude())
}

// waitHealth waits as docs/operate/recovery.md describes.
func (c *cluster) waitHealth(at *process, nodes int) {
	c.t.Helper()
	cmd := exec.CommandContext(c.t.Context(), at.program, "health", "--url", at.url(),
		"--wait-for-status", "green", "--wait-for-nodes", fmt.Sprint(nodes), "--timeout", patience.String())
	cmd.Env = append(cmd.Environ(), "JETON_USER=elastic", "JETON_PASSWORD="+password)
	if out, err := cmd.CombinedOutput(); err != nil {
		c.t.Fatalf("jeton health: %v\n%s", err, out)
	}
}

// health is the response of GET /_cluster/health.
type health struct {
	Status           string
	FailureTolerance int `json:"failure_tolerance"`
	Jeton            struct{ Reason string }
}

func healthAt(ctx context.Context, at *process) (h health, err error) {
	a := request{node: at, path: "/_cluster/health"}.send(ctx)
	if a.err != nil {
		return h, a.err
	}
	return h, json.Unmarshal(a.body, &h)
}

// watchHealth asks all nodes again and again how the cluster of so many voters is. An
// answer may be green only if all voters have their disks, and its failure tolerance may
// count none that has not. The returned function ends it.
func (c *cluster) watchHealth(size int) (end func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var asking sync.WaitGroup
	var answers atomic.Int64
	for range size {
		asking.Go(func() {
			for pause(ctx, 5*time.Millisecond) {
				members := c.members()
				c.checkHealth(ctx, members[rand.IntN(len(members))], size)
				answers.Add(1)
			}
		})
	}
	return func() {
		cancel()
		asking.Wait()
		c.t.Logf("the health was asked for %d times", answers.Load())
	}
}

func (c *cluster) checkHealth(ctx context.Context, at *process, size int) {
	lost := c.lostIDs()
	h, err := healthAt(ctx, at)
	if err != nil || h.Status != "green" && h.FailureTolerance == 0 {
		return
	}
	// Meanwhile the only member that can disappear is the next one that is lost.
	v, err := look(ctx, at)
	if err != nil || len(c.lostIDs()) != len(lost) {
		return
	}
	voters := 0
	for _, m := range v.Nodes {
		if m.Role == "voter" && !slices.Contains(lost, m.ID) {
			voters++
		}
	}
	if majority := size/2 + 1; h.Status == "green" && voters < size || h.FailureTolerance > voters-majority {
		c.t.Errorf("%s says %+v, and %d of %d voters have their disks: %+v", at.name, h, voters, size, v)
	}
}

// lostIDs returns the ids of the members whose disks are lost.
func (c *cluster) lostIDs() []string {
	var lost []string
	for _, p := range c.all() {
		p.mu.Lock()
		lost = append(lost, p.previousIDs...)
		p.mu.Unlock()
	}
	return lost
}
