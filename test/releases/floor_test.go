package releases

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"testing"

	"jeton/internal/testing/signintest"
)

// These tests upgrade clusters that are below the floor, which is the lowest feature level that this build serves.

const (
	belowFloor = 7
	// stopAllNodes is the advice of a node that has found a member below the floor.
	stopAllNodes = "stop all nodes"
)

// newClusterBelowFloor starts three nodes whose node.max_feature_level holds them below the floor.
func newClusterBelowFloor(t *testing.T, program string, settings ...string) []*node {
	nodes := newNodes(t, settings...)
	holdLevel(belowFloor, nodes...)
	formCluster(program, nodes)
	nodes[0].wantLevel(belowFloor)
	return nodes
}

func TestAClusterBelowTheFloorIsUpgradedByStoppingAllNodes(t *testing.T) {
	old, next, provider := release(t, latestRelease), current(t), signintest.NewProvider(t)
	nodes := newClusterBelowFloor(t, old, provider.Settings...)
	first := nodes[0]
	s, w := newShop(first, old), newWorkloads(first)
	people := newStaff(first, provider)
	s.changeAccess(first, old)

	nodes[2].process.Kill() // a crash leaves log entries to replay
	stopAll(nodes...)
	first.process.ForgetLog() // the latest release has named the setting too
	first.wantStartRefused(next, "node.max_feature_level")

	removeLevelCap(nodes...)
	startAll(next, nodes...)
	first.waitUpgraded()
	first.waitGreen(next)
	for _, n := range nodes {
		s.wantChangedAccess(n)
	}
	w.wantHonoured(first, nodes)
	people.wantHonoured(first, nodes)
	first.command(next, "node", "verify")
}

func TestAClusterBelowTheFloorIsUpgradedAndRevokesWhileAMemberIsMissing(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	nodes := newClusterBelowFloor(t, old)
	first, present, missing := nodes[0], nodes[:2], nodes[2]
	s := newShop(first, old)
	s.changeAccess(first, old)
	leaked := first.createToken("shop/web", "leaked-later", "")
	missing.wantStatus(http.StatusOK, "a token before its revocation", leaked)

	missing.process.Kill()
	stopAll(present...)
	removeLevelCap(nodes...)
	startAll(next, present...)
	first.waitAtFloor()
	first.command(next, "token", "revoke", "shop/web/leaked-later")
	for _, n := range present {
		s.wantChangedAccess(n)
		n.wantStatus(http.StatusUnauthorized, "a token that was revoked after the upgrade", leaked)
	}

	missing.start(next)
	s.wantChangedAccess(missing)
	missing.wantStatus(http.StatusUnauthorized, "a token that was revoked while the node was down", leaked)
	first.waitGreen(next)
	first.waitUpgraded()
}

func TestALoneNewNodeBelowTheFloorExitsAndTheLatestReleaseStartsThereAgain(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	nodes := newClusterBelowFloor(t, old)
	lone, token := nodes[2], nodes[0].createToken("elastic/kibana", "kept", "")

	lone.stop()
	removeLevelCap(lone)
	lone.wantStartRefused(next, stopAllNodes)

	holdLevel(belowFloor, lone)
	lone.start(old)
	lone.waitGreen(old)
	lone.wantStatus(http.StatusOK, "a token from before the refused upgrade", token)
	lone.wantLevel(belowFloor)
}

func TestANewNodeThatStartsFirstExitsWhenMembersBelowTheFloorReturn(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	nodes := newClusterBelowFloor(t, old)
	early, token := nodes[0], nodes[0].createToken("elastic/kibana", "kept", "")

	stopAll(nodes...)
	removeLevelCap(early)
	early.launch(next)
	early.until("runs without its members", func() bool {
		if early.hasEnded() {
			t.Fatalf("%s has ended with %s, although no old member runs", early.name, early.process.Cmd.ProcessState)
		}
		status, _ := early.try("", http.MethodGet, "/readyz", "")
		return status == http.StatusServiceUnavailable
	})
	startAll(old, nodes[1:]...)
	early.wantExit(stopAllNodes)

	holdLevel(belowFloor, early)
	early.start(old)
	early.waitGreen(old)
	early.wantStatus(http.StatusOK, "a token from before the refused upgrade", token)
	early.wantLevel(belowFloor)
}

// A member with such a cap reports the cap as its level, although it applies every entry of the cluster's level.
func TestAClusterAtTheFloorIsUpgradedDespiteAMembersLeftoverCap(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	nodes := newCluster(t, old)
	stopped, crashed, capped := nodes[0], nodes[1], nodes[2]
	capped.stop()
	holdLevel(belowFloor, capped)
	capped.start(old)
	capped.waitGreen(old)
	capped.commands(old, []step{{"status", fmt.Sprint("the cluster is already at level ", latestLevel)}})

	stopped.stop()
	stopped.start(next)
	stopped.waitGreen(next)
	crashed.process.Kill()
	crashed.start(next)
	crashed.waitGreen(next)

	crashed.takeLeadership(next)
	token := crashed.createToken("elastic/kibana", "new", "")
	for _, n := range nodes {
		n.wantStatus(http.StatusOK, "a token from a new leader", token)
	}
}

func stopAll(nodes ...*node) {
	for _, n := range nodes {
		n.stop()
	}
}

// startAll launches every node before it waits, because no node is ready without a majority.
func startAll(program string, nodes ...*node) {
	for _, n := range nodes {
		n.launch(program)
	}
	for _, n := range nodes {
		n.waitReady()
	}
}

func (n *node) wantLevel(want int) {
	n.t.Helper()
	if level := n.clusterLevel(); level != want {
		n.t.Fatalf("%s reports feature level %d, want %d", n.name, level, want)
	}
}

// wantStartRefused checks that the program exits with the advice, and leaves the stopped node's data untouched.
func (n *node) wantStartRefused(program, advice string) {
	n.t.Helper()
	before := n.dataHashes()
	n.launch(program)
	n.wantExit(advice)
	if after := n.dataHashes(); !maps.Equal(before, after) {
		n.t.Errorf("the refused start has changed the data directory of %s from\n%v\nto\n%v", n.name, before, after)
	}
}

// wantExit waits until the node fails, and checks that it has logged the advice.
func (n *node) wantExit(advice string) {
	n.t.Helper()
	n.until("has exited", n.hasEnded)
	if state := n.process.Cmd.ProcessState; state.Success() || !n.process.Logged(advice) {
		n.t.Fatalf("%s ended with %s, want a failure that says %q", n.name, state, advice)
	}
}

// dataHashes returns the SHA-256 of each file in the data directory, and "" for each directory.
func (n *node) dataHashes() map[string]string {
	n.t.Helper()
	hashes, data := map[string]string{}, os.DirFS(n.path("data"))
	must(n.t, fs.WalkDir(data, ".", func(name string, entry fs.DirEntry, err error) error {
		if hashes[name] = ""; err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := fs.ReadFile(data, name)
		hashes[name] = fmt.Sprintf("%x", sha256.Sum256(content))
		return err
	}))
	return hashes
}
