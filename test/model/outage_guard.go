package model

// outageSession is what a node knows about one session of the guard.
type outageSession struct {
	stage    sessionStage
	node     byte
	revoked  bool // the newest state that was swept refuses the token
	changed  bool // the terms are from after the change of outage
	lent     bool
	recalled bool // and not confirmed
}

type sessionStage byte

const (
	closed sessionStage = iota
	open
	ended // it gets no further lease or loan, and is not swept
	lost  // by a restart
)

// outageGuard is the guard. Sessions are numbered from 1 here, and 0 is none.
type outageGuard struct {
	session byte
	carried bool // the session's node has checked the callers of the fallback

	source byte // the session that filled the cache, which is the fallback if that is not the present one
	cached bool
	left   byte // ticks of outage time

	unused   byte // set of sessions whose rows it wants deleted
	covered  bool // its last lease covered the revocation
	learned  bool // it has obtained a lease since the revocation was answered
	excused  bool // it was declared dead, and has had no lease from a node that knows that
	response leaseResponse
}

// leaseResponse is on its way to the guard.
type leaseResponse struct {
	sent, recalls    bool
	covered, learned bool
	declared         bool // its node knew of the declaration
	left             byte
}

func (m *outageModel) guardActions(s *outageState) {
	g := &s.guard
	if g.cached && (g.left > 0 || g.learned) {
		m.admit(s, guardAdmits, theGuard, g.learned)
	}
	for v := range m.nodes {
		if m.sessions > 0 && m.decides(&s.nodes[v], v) && (!g.covered || m.wrong == olderNodeBelieved) {
			m.admit(s, guardAsks, theGuard, g.learned)
		}
		if g.session == 0 && int(s.opened) < m.sessions && has(m.lenders, v) && !s.nodes[v].removed {
			m.open(*s, v)
		}
	}
	if s.revocation.stage != answered {
		m.forget(*s)
		for k := range s.sessions {
			m.giveUp(*s, k)
		}
	}
	if g.session != 0 {
		m.fail(*s)
		m.useLease(*s)
		m.sessionActions(*s, int(g.session)-1)
	}
}

// sessionActions lists the exchanges between the guard and the node of its session.
func (m *outageModel) sessionActions(s outageState, k int) {
	se, g := m.sweep(&s, k), &s.guard
	v := int(se.node)
	if se.stage == ended && se.changed != s.nodes[v].state.changed {
		*g = outageGuard{unused: g.unused | sessionSet(g.session) | sessionSet(g.source), covered: g.covered, learned: g.learned, excused: g.excused}
		m.emit(s, termsChange, v)
	}
	if se.stage != open || !s.nodes[v].leased {
		return
	}
	m.sendLease(s, k)
	switch {
	case g.source != g.session && !g.carried:
		se.lent = g.cached && !se.revoked
		g.carried, g.cached = true, se.lent || g.cached && m.wrong == carriedUnconfirmed
		m.emit(s, callersCarried, v)
	case g.source != g.session:
	case !se.revoked:
		se.lent, g.cached = true, true
		m.emit(s, tokenLent, v)
	case se.recalled && !g.cached:
		se.recalled = false
		m.emit(s, recallConfirms, v)
	}
}

// sessionSet returns the set with a session that is numbered from 1.
func sessionSet(number byte) byte { return 1 << number >> 1 }

// sweep brings a session up to its node's state, and returns it.
func (m *outageModel) sweep(s *outageState, k int) *outageSession {
	se := &s.sessions[k]
	switch l := &s.nodes[se.node].state; {
	case se.stage != open:
	case l.changed && !se.changed:
		*se = outageSession{stage: ended, node: se.node}
	case l.revoked, l.withdrawn:
		se.revoked, se.recalled, se.lent = true, se.recalled || se.lent, false
	}
	return se
}

func (m *outageModel) open(s outageState, v int) {
	k, g := s.opened, &s.guard
	if outage := s.committed.outage; outage > 0 {
		s.committed.guards[k] = guardRow{exists: true, node: byte(v), outage: outage}
	}
	s.apply(v)
	s.sessions[k] = outageSession{stage: open, node: byte(v), revoked: s.committed.revoked || s.committed.withdrawn, changed: s.committed.changed}
	s.opened++
	g.session = s.opened
	if m.wrong == forgetsAtOpen {
		g.unused |= sessionSet(g.source)
	}
	m.emit(s, sessionOpens, v)
}

// fail ends the session at the guard. Its node may not notice.
func (m *outageModel) fail(s outageState) {
	g := &s.guard
	if g.session != g.source {
		g.unused |= sessionSet(g.session)
		if m.wrong == reconnectExtends {
			g.left = m.outage
		}
	}
	g.session, g.carried, g.response = 0, false, leaseResponse{}
	m.emit(s, sessionFails, 0)
}

// giveUp ends a session at its node. The guard may not notice.
func (m *outageModel) giveUp(s outageState, k int) {
	se := &s.sessions[k]
	v := int(se.node)
	if se.stage == open && se.recalled {
		*se = outageSession{stage: ended, node: se.node, changed: se.changed}
		m.emit(s, sessionEnded, v)
	}
	if se.stage == open || se.stage == ended {
		*se = outageSession{}
		m.emit(s, sessionDropped, v)
	}
}

func (m *outageModel) sendLease(s outageState, k int) {
	se := s.sessions[k]
	l := &s.nodes[se.node].state
	if s.guard.response.sent || l.guards[k].dead && m.wrong != declaredIsRenewed {
		return
	}
	left := m.guardTime(l, k)
	if !l.guards[k].exists && m.wrong == timeWithoutRow {
		left = m.afterHorizon(l.nodes[se.node], l.outage)
	}
	if !s.nodes[se.node].wrote {
		left = 0
	}
	s.guard.response = leaseResponse{sent: true, recalls: se.recalled, covered: l.revoked, learned: s.revocation.stage == answered, declared: l.declared, left: left}
	m.emit(s, leaseSent, int(se.node))
}

// useLease processes a response. In a new session, the same step replaces the fallback.
func (m *outageModel) useLease(s outageState) {
	g, r := &s.guard, s.guard.response
	if !r.sent || g.source != g.session && !g.carried {
		return
	}
	if g.source != g.session {
		g.unused |= sessionSet(g.source)
		g.source, g.carried = g.session, false
	}
	g.cached, g.excused = g.cached && !r.recalls, g.excused && !r.declared
	g.left, g.covered, g.learned, g.response = r.left, r.covered, g.learned || r.learned, leaseResponse{}
	m.emit(s, leaseUsed, 0)
}

func (m *outageModel) forget(s outageState) {
	if s.guard.unused == 0 {
		return
	}
	for k := range s.committed.guards {
		if has(s.guard.unused, k) {
			s.committed.guards[k], s.sessions[k] = guardRow{}, outageSession{}
		}
	}
	s.guard.unused = 0
	m.emit(s, rowsForgotten, 0)
}
