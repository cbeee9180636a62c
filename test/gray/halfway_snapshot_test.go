//go:build linux

package gray

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/fsm"
	"jeton/internal/testing/testkit"
)

const (
	slowLink = 2_000_000 // bits per second
	// The state takes over 40 s on the slow link. It is also larger than the sockets' buffers, which keep a transfer
	// going after its sender has frozen.
	stateRoles, roleBytes = 20, 500_000
	// readLimit is how long a receiver waits in one read. It must not limit the whole transfer.
	readLimit = 30 * time.Second
	// recovery is a minute, plus the transfer over a fast link on a busy computer.
	recovery = time.Minute + 10*time.Second
)

func snapshotCrossesSlowLink(t *testing.T, sender, receiver string) {
	tr := startTransfer(t, sender, receiver)
	testkit.EventuallyWithin(t, 2*time.Minute, "the first transfer to end", func() bool { return !exists(tr.partial) })
	took := time.Since(tr.began)
	if !exists(strings.TrimSuffix(tr.partial, partialSuffix)) {
		t.Fatalf("the transfer was abandoned after %s", seconds(took))
	}
	t.Logf("figures of %s: the transfer took %s", t.Name(), seconds(took))
	if took <= readLimit {
		t.Errorf("the transfer took only %s, so it proves nothing", seconds(took))
	}
	tr.wantServing(tr.receiver)
	tr.wantWhole()
}

func survivorsServeAfterSenderFreezes(t *testing.T, program string) {
	tr := startTransfer(t, program, program)
	tr.sender.Freeze()
	tr.wantServing(without(tr.nodes, tr.sender)...)
	tr.sender.Thaw()
	tr.wantWhole()
}

func survivorsServeAfterSenderVanishes(t *testing.T, program string) {
	tr := startTransfer(t, program, program)
	tr.sender.link.lossPercent.Store(100)
	tr.wantServing(without(tr.nodes, tr.sender)...)
	tr.sender.link.lossPercent.Store(0)
	tr.wantWhole()
}

func receiverServesAfterConnectionDies(t *testing.T, program string) {
	tr := startTransfer(t, program, program)
	tr.receiver.link.dropBusiestConnection()
	tr.wantServing(tr.receiver)
	tr.wantWhole()
}

// The new process knows nothing of the transfer, so only the sender can end it.
func receiverServesAfterConnectionDiesAndRestart(t *testing.T, program string) {
	tr := startTransfer(t, program, program)
	tr.receiver.link.dropBusiestConnection()
	tr.receiver.Kill()
	tr.receiver.start()
	tr.wantServing(tr.receiver)
	tr.wantWhole()
}

// transfer is a cluster whose leader is sending a snapshot over a slow link.
type transfer struct {
	*cluster
	sender, receiver *node
	partial          string // the receiver's directory for the snapshot
	began            time.Time

	valid   token
	spare   map[*node]token // for a revocation at each node
	revoked []token
}

const partialSuffix = ".tmp"

// startTransfer stops a node until the others have compacted their logs, and restarts it behind a slow link. It
// returns once a tenth of the snapshot has arrived.
func startTransfer(t *testing.T, senderProgram, receiverProgram string) *transfer {
	var flags []string
	if senderProgram != receiverProgram { // the latest release cannot read a later level
		flags = []string{"-E", fmt.Sprint("node.max_feature_level=", fsm.OldestLevel)}
	}
	c := formCluster(t, senderProgram, row{}, flags...)
	c.waitUntilGreen()
	tr := &transfer{cluster: c, valid: c.createToken("valid"), spare: map[*node]token{}, revoked: []token{c.createToken("missed")}}
	for _, n := range c.nodes {
		tr.spare[n] = c.createToken(n.Name)
	}
	leading, followers := c.leaderAmong(c.nodes...)
	tr.receiver = followers[0]
	tr.receiver.Kill()
	c.revoke(leading, tr.revoked[0], soon())
	running := without(c.nodes, tr.receiver)
	c.writeUntilCompacted(running)

	tr.receiver.link.forgetConnections()
	tr.receiver.link.bitsPerSecond.Store(slowLink)
	tr.receiver.Program = receiverProgram
	tr.receiver.start()
	testkit.Eventually(t, "a transfer to begin", func() bool {
		if _, partial := tr.receiver.snapshots(); len(partial) > 0 {
			tr.partial, tr.began = partial[0], time.Now()
		}
		return tr.partial != ""
	})
	tr.sender, _ = c.leaderAmong(running...)
	testkit.Eventually(t, "a tenth of the snapshot", func() error {
		info, err := os.Stat(filepath.Join(tr.partial, "state.bin"))
		if err == nil && info.Size() < stateRoles*roleBytes/10 {
			err = fmt.Errorf("%d bytes have arrived", info.Size())
		}
		return err
	})
	return tr
}

// writeUntilCompacted rewrites large roles until each node has two snapshots, so its log begins at the first snapshot.
func (c *cluster) writeUntilCompacted(nodes []*node) {
	admin := c.client(nodes...)
	uncompacted := func(n *node) bool {
		complete, _ := n.snapshots()
		return len(complete) < 2
	}
	for i := 0; slices.ContainsFunc(nodes, uncompacted); i++ {
		if i == 20*stateRoles {
			c.t.Fatalf("%d MB of entries have not caused two snapshots", i*roleBytes/1e6)
		}
		padding := make([]byte, roleBytes/2)
		_, _ = rand.Read(padding)
		metadata := fmt.Appendf(nil, `{"padding":"%x"}`, padding)
		role := client.Role{Name: fmt.Sprint("large", i%stateRoles), Other: map[string]json.RawMessage{"metadata": metadata}}
		testkit.Eventually(c.t, "a large role to be stored", func() error {
			_, err := admin.PutRole(testkit.Within(c.t, attempt), role)
			return err
		})
	}
}

// wantServing makes the receiver's link fast, and expects the nodes to serve checks and revocations in time.
func (tr *transfer) wantServing(nodes ...*node) {
	tr.t.Helper()
	tr.receiver.link.bitsPerSecond.Store(0)
	began := time.Now()
	for _, n := range nodes {
		tr.waitUntilAdmitted(n, tr.valid, began.Add(recovery))
		tr.revoke(n, tr.spare[n], began.Add(recovery))
		tr.revoked = append(tr.revoked, tr.spare[n])
	}
	tr.t.Logf("figures of %s: checks and revocations work after %s", tr.t.Name(), seconds(time.Since(began)))
	for _, revoked := range tr.revoked {
		tr.wantRefused(revoked, nodes...)
	}
}

// wantWhole expects all nodes to become healthy and to have every revocation, and no partial snapshot to remain.
func (tr *transfer) wantWhole() {
	tr.t.Helper()
	tr.waitUntilGreen()
	for _, revoked := range tr.revoked {
		tr.wantRefused(revoked, tr.nodes...)
	}
	testkit.Eventually(tr.t, "the receiver to delete partial snapshots", func() bool {
		_, partial := tr.receiver.snapshots()
		return len(partial) == 0
	})
}

// snapshots returns the directories of the node's snapshots.
func (n *node) snapshots() (complete, partial []string) {
	dirs, err := filepath.Glob(filepath.Join(n.Dir, "data", "raft", "snapshots", "*"))
	must(n.T, err)
	for _, dir := range dirs {
		if strings.HasSuffix(dir, partialSuffix) {
			partial = append(partial, dir)
		} else {
			complete = append(complete, dir)
		}
	}
	return complete, partial
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
