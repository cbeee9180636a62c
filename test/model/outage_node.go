package model

// outageNode is a node that may be cut off at any time, for any time.
type outageNode struct {
	state    ledger // what it has applied
	leased   bool   // its lease may still be valid
	leaseAge byte   // ticks since it asked for the last one in this epoch
	learned  bool   // it has obtained a lease since the revocation was answered
	wrote    bool   // this process has applied a row that it proposed
	leaving  bool   // it decides nothing until it has applied a newer row, but its guards may
	removed  bool
	late     write
}

// write is a command of a node on its way to the log.
type write struct {
	kind writeKind
	row  nodeRow
}

type writeKind byte

const (
	noWrite writeKind = iota
	stillRunning
	hasStopped
)

func (m *outageModel) nodeActions(s *outageState, v int) {
	if m.decides(&s.nodes[v], v) {
		m.admit(s, nodeAdmits, v, s.nodes[v].learned)
	}
	if int(s.restarts) < m.restarts {
		m.restart(*s, v)
	}
	if s.nodes[v].removed {
		return
	}
	m.catchUp(*s, v)
	if s.revocation.stage == answered { // later writes change no warning
		return
	}
	m.writeRow(*s, v)
	m.commitLate(*s, v)
	m.markVanished(*s, v)
	if m.removes {
		m.remove(*s, v)
	}
	if m.leaves && s.nodes[v].wrote && s.nodes[v].late.kind == noWrite {
		m.leave(*s, v)
	}
}

// decides reports whether the node admits the token without a lease.
func (m *outageModel) decides(n *outageNode, v int) bool {
	l := &n.state
	switch {
	case l.revoked, l.withdrawn, n.leaving, !has(m.deciders, v), n.leaseAge >= l.outage && m.wrong != leaseAgeIgnored:
		return false
	case !l.nodes[v].exists:
		return m.wrong == nodeWithoutRow
	case !n.wrote:
		return m.wrong == inheritsRow
	}
	return m.afterHorizon(l.nodes[v], l.outage) > 0 || m.wrong == horizonIgnored
}

// apply brings a node up to date. It keeps only the rows that it reads.
func (s *outageState) apply(v int) {
	l := s.committed
	l.earlier, l.remembered, l.nodes = 0, 0, [maxOutageNodes]nodeRow{}
	l.nodes[v] = s.committed.nodes[v]
	for k, row := range l.guards {
		if int(row.node) != v {
			l.guards[k] = guardRow{}
		}
	}
	s.nodes[v].state = l
}

func (m *outageModel) catchUp(s outageState, v int) {
	s.apply(v)
	n := &s.nodes[v]
	if has(m.deciders, v) { // for a guard, it is worse if the node has a lease
		m.emit(s, nodeApplies, v)
		n.leaseAge, n.learned = 0, s.revocation.stage == answered
	}
	n.leased = has(m.lenders, v)
	m.emit(s, nodeLeases, v)
}

func (m *outageModel) writeRow(s outageState, v int) {
	w := write{stillRunning, nodeRow{exists: true, changed: s.nodes[v].state.changed}}
	if m.lateWrites && s.nodes[v].late.kind == noWrite {
		delayed := s
		delayed.nodes[v].late = w
		m.emit(delayed, nodeProposes, v)
	}
	m.commit(&s.committed, v, w)
	m.emit(s, nodeWrites, v)
	s.apply(v)
	s.nodes[v].wrote, s.nodes[v].leaving = true, false
	m.emit(s, nodeSeesWrite, v)
}

func (m *outageModel) commitLate(s outageState, v int) {
	if w := s.nodes[v].late; w.kind != noWrite {
		s.nodes[v].late = write{}
		m.commit(&s.committed, v, w)
		m.emit(s, lateWriteLands, v)
	}
}

// commit applies a node's write, which may be older than its row.
func (m *outageModel) commit(l *ledger, v int, w write) {
	switch row := &l.nodes[v]; {
	case w.kind == hasStopped && (row.age > w.row.age || m.wrong == lateStopCounts):
		m.deleteNodeRow(l, v)
	case w.kind == hasStopped:
	case !row.exists || m.wrong == horizonShrinks:
		*row = w.row
	default:
		row.age, row.changed = min(row.age, w.row.age), row.changed || w.row.changed
	}
}

// restart sets a node's state back to the oldest one that would let it decide. A restore leaves it its
// sessions, and a restart does not.
func (m *outageModel) restart(s outageState, v int) {
	s.restarts++
	n := &s.nodes[v]
	n.leased, n.state = false, ledger{outage: m.outage, nodes: n.state.nodes}
	if m.wrong != restartDecides {
		n.leaseAge = longAgo
	}
	m.emit(s, nodeRestores, v)
	for k := range s.sessions {
		if se := &s.sessions[k]; se.stage != closed && int(se.node) == v {
			*se = outageSession{stage: lost}
		}
	}
	n.wrote = false
	m.emit(s, nodeRestarts, v)
	if m.lateWrites && n.late.kind == noWrite {
		n.late = write{kind: hasStopped}
		m.emit(s, nodeStops, v)
	}
}

// leave keeps the node's state, lease and sessions. If it is not removed, it writes a new row later.
func (m *outageModel) leave(s outageState, v int) {
	s.nodes[v].leaving, s.nodes[v].late = m.wrong != decidesAfterLeave, write{kind: hasStopped}
	m.emit(s, nodeLeaves, v)
}

func (m *outageModel) remove(s outageState, v int) {
	s.nodes[v].removed = true
	if m.wrong == removalDeletesRows {
		s.committed.nodes[v] = nodeRow{}
	}
	m.emit(s, nodeRemoved, v)
}

func (m *outageModel) markVanished(s outageState, v int) {
	for k, row := range s.committed.guards {
		stage := s.sessions[k].stage
		if row.exists && int(row.node) == v && !row.vanished && (stage == closed || stage == lost) {
			next := s
			next.committed.guards[k].vanished = true
			m.emit(next, guardVanishes, v)
		}
	}
}
