package model

// revocation is the one revocation of the model of outages.
type revocation struct {
	stage    revocationStage
	answered byte // set of members
	listed   byte // set of sessions
	warning  byte // ticks until the time that the response named
}

type revocationStage byte

const (
	notBegun revocationStage = iota
	committed
	polling // the barrier has passed
	answered
)

// revoke takes the next step of the revocation. It waits for nobody, which is the worst case.
func (m *outageModel) revoke(from *outageState) {
	s := *from
	switch s.revocation.stage {
	case notBegun:
		s.revocation.stage, s.committed.revoked = committed, true
		if m.lowers {
			m.setOutage(&s.committed, 0)
		}
		m.emit(s, revocationCommitted, 0)
	case committed:
		s.revocation.stage = polling
		for v := range m.nodes {
			n := &s.nodes[v]
			n.leased = n.leased && n.state.revoked // which the first model shows
		}
		m.emit(s, barrierPasses, 0)
	case polling:
		for v := range m.nodes {
			m.listGuards(s, v)
		}
		m.respond(s)
	case answered:
	}
}

// listGuards is a member's answer to the revocation's node.
func (m *outageModel) listGuards(s outageState, v int) {
	n, r := &s.nodes[v], &s.revocation
	if has(r.answered, v) || n.removed || !n.state.revoked && m.wrong != laggingAnswers {
		return
	}
	r.answered |= bit(v)
	for k, row := range n.state.guards {
		if row.exists && int(row.node) == v && m.mayLack(m.sweep(&s, k), row) {
			r.listed |= bit(k)
		}
	}
	m.emit(s, memberAnswers, v)
}

func (m *outageModel) mayLack(se *outageSession, row guardRow) bool {
	switch {
	case se.stage == lost && m.wrong == restartHidesGuards:
		return row.vanished
	case se.stage == ended:
		return m.wrong != endedNotListed
	}
	return se.stage != open || se.recalled && m.wrong != recallNotListed
}

func (m *outageModel) respond(s outageState) {
	l, r, warning := &s.committed, s.revocation, byte(0)
	for v := range m.nodes {
		if !has(r.answered, v) && !l.nodes[v].dead {
			warning = max(warning, m.nodeTime(l, v))
		}
	}
	for k, row := range l.guards {
		if !row.dead && (has(r.listed, k) || !has(r.answered, int(row.node)) && m.wrong != guardsOfSilentNode) {
			warning = max(warning, m.guardTime(l, k))
		}
	}
	if l.withdrawn && (l.remembered == 0 || m.wrong == presentRulesOnly) {
		warning = 0
	}
	warning = max(warning, l.inherited)
	s.revocation = revocation{stage: answered, warning: warning}
	if warning == 0 {
		m.emit(s, answeredPlainly, 0)
	} else {
		m.emit(s, answeredWithWarning, 0)
	}
}

// admit judges an admission of the token by a node or the guard.
func (m *outageModel) admit(s *outageState, what event, who int, learned bool) {
	switch r := s.revocation; {
	case learned:
		what = brokeLearned
	case what == guardAdmits && s.guard.excused, what == nodeAdmits && has(s.excused, who):
	case r.stage == answered && r.warning == 0:
		what = brokeWarning
	}
	m.emit(*s, what, who)
}
