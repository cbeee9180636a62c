package model

// applied notes that the leader has applied the revocation. Confirmations that members sent
// earlier count only in the wrong variant that keeps them.
func (b *barrier) applied(idx byte) {
	if b.phase != appended || b.idx != idx {
		*b = barrier{idx: idx}
	}
	b.phase = applied
}

// barrierActions lists the next actions of a leader's barriers. A replaced leader keeps
// running its own.
func (m *model) barrierActions(s *state, t int) {
	l := int(s.terms[t-1].leader) - 1
	for i := range s.terms[t-1].barriers {
		switch s.terms[t-1].barriers[i].phase {
		case appended:
			m.confirm(s, t, i)
		case applied:
			m.freeze(s, l, t, i)
			if m.wrong == askedBefore {
				m.confirm(s, t, i)
			}
		case running:
			m.confirm(s, t, i)
			m.finish(s, t, i)
		}
	}
}

// freeze records who may hold a lease, and for how long.
func (m *model) freeze(s *state, l, t, i int) {
	next := *s
	b := &next.terms[t-1].barriers[i]
	b.phase = running
	b.wait = m.holders & m.members(&s.srv[l], s.srv[l].n)
	for v := range m.servers {
		if has(b.wait, v) {
			b.left[v] = m.held(s, l, t, v)
		}
	}
	if m.wrong == noBarrier {
		b.wait = 0
	}
	m.emit(next, action{what: didFreeze, a: l, n: i})
}

// held returns how long the leader must assume that the server holds a lease. A replaced
// leader does not know what the next one has granted.
func (m *model) held(s *state, l, t, v int) byte {
	r := &s.terms[t-1]
	all := m.outstanding(&s.srv[l])
	if !s.leads(l, t) {
		if m.wrong == deposedForgets {
			return 0
		}
		return all
	}
	// The countdown started at the longest possible lease.
	left := countDown(r.earlierLeases, m.longestWithMargin()-all)
	if m.wrong == noReadyWait {
		left = 0
	}
	return max(left, r.grant[v])
}

// outstanding returns how long any lease may last, according to the leader's state.
func (m *model) outstanding(leader *server) byte {
	if leader.holds(shortenLease, leader.idx) && (leader.holds(longLeasesExpired, leader.idx) || m.wrong == shortenAtOnce) {
		return m.withMargin(m.shorterLease)
	}
	return m.longestWithMargin()
}

// confirm is a member's answer that its state contains the entry.
func (m *model) confirm(s *state, t, i int) {
	b := &s.terms[t-1].barriers[i]
	for v := range m.servers {
		srv := &s.srv[v]
		asked := has(b.wait, v) || b.phase != running && has(m.holders, v)
		if !asked || has(b.confirmed, v) || srv.nextEpoch != srv.epoch && m.wrong != confirmInRestore {
			continue
		}
		if !m.recalled(s, v) {
			continue
		}
		next := *s
		next.terms[t-1].barriers[i].confirmed |= bit(v)
		switch {
		case srv.idx >= b.idx:
			m.emit(next, action{what: didConfirm, a: v, n: i})
		case m.early && i == forDelete && b.phase == running:
			next.srv[v].refuses = true
			m.emit(next, action{what: didRefuse, a: v})
		}
	}
}

// finish answers the revocation.
func (m *model) finish(s *state, t, i int) {
	b := &s.terms[t-1].barriers[i]
	for v := range m.servers {
		if has(b.wait&^b.confirmed, v) && b.left[v] > 0 {
			return
		}
	}
	next := *s
	if i == forDelete {
		next.deleted = true
	} else {
		next.retirementDone = true
	}
	m.emit(next, action{what: didPass, a: int(s.terms[t-1].leader) - 1, n: i})
}
