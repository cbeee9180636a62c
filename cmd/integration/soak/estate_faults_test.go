//go:build linux && !race && !realtime

package soak_test

import (
	"slices"
	"time"

	"jeton/internal/testing/spec"
)

// faultSteps need no majority.
var faultSteps = []step{
	{name: "break a node", weight: 6, do: inEstate((*estate).breakNode), atOnce: true},
	{name: "break all nodes", weight: 3, do: inEstate((*estate).breakAllNodes), atOnce: true},
	{name: "damage a stopped node", weight: 3, do: inEstate((*estate).damageStoppedNode), atOnce: true, often: []string{"repair the nodes", "break a node", "revoke a token"}},
	{name: "partition a guard", weight: 8, do: withGuard((*estate).partitionGuard), atOnce: true, often: []string{"revoke a guard's token", "revoke a token", "revoke a caller's token"}},
	{name: "stop a guard", weight: 3, do: withGuard((*estate).stopGuard), atOnce: true},
	{name: "kill a guard", weight: 3, do: withGuard((*estate).killGuard), atOnce: true},
	{name: "partition a caller", weight: 3, do: inEstate((*estate).partitionCaller), atOnce: true, often: []string{"revoke a caller's token", "wait"}},
	{name: "set a clock wrong", weight: 2, do: inEstate((*estate).setClockWrong)},
	{name: "repair the nodes", weight: 8, do: inEstate((*estate).healNodes), atOnce: true},
	{name: "repair everything", weight: 3, do: inEstate((*estate).heal), atOnce: true},
}

// happen tells the model about a fault or a repair of nodes, and then carries it out. plan changes what the estate
// knows, and may be quicker than the processes.
func (e *estate) happen(text string, plan, act func()) { e.happenTo(e.guards, text, plan, act) }

// happenTo is happen for an event that can end the sessions of only these guards.
func (e *estate) happenTo(guards []*guard, text string, plan, act func()) {
	e.tell("%s", text)
	e.locked(func() {
		plan()
		e.shaken = forever
		for _, g := range guards {
			g.openGap()
		}
		for _, g := range e.guards {
			e.reassess(&g.entrance, g.server != nil && (g.host.cut.fromNodes || !e.hasMajority()), g.service)
		}
		for _, m := range e.nodes {
			e.reassess(&m.entrance, m.host.cut.fromNodes || !e.hasMajority(), "")
		}
		if e.troubled.IsZero() || !e.calmAt.IsZero() && time.Now().After(e.calmAt) {
			e.troubled = time.Now()
		}
		e.calmAt = time.Time{}
	})
	act()
	e.locked(func() {
		e.shaken = time.Now().Add(settling)
		for _, entrance := range e.entrances() {
			if entrance.readyAt.Equal(forever) {
				entrance.readyAt = e.shaken
			}
			if l := entrance.loss; l != nil && entrance.alone.IsZero() && entrance.process%2 == 0 {
				l.Found, entrance.loss = e.shaken, nil
			}
			e.closeGap(entrance)
		}
		if len(e.healthy()) == len(e.nodes) && !slices.ContainsFunc(e.guards, func(g *guard) bool { return !g.alone.IsZero() }) {
			e.calmAt = e.shaken
		}
	})
}

// openGap begins a gap, or prolongs the present one.
func (at *entrance) openGap() {
	if last := len(at.gaps) - 1; last >= 0 && !at.gaps[last].until.Before(time.Now()) {
		at.gaps[last].until = forever
		return
	}
	at.gaps = append(at.gaps, &gap{from: time.Now(), until: forever})
}

// closeGap lets a gap end, unless its cause lasts. A guard may ask any node that runs, also a partitioned one, and
// it replaces its fallback only when it has a lease.
func (e *estate) closeGap(at *entrance) {
	last := len(at.gaps) - 1
	misleads := func(m *member) bool { return !m.stopped && !m.alone.IsZero() }
	if last < 0 || !at.gaps[last].until.Equal(forever) || !at.alone.IsZero() || !at.host.isNode && slices.ContainsFunc(e.nodes, misleads) {
		return
	}
	at.gaps[last].until = latest(e.shaken, e.suspended)
}

// reassess notes that an entrance has lost the majority, or has found it again.
func (e *estate) reassess(at *entrance, alone bool, service string) {
	switch {
	case alone && at.alone.IsZero():
		if at.alone = time.Now(); at.alone.Before(at.readyAt) {
			at.known = nil
		}
		at.openGap()
		e.lose(at, service)
	case !alone && !at.alone.IsZero():
		at.alone, at.readyAt = time.Time{}, forever
	}
}

// lose records a reason for warnings. The service is that of a guard, and empty for a node.
func (e *estate) lose(at *entrance, service string) {
	if at.loss == nil {
		at.loss, e.lostAt = &spec.Loss{Service: service, Lost: time.Now(), Noticed: time.Now()}, time.Now()
		e.losses = append(e.losses, at.loss)
	}
}

func (e *estate) breakNode() {
	if healthy := e.healthy(); len(healthy) > 0 {
		e.setClocksRight()
		e.breakIn(pick(e.run, healthy...), e.random.IntN(6))
	}
}

// breakAllNodes breaks them in the same way, but nodes rarely fail together.
func (e *estate) breakAllNodes() {
	e.setClocksRight()
	way := pick(e.run, 0, 0, 1, 2, 4)
	for _, m := range e.healthy() {
		e.breakIn(m, way)
		time.Sleep(pick(e.run, 0, time.Second, 10*time.Second))
	}
}

// hangsForAll is the way to break a node in which the connections of nodes and guards hang.
const hangsForAll = 4

