//go:build linux

package mishaps

import (
	"errors"
	"strings"
	"time"
)

const (
	// passingTime is how long a passing fault lasts.
	passingTime = 6 * time.Second
	// noticeTime is how long a node has to notice a lasting fault, before the test asks whether it serves.
	noticeTime = 12 * time.Second
)

type fault struct {
	name    string
	entries int    // how many entries the log gets first
	disk    action // arranges the directories of a stopped node, long before the fault
	strike  action
	undo    action         // nil for a lasting fault
	story   func(*cluster) // replaces strike, if the nodes have different parts
	spares  string         // a pattern of files that must still exist in the end
	// The fault strikes nodes that run, or stopped nodes that are then started.
	running, stopped wants
}

// wants has the worst acceptable outcomes if a fault strikes one node of three, all three, or a lone node.
type wants struct{ one, all, lone outcome }

var (
	alwaysHeals  = wants{heals, heals, heals}
	losesNothing = wants{heals, runbook, runbook}
	losesTheTail = wants{heals, lossy, lossy}
)

var faults = []fault{
	// Lasting faults.
	{name: "RaftVolumeLost", disk: volumeAt("data/raft"), strike: sh("umount -l data/raft"),
		running: wants{runbook, runbook, runbook}, stopped: wants{runbook, lossy, lossy}},
	{name: "DataEmptied", strike: func(n *node) { empty(n) }, running: losesNothing, stopped: losesTheTail},
	{name: "IdentityDeleted", strike: sh("cd data; rm node.json node.key node.crt ca.crt"),
		running: alwaysHeals, stopped: wants{runbook, runbook, runbook}},
	{name: "JournalDeleted", strike: sh("rm -f data/raft/raft.journal"), running: alwaysHeals, stopped: alwaysHeals},
	{name: "RaftIsALink", disk: sh("mv data/raft elsewhere; ln -s $PWD/elsewhere data/raft"), strike: damageLog,
		running: losesNothing, stopped: losesTheTail},
	{name: "RaftIsAMountPoint", disk: volumeAt("data/raft"), strike: damageLog, running: losesNothing, stopped: losesTheTail},
	{name: "RaftHasLostAndFound", disk: sh("mkdir -m 700 data/raft/lost+found"), strike: damageLog, spares: "data/raft/lost+found",
		running: losesNothing, stopped: losesTheTail},
	{name: "Overlayfs", disk: overlay, strike: damageLog, running: losesNothing, stopped: losesTheTail},
	{name: "BtrfsMetaPage", disk: btrfs, strike: flipMetaPage, stopped: losesNothing},
	{name: "Rollback", story: rollback, running: wants{one: runbook}},
	{name: "Drill", story: drill, running: wants{one: heals}},
	// A node with that many entries writes a snapshot when it stops.
	{name: "SnapshotBak", entries: 1100, strike: keepSnapshot, spares: "data/raft/snapshots/*.bak/state.bin",
		running: alwaysHeals, stopped: alwaysHeals},

	// Passing faults.
	{name: "RaftUnmounted", disk: volumeAt("data/raft"), strike: sh("umount -l data/raft"), undo: sh("mount --bind volume data/raft"),
		running: alwaysHeals, stopped: alwaysHeals},
	// A node that starts on an empty path.data is a new node. With a leader, it replaces its old id before the volume returns.
	{name: "DataUnmounted", disk: volumeAt("data"), strike: sh("umount -l data"), undo: sh("mount --bind volume data"),
		running: alwaysHeals, stopped: wants{runbook, heals, heals}},
	{name: "DataMoved", strike: sh("mv data moved"), undo: sh("mv -T moved data"), running: alwaysHeals},
	{name: "LogCopiedLate", strike: sh("mv data/raft/raft.db ."), undo: sh("cp -a raft.db data/raft"), stopped: alwaysHeals},
	{name: "LogUnreadable", disk: btrfs, strike: failReads(raftLog), undo: cureReads, running: alwaysHeals, stopped: alwaysHeals},
	{name: "DataUnreadable", disk: btrfs, undo: cureReads, running: alwaysHeals, stopped: alwaysHeals,
		strike: failReads("data/node.json", "data/node.key", "data/node.crt", "data/ca.crt", raftLog)},
}

// keepSnapshot also makes a running node read its files now, instead of within a day.
func keepSnapshot(n *node) {
	n.sh("for s in data/raft/snapshots/*; do cp -a $s $s.bak; done")
	if !n.HasEnded() {
		_, _ = n.jeton("node", "verify") // it fails if it finds damage
	}
}

// rollback leaves a revocation on only one node, while the other two elect a leader.
func rollback(c *cluster) {
	witness, rolledBack, absent := c.nodes[0], c.nodes[1], c.nodes[2]
	c.create("stolen")
	stop(rolledBack)
	rolledBack.sh("cp -a data earlier")
	rolledBack.start()
	must(c.t, c.await(c.healthy))

	stop(absent)
	must(c.t, c.await(witness.write))
	c.revoke("stolen")
	witness.Freeze()
	rolledBack.Kill()
	rolledBack.sh("rm -r data; mv earlier data")
	start(rolledBack, absent)
	must(c.t, c.await(absent.write))
	witness.Thaw()

	c.pass(noticeTime)
	status := absent.prints("status")
	if !strings.Contains(status, "reports a rollback") {
		return
	}
	c.worsen(runbook, errors.New("jeton status reports a rollback"))
	absent.mustRun("backup", "save", "since-the-rollback")
	stop(c.nodes...)
	dryRun := witness.prints("node", "recover", "--config", "config")
	if strings.Contains(status, "node remove") || !strings.Contains(dryRun, "Only this disk has the changes") {
		c.worsen(broken, errors.New("the advice would discard the revocation:\n"+status+dryRun))
	}
	c.worsen(broken, c.recoverFrom(witness))
}

// drill starts a copy of a running node on other ports, and later stops the original for a while.
func drill(c *cluster) {
	original := c.nodes[0]
	clone := newNode(c.t, original.Program, original.Name)
	clone.configure(c.settings)
	original.sh("cp -a data " + clone.Dir)
	must(c.t, original.write())
	c.pass(time.Second)
	original.sh("find data/raft -name end.json -exec cp -a {} " + clone.path("data/raft") + " ';'") // cp reaches this file later

	c.copies = append(c.copies, clone)
	clone.start()
	c.pass(noticeTime)
	stop(original)
	c.pass(promise / 2)
	original.start()
	c.pass(noticeTime)
	stop(clone)
	if original.Logged("removed from its cluster") {
		c.worsen(broken, errors.New("the copy has taken the original's place"))
	}
}
