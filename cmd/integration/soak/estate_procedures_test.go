//go:build linux && !race && !realtime

package soak_test

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"jeton/internal/testing/spec"
)

// procedureSteps are an operator's tasks, as the manual describes them. Guards that are partitioned stay so.
var procedureSteps = []step{
	{name: "restart the nodes one by one", weight: 2, do: onHealthyNodes((*estate).rollingRestart)},
	{name: "rotate the CA", weight: 2, do: onHealthyNodes((*estate).rotateCA)},
	{name: "move leadership and votes", weight: 1, do: onHealthyNodes((*estate).moveVotes)},
	{name: "change the lease", weight: 1, do: onHealthyNodes((*estate).changeLease)},
	{name: "let a node leave", weight: 2, do: onHealthyNodes((*estate).leave)},
	{name: "replace a lost node", weight: 1, do: onHealthyNodes((*estate).replaceNode)},
	{name: "replace all nodes at new addresses", weight: 1, do: onHealthyNodes((*estate).replaceAllNodes)},
	{name: "destroy a running node's log", weight: 2, do: onHealthyNodes((*estate).destroyLog)},
	{name: "damage a running node", weight: 3, do: onHealthyNodes((*estate).damageRunningNode)},
	{name: "let a fault of disks pass", weight: 6, do: onHealthyNodes((*estate).drawPassingFault)},
	{name: "delete identity files", weight: 1, do: onHealthyNodes((*estate).deleteIdentities), often: []string{"break all nodes", "restart the nodes one by one"}},
	{name: "commit a repair late", weight: 2, do: onHealthyNodes((*estate).commitRepairLate)},
	{name: "lose a guard for a while", weight: 2, do: onHealthyNodes((*estate).loseGuard), often: []string{"forget the dead"}},
	{name: "forget a guard that runs", weight: 2, do: onHealthyNodes((*estate).forgetAnyGuard), often: []string{"revoke a token", "revoke a caller's token", "repair everything"}},
	{name: "pause nodes", weight: 3, do: onHealthyNodes((*estate).pauseNodes)},
	{name: "pause a guard", weight: 3, do: withGuard((*estate).pauseGuard)},
	{name: "forget the dead", weight: 3, do: inEstate((*estate).forgetTheDead)},
	{name: "recover from a lost majority", weight: 2, do: inEstate((*estate).recoverFromSurvivor), often: []string{"forget the dead"}},
	{name: "restore into a new cluster", weight: 2, do: inEstate((*estate).rebuild)},
}

func onHealthyNodes(do func(*estate)) func(*run) {
	return func(r *run) {
		r.estate.healNodes()
		r.estate.steady()
		do(r.estate)
	}
}

func (e *estate) rollingRestart() {
	for _, m := range e.nodes {
		e.stopNode(m, false)
		e.interlude()
		e.bringUp(m.name+" starts", []*member{m}, m.Restart)
		e.awaitGreen()
	}
}

func (e *estate) awaitGreen() {
	e.operate("health", "--wait-for-status", "green", "--wait-for-nodes", "3", "--timeout", "60s")
}

func (e *estate) rotateCA() {
	e.jeton(change{about: nobody, effect: (*spec.State).BeginCARotation}, "ca", "rotate", "--prepare")
	e.checkReadiness(false)
	e.interlude()
	e.distributeCA([]byte(e.operate("ca", "cert").out))
	e.pass(70 * time.Second) // enrolled machines look for a new CA every minute
	e.checkReadiness(true)
	e.operate("ca", "rotate", "--yes") // after a restart, the fleet's list may be incomplete
	e.distributeCA([]byte(e.operate("ca", "cert").out))
	for _, f := range e.tokenFiles() {
		if f.enrolled && f.unattended() { // it has missed the new CA
			e.locked(func() { f.readyAt = forever })
			e.deliver(f)
		}
	}
}

func (e *estate) moveVotes() {
	name := e.anyNode().name
	e.happen("an operator moves the votes", func() {}, func() {
		e.operate("node", "demote", name)
		e.interlude()
		e.operate("node", "promote", name)
		e.awaitGreen()
		e.operate("node", "transfer-leadership", name)
	})
}

func (e *estate) changeLease() {
	e.operate("settings", "set", "auth.lease="+pick(e.run, "3s", "5s"), "autopilot.min_quorum=3")
	e.setReady(time.Now().Add(settling)) // the guards' terms change
}

func (e *estate) leave() {
	m := e.anyNode()
	e.letLeave(m)
	e.rejoin(m)
}

func (e *estate) letLeave(m *member) {
	e.happen(m.name+" leaves", func() { m.stopped, m.process, m.known = true, m.process+1, nil }, func() {
		e.operate("node", "leave", "--url", m.url)
		e.movingGuards(m.Stop)
	})
}

