//go:build linux && !race && !realtime

package soak_test

import (
	"slices"
	"time"
)

// The steps in this file let two things happen at the same time.

// revocations are the users' steps that take access away, and that can be repeated after an unknown outcome.
var revocations = slices.DeleteFunc(slices.Clone(userSteps), func(s step) bool { return !s.atOnce })

func (e *estate) revokeSomething() { pick(e.run, revocations...).do(e.run) }

// maxMessages is about as many as pass between the nodes and guards during one revocation.
const maxMessages = 24

// breakDuringCommand lets a node or a guard fail between two messages of a revocation.
func (e *estate) breakDuringCommand() {
	g, m, way := pick(e.run, e.guards...), pick(e.run, e.nodes...), e.random.IntN(6)
	var fault func()
	switch {
	case len(e.healthy()) == len(e.nodes) && !e.oneIn(3):
		e.setClocksRight()
		e.avoidDeadlines()
		m.interrupted = true
		fault = func() { e.breakIn(m, way) }
	case g.server == nil:
		return
	case way < 2:
		fault = func() { e.end(g, way == 1) }
	default:
		fault = func() { e.cutOff(g, cut{fromNodes: true, resets: way < 4}) }
	}
	time.Sleep(time.Second) // the last probe has ended
	reached := e.network.afterMessages(1 + e.random.IntN(maxMessages))
	e.fault.Go(func() {
		select {
		case <-reached:
		case <-time.After(50 * time.Millisecond): // the command needs fewer messages
		}
		fault()
	})
	e.revokeSomething()
	e.fault.Wait()
}

// interlude lets a user take a step in the middle of a procedure, half of the time.
func (e *estate) interlude() {
	if e.oneIn(2) {
		return
	}
	s := pick(e.run, pick(e.run, userSteps, revocations)...)
	if !s.atOnce || e.skew > time.Minute {
		e.steady()
	}
	e.avoidDeadlines()
	s.do(e.run)
	e.probe()
}

// pauseNodes pauses one node or all of them.
func (e *estate) pauseNodes() {
	e.setClocksRight()
	var paused []*entrance
	for _, m := range pick(e.run, e.nodes, []*member{e.anyNode()}) {
		e.breakIn(m, hangsForAll)
		paused = append(paused, &m.entrance)
	}
	e.pause(paused, e.healNodes)
}

func (e *estate) pauseGuard(g *guard) {
	e.cutOff(g, cut{fromNodes: true})
	e.pause([]*entrance{&g.entrance}, func() { e.reconnect(g) })
}

// pause makes the callers of partitioned processes wait too, and then delivers everything at once. That is all that
// others see of a paused process. Its own timers still fire, because virtual time is the same for all goroutines.
func (e *estate) pause(paused []*entrance, reconnect func()) {
	e.tell("    and so do its callers")
	resumed := make(chan struct{})
	e.locked(func() {
		for _, at := range paused {
			at.resumed = resumed
		}
	})
	if e.hasMajority() {
		e.avoidDeadlines()
		e.revokeSomething()
	}
	e.probe()
	time.Sleep(pick(e.run, 500*time.Millisecond, 2500*time.Millisecond, 4*time.Second, 12*time.Second))
	close(resumed)
	time.Sleep(pick(e.run, 0, 5*time.Millisecond)) // the calls come before or after the other messages
	reconnect()
}

func (e *estate) awaitResumption(at *entrance) {
	var resumed chan struct{}
	if e.locked(func() { resumed = at.resumed }); resumed != nil {
		<-resumed
	}
}
