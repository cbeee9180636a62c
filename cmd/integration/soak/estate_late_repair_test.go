//go:build linux && !race && !realtime

package soak_test

import (
	"slices"
	"time"
)

// In these steps, a node resumes under an id that its own request for a repair retires. The node must then finish
// that repair, and must not erase itself like a removed node.

const (
	lateCommit    = "a repair commits after its node has resumed"
	lostAdmission = "a node resumes after its repair has committed"
)

// A stalledRepair is in the leader's log alone. The other two nodes are partitioned, so it cannot commit.
type stalledRepair struct {
	victim, third *member
	endFault      func()
}

func (e *estate) stallRepair() stalledRepair {
	victim := e.victim()
	calledBack := e.network.nextCallBack()
	r := stalledRepair{victim: victim, endFault: e.strike(pick(e.run, logFaults...), victim)}
	var leader *host
	select {
	case leader = <-calledBack:
	case <-time.After(repairTime):
		e.fail("available: no leader has begun to repair %s", victim.name)
	}
	r.third = e.nodes[slices.IndexFunc(e.nodes, func(m *member) bool { return m != victim && m.host != leader })]
	e.breakIn(r.third, hangsForNodes)
	time.Sleep(100 * time.Millisecond) // the leader appends the entry
	e.breakIn(victim, resetsForNodes)
	return r
}

// resumeVictim ends the fault. The node may then restart, so that only its disk knows of the request.
func (e *estate) resumeVictim(r stalledRepair) {
	m, before := r.victim, r.victim.resumes.Load()
	e.tell("the fault ends")
	r.endFault()
	e.awaitBy(time.Now().Add(repairTime), m.name+" resumes", func() bool { return m.resumes.Load() > before })
	if e.oneIn(2) {
		e.stopNode(m, e.oneIn(2))
		e.tell("%s starts", m.name)
		m.Restart()
	}
}

// commitRepairLate reconnects the resumed node first. Only the previous leader can then win an election, and the
// resumed node's own acknowledgement commits the repair.
func (e *estate) commitRepairLate() {
	r := e.stallRepair()
	e.resumeVictim(r)
	e.happen(r.victim.name+" is reconnected", func() {
		r.victim.host.setCut(cut{})
		r.victim.stopped, r.victim.diskAway = false, false
	}, func() { e.pass(10 * time.Second) })
	e.finishRepair(r, lateCommit)
}

// loseAdmission lets the repair commit while its node is partitioned.
func (e *estate) loseAdmission() {
	r := e.stallRepair()
	e.happen(r.third.name+" is reconnected", func() { r.third.host.setCut(cut{}) }, func() {})
	e.mayRevoke()
	e.resumeVictim(r)
	e.finishRepair(r, lostAdmission)
}

// finishRepair counts the event only if the node has really got a new id.
func (e *estate) finishRepair(r stalledRepair, event string) {
	e.bringUp("all nodes are reconnected", e.nodes, func() { e.awaitService(time.Now().Add(repairTime)) })
	if !r.victim.hasNewID() {
		event = "a stalled repair never commits"
	}
	e.tally.note(event)
	e.awaitRecovery(r.victim)
	e.verifyNodes()
	e.steady()
	e.avoidDeadlines()
	deleteTrust(e.run) // must not warn because of the retired id
}