func (e *estate) replaceNode() {
	m := e.anyNode()
	e.removeLost(m)
	e.rejoin(m)
}

func (e *estate) removeLost(m *member) {
	e.stopNode(m, true)
	e.locked(func() { m.loss = nil }) // nobody can know that it will not return
	e.interlude()
	time.Sleep(settling)
	e.operate("node", "remove", m.name)
}

// rejoin starts a node with an empty disk.
func (e *estate) rejoin(m *member) {
	e.logsLost = true
	e.interlude()
	e.loseDisk(m)
	token := e.joinToken(e.anyNode())
	e.bringUp(m.name+" joins with an empty disk", []*member{m}, func() { e.must(m.TryStart(token)) })
}

func (e *estate) joinToken(at *member) string {
	return strings.TrimSpace(e.operate("node", "join-token", "--url", at.url).out)
}

// form starts one node, with or without data, and lets the others join it with empty disks.
func (e *estate) form(first *member) {
	first.Restart()
	e.cluster.WaitReady()
	e.distributeCA(e.cluster.CACert())
	for _, m := range e.nodes {
		if m != first {
			e.loseDisk(m)
			e.must(m.TryStart(e.joinToken(first)))
		}
	}
	e.cluster.WaitReady()
}

func (e *estate) loseDisk(m *member) {
	e.noteCommands(m)
	m.LoseDisk()
	m.damage.Store(nil)
}

// loseAll ends all nodes, for good or for a recovery.
func (e *estate) loseAll() {
	e.setClocksRight()
	for _, m := range e.nodes {
		if !m.stopped {
			e.stopNode(m, true)
		}
	}
	e.pass(pick(e.run, 5*time.Second, time.Minute))
}

// replaceCluster records that a new cluster begins now.
func (e *estate) replaceCluster() {
	e.founded, e.logsLost = time.Now(), true
	e.laptop.leaveCluster()
}

// mayWarnOfCluster allows for warnings about a previous cluster. Its guards may have any outage time that a
// service has ever had.
func (e *estate) mayWarnOfCluster() {
	e.locked(func() { e.losses = append(e.losses, &spec.Loss{Cluster: true, Lost: e.began, Noticed: time.Now()}) })
}

// recoverFromSurvivor prefers a survivor that has missed changes.
func (e *estate) recoverFromSurvivor() {
	survivor, state, since := e.anyNode(), e.state(), time.Now()
	if i := slices.IndexFunc(e.nodes, func(m *member) bool { return !m.lagging.IsZero() && !m.interrupted && m != e.damaged() }); i >= 0 {
		survivor, since = e.nodes[i], e.nodes[i].lagging
		e.locked(func() { state = e.history.StateAt(since) })
	}
	e.loseAll()
	e.operate("node", "recover", "--confirm", "--config", filepath.Join(survivor.Dir, "config"), "-E", "path.data="+filepath.Join(survivor.Dir, "data"))
	state = state.Clone()
	state.Recover(e.newID())
	e.rewind("only "+survivor.name+" has survived", state)
	e.goBack(since)
	e.replaceCluster()
	e.mayWarnOfCluster()
	e.bringUp(survivor.name+" starts, and the others join it", e.nodes, func() {
		e.form(survivor)
		e.refreshKeys()
	})
}

func (e *estate) rebuild() { e.rebuildFrom(e.lastBackup(), e.oneIn(3), e.interlude) }

// rebuildFrom forms a new cluster, in which an operator may first restore the wrong backup. The CA is new, so
// guards and proxies reach the cluster only after meanwhile has returned, or once they have enrolled again.
func (e *estate) rebuildFrom(b backup, mistaken bool, meanwhile func()) {
	e.loseAll()
	e.loseDisk(e.nodes[0])
	e.rewind("every disk is lost", e.newCluster())
	e.replaceCluster()
	e.bringUp("a new cluster forms", e.nodes, func() {
		theirs := e.caFile
		e.caFile = filepath.Join(e.dir, "operator.crt")
		e.form(e.nodes[0])
		for _, f := range e.tokenFiles() {
			if f.enrolled {
				e.locked(func() { f.readyAt = forever })
			}
		}
		if mistaken {
			e.restoreOnly("", e.emptyBackup, spec.RestoreOptions{})
			e.restore("", b, spec.RestoreOptions{Confirmed: true}) // is refused
		}
		e.restore("", b, spec.RestoreOptions{BringBack: mistaken})
		meanwhile()
		e.caFile = theirs
		e.distributeCA(e.cluster.CACert())
	})
	e.learnRoots()
}
