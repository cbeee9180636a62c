package model

// tick advances every clock by one, except that one clock may miss the tick and another may
// count it twice. Each does so once at most, which is more drift than the protocol allows for
// the length of a lease.
func (m *model) tick(s *state) {
	for slow := -1; slow < m.servers; slow++ {
		if slow >= 0 && !m.maySlip(s, m.slow, slow) {
			continue
		}
		for fast := -1; fast < m.servers; fast++ {
			if fast >= 0 && (!m.maySlip(s, m.fast, fast) || fast == slow) {
				continue
			}
			m.emit(m.ticked(*s, slow, fast), action{what: didTick, a: slow, b: fast})
		}
	}
	if m.slowGuard && !s.guard.slipped && (!m.barriersDone(s) || m.noShortcuts) {
		m.emit(m.ticked(*s, theGuard, -1), action{what: didTick, a: theGuard, b: -1})
	}
}

func (m *model) maySlip(s *state, who byte, v int) bool {
	return has(who, v) && (!m.barriersDone(s) || m.noShortcuts) && (!s.srv[v].slipped || m.wrong == wildClocks)
}

func (m *model) ticked(s state, slow, fast int) state {
	var by [maxServers]byte
	for v := range m.servers {
		by[v] = 1
		switch v {
		case slow:
			by[v], s.srv[v].slipped = 0, true
		case fast:
			by[v], s.srv[v].slipped = 2, true
		}
		srv := &s.srv[v]
		srv.lease.left = countDown(srv.lease.left, by[v])
		srv.quiet = countDown(srv.quiet, by[v])
		if srv.q.stage != idle {
			srv.q.age = min(srv.q.age+by[v], m.lease-m.margin)
		}
	}
	for t := range s.began {
		s.terms[t].elapse(by[s.terms[t].leader-1])
	}
	if g := &s.guard; g.lender != 0 {
		own := byte(1)
		if slow == theGuard {
			own, g.slipped = 0, true
		}
		g.elapse(own, by[g.lender-1], m.guardLease)
		s.session.elapse(by[g.lender-1])
	}
	return s
}

func (r *leaderTerm) elapse(n byte) {
	r.earlierLeases, r.longerLeases = countDown(r.earlierLeases, n), countDown(r.longerLeases, n)
	for v := range r.grant {
		r.grant[v] = countDown(r.grant[v], n)
	}
	for i := range r.barriers {
		for v := range r.barriers[i].left {
			r.barriers[i].left[v] = countDown(r.barriers[i].left[v], n)
		}
	}
}