// These ways partition a node only from the other nodes.
const resetsForNodes, hangsForNodes = 3, 5

func (e *estate) breakIn(m *member, way int) {
	m.lagging = time.Now()
	if way < 2 {
		e.stopNode(m, way == 1)
		return
	}
	c := cut{fromNodes: true, fromClients: way%2 == 0, resets: way < 4}
	e.happen(m.name+map[bool]string{true: " is partitioned", false: " is partitioned from the other nodes"}[c.fromClients]+hangs(c), func() { m.host.setCut(c) }, func() {})
}

func hangs(c cut) string { return map[bool]string{false: ", and its connections hang"}[c.resets] }

func (e *estate) stopNode(m *member, crash bool) {
	e.happen(m.name+map[bool]string{true: " crashes", false: " shuts down gracefully"}[crash], func() {
		if m.stopped, m.process, m.known = true, m.process+1, nil; crash {
			e.lose(&m.entrance, "")
		}
	}, func() {
		if !crash {
			e.movingGuards(m.Stop)
			return
		}
		was := m.host.cut
		m.host.setCut(cut{true, true, true}) // so that it says no goodbye
		m.Drop()
		time.Sleep(time.Millisecond)
		m.host.setCut(was)
	})
}

// movingGuards allows for the moment in which the guards of a node that stops have no session.
func (e *estate) movingGuards(stop func()) {
	move := &spec.Loss{Lost: time.Now(), Noticed: time.Now()}
	e.locked(func() { e.moves = append(e.moves, move) })
	stop()
	e.locked(func() { move.Found = time.Now().Add(3 * time.Second) })
}

// healNodes reconnects the nodes, and starts those that are down.
func (e *estate) healNodes() {
	e.setClocksRight()
	if len(e.healthy()) < len(e.nodes) {
		e.bringUp("all nodes are repaired", e.nodes, e.startNodes)
		if m := e.damaged(); m != nil {
			e.awaitRecovery(m)
		}
	}
}

// bringUp reconnects nodes, and waits until those that start are ready.
func (e *estate) bringUp(text string, members []*member, start func()) {
	var unnoticed []*spec.Loss
	e.happen(text, func() {
		for _, m := range members {
			for _, l := range e.losses {
				if l.Service != "" && !m.lagging.IsZero() && l.Noticed.After(m.lagging.Add(-settling)) {
					unnoticed = append(unnoticed, l)
				}
			}
			m.host.setCut(cut{})
			m.stopped, m.diskAway, m.lagging, m.interrupted = false, false, time.Time{}, false
		}
	}, func() {
		start()
		e.cluster.WaitReady()
		e.locked(func() {
			for _, m := range members {
				m.process += m.process % 2
			}
			for _, l := range unnoticed {
				l.Noticed = time.Now()
			}
		})
	})
}

func (e *estate) heal() {
	e.healNodes()
	for _, g := range e.guards {
		e.reconnect(g)
	}
	e.reconnectCallers()
}

func (e *estate) reconnect(g *guard) {
	if g.server != nil && g.host.cut.fromNodes {
		e.happenTo([]*guard{g}, g.name+" is reconnected", func() { g.host.setCut(cut{}) }, func() {})
	}
}

func (e *estate) partitionGuard(g *guard) { e.cutOff(g, cut{fromNodes: true, resets: e.oneIn(2)}) }

func (e *estate) cutOff(g *guard, c cut) {
	e.happenTo([]*guard{g}, g.name+" is partitioned"+hangs(c), func() { g.host.setCut(c) }, func() {})
}

func (e *estate) stopGuard(g *guard) { e.end(g, false) }
func (e *estate) killGuard(g *guard) { e.end(g, true) }

// end ends a guard. A new one starts before the next step that waits for a steady cluster.
func (e *estate) end(g *guard, kill bool) {
	e.tell("%s %s", g.name, map[bool]string{true: "is killed", false: "shuts down gracefully"}[kill])
	server := g.server
	e.locked(func() {
		if kill || time.Now().Before(g.readyAt) || time.Now().Before(e.shaken) { // it may not have reached a node yet
			e.lose(&g.entrance, g.service)
		}
		g.process, g.server, g.alone, g.loss = g.process+1, nil, time.Time{}, nil
	})
	if kill {
		g.host.setCut(cut{fromNodes: true, resets: true})
	}
	server.Stop()
	g.host.setCut(cut{fromNodes: true, resets: true}) // what it has sent into a cut never arrives
}

// setClockWrong sets one clock of a healthy cluster, by less or by more than the nodes tolerate.
func (e *estate) setClockWrong() {
	if e.setClocksRight(); len(e.healthy()) == len(e.nodes) {
		e.setClock(e.anyNode(), pick(e.run, 4*time.Second, -4*time.Second, time.Hour, -time.Hour))
	}
}

func (e *estate) setClocksRight() {
	for _, m := range e.nodes {
		if m.ahead.Load() != 0 {
			e.setClock(m, 0)
		}
	}
}

// setClock waits until the nodes have compared their clocks. Until then, the node goes by the wrong one.
func (e *estate) setClock(m *member, ahead time.Duration) {
	e.tell("the clock of %s is %s ahead", m.name, ahead)
	leap := ahead - time.Duration(m.ahead.Load())
	e.locked(func() { e.skew = max(e.skew, leap.Abs()+time.Second) })
	if leap.Abs() > time.Minute {
		e.setReady(forever)
	}
	m.ahead.Store(int64(ahead))
	time.Sleep(settling)
	if leap.Abs() > time.Minute {
		e.locked(func() { e.skew, e.admitted, e.logsLost = 5*time.Second, nil, true }) // the audit log has the wrong times too
		e.setReady(time.Now().Add(settling))
	}
}
