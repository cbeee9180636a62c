package model

// session is what the lender knows about the guard.
type session struct {
	open     bool // false after it has ended, and after a restart
	revoked  bool // the newest state that was swept lacks the token
	lent     bool // the token is on loan
	seq      byte // of the last recall
	until    byte // ticks until the guard's lease has expired
	deadline byte // ticks for which an unconfirmed recall delays the lender's confirmations
}

// lenderActions lists what the server does that has the guard's session.
func (m *model) lenderActions(s *state, v int) {
	m.restart(s, v)
	swept := *s
	swept.session = m.swept(s, v)
	if swept.session != s.session {
		m.emit(swept, action{what: didSweep, a: v})
	}
	if swept.session.open {
		m.renew(swept, v)
		m.lend(swept, v)
	}
	if swept.session.open && m.endsSessions {
		swept.session.end()
		m.emit(swept, action{what: didEnd, a: v})
	}
	if m.wrong == cachesAnyYes && s.session.revoked {
		m.laggingYes(s)
	}
}

// swept returns the session after a sweep with the lender's current state.
func (m *model) swept(s *state, v int) session {
	se, srv := s.session, &s.srv[v]
	if !se.open {
		return se
	}
	if srv.retired && m.wrong != retiredKeepsSession {
		se.end()
		return se
	}
	se.revoked = !srv.token() || se.revoked && m.wrong != sweepsOlderState
	if se.revoked && se.lent {
		se.lent, se.seq, se.deadline = false, se.seq+1, se.until
	}
	return se
}

// renew responds to a renewal, in a state that was just swept.
func (m *model) renew(s state, v int) {
	r, se, srv := &s.guard.renewal, &s.session, &s.srv[v]
	if r.stage != waiting {
		return
	}
	own := srv.lease.left
	if srv.lease.epoch != srv.epoch {
		own = 0
	}
	until := min(m.guardLease, own)
	if m.wrong == outlastsLender && own > 0 {
		until = m.guardLease
	}
	// The guard keeps its previous lease if this response is lost.
	if until > se.until || m.wrong == untilShrinks {
		se.until = until
	}
	if until > 0 {
		r.length = countDown(r.held+until, m.guardMargin)
	}
	if se.deadline > 0 || m.wrong != lateRecallDropped {
		r.seq = se.seq
	}
	r.stage, r.held = replied, 0
	m.emit(s, action{what: didRenew, a: v, n: int(r.length), b: int(r.seq)})
}

// lend registers a yes, in a state that was just swept. The lender may have decided on the yes
// at any earlier time, so this step needs no lease.
func (m *model) lend(s state, v int) {
	if !s.session.revoked || m.wrong == lendsUnverified && !s.deleted && s.session.seq == 0 {
		s.session.lent = true
		s.guard.yes = yes{sent: true, stamp: s.session.seq}
		m.emit(s, action{what: didLend, a: v, n: int(s.session.seq)})
	}
}

// laggingYes is a yes from a server that is behind the lender. It is correct as long as the
// delete has not been answered, and only a wrong variant caches it.
func (m *model) laggingYes(s *state) {
	for v := range m.servers {
		if s.srv[v].token() && !s.deleted {
			next := *s
			next.guard.yes = yes{sent: true, stamp: s.guard.seq}
			m.emit(next, action{what: didLag, a: v})
		}
	}
}

// restart makes the lender lose its lease and the session. The guard does not notice. A leader
// keeps its term, which allows more than a real restart does.
func (m *model) restart(s *state, v int) {
	if int(s.restarts) == m.restarts {
		return
	}
	next := *s
	next.restarts++
	next.session = session{}
	m.dropRound(&next, v)
	srv := &next.srv[v]
	srv.lease, srv.q = lease{}, question{}
	if m.wrong != restartForgets {
		srv.quiet = m.guardLease
	}
	m.emit(next, action{what: didRestart, a: v})
}

// recalled reports whether the server's loans allow it to confirm what it has applied.
func (m *model) recalled(s *state, v int) bool {
	if int(s.guard.lender) == v+1 {
		waits := s.session.deadline > 0 && m.wrong != confirmsBeforeGuard
		if waits || m.swept(s, v) != s.session {
			return false
		}
	}
	return s.srv[v].quiet == 0
}

// end recalls everything. The guard gets no further lease or loan, and confirms by leaving.
func (se *session) end() { *se = session{deadline: se.until} }

func (se *session) elapse(n byte) {
	se.until, se.deadline = countDown(se.until, n), countDown(se.deadline, n)
}
