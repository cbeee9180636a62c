package model

// One guard caches the token. A request that it passes to a node is a request at that node,
// which the scenarios without a guard check.

// theGuard stands for the guard where a server's number is expected. Its name is G.
const theGuard = 'G' - 'A'

// guard is a guard, with the messages that are on their way to it.
type guard struct {
	lender  byte // the server that has its session, plus 1; 0: none
	lease   byte // ticks; 0: no lease
	cached  bool // the token is in its cache
	seq     byte // of the last recall that it processed
	slipped bool // its clock has drifted by one tick

	renewal renewal
	yes     yes
}

// renewal is the guard's long poll. It reaches the lender at once, because a delay on the way
// there only shortens the guard's lease.
type renewal struct {
	stage  stage // idle, waiting or replied
	age    byte  // ticks since it was sent, on the guard's clock
	held   byte  // ticks since it arrived, on the lender's clock
	length byte  // of the lease in the response
	seq    byte  // of the last recall in the response
}

// yes is a response that accepts the token and that the guard may cache.
type yes struct {
	sent  bool
	stamp byte // the session's recall sequence when the yes was lent
}

// guardActions lists what the guard and its lender may do next.
func (m *model) guardActions(s *state) {
	m.openSession(s)
	if s.guard.lender == 0 {
		return
	}
	m.lenderActions(s, int(s.guard.lender)-1)
	m.poll(s)
	m.installGuardLease(s)
	m.cache(s)
	m.admit(s)
}

// openSession drops the session, the cache and the lease, as after a failed poll, and opens a
// new session. The previous lender forgets its session at once, which only shortens its waits.
func (m *model) openSession(s *state) {
	for v := range m.servers {
		if has(m.holders, v) {
			next := *s
			next.guard = guard{lender: byte(v) + 1, slipped: s.guard.slipped}
			next.session = session{open: true}
			m.emit(next, action{what: didOpen, a: v})
		}
	}
}

// poll sends a renewal, which confirms the recalls that the guard has processed.
func (m *model) poll(s *state) {
	if s.guard.renewal.stage != idle || !s.session.open {
		return
	}
	next := *s
	next.guard.renewal.stage = waiting
	if s.guard.seq == s.session.seq {
		next.session.deadline = 0
	}
	m.emit(next, action{what: didPoll, n: int(s.guard.seq)})
}

// installGuardLease drops what the response recalls, and then starts to use its lease.
func (m *model) installGuardLease(s *state) {
	r := s.guard.renewal
	if r.stage != replied {
		return
	}
	next := *s
	g := &next.guard
	if r.seq > g.seq {
		g.seq, g.cached = r.seq, false
	}
	if m.wrong == guardStartsAtReply {
		r.age = 0
	}
	g.lease, g.renewal = max(g.lease, countDown(r.length, r.age)), renewal{}
	m.emit(next, action{what: didBorrow, n: int(g.lease)})
}

// cache stores a yes, unless a recall has overtaken it.
func (m *model) cache(s *state) {
	if y := s.guard.yes; y.sent && (y.stamp >= s.guard.seq || m.wrong == stampIgnored) {
		next := *s
		next.guard.cached, next.guard.yes = true, yes{}
		m.emit(next, action{what: didCache})
	}
}

// admit decides a request from the cache, in the same step in which the request begins.
func (m *model) admit(s *state) {
	switch {
	case s.guard.lease == 0 || !s.guard.cached:
	case s.deleted:
		m.emit(*s, action{what: brokeRevocation, a: theGuard})
	default:
		m.emit(*s, action{what: didAdmit})
	}
}

// elapse advances the guard's clock and its lender's by the given ticks.
func (g *guard) elapse(own, lenders, longest byte) {
	g.lease = countDown(g.lease, own)
	if g.renewal.stage != idle {
		g.renewal.age = min(g.renewal.age+own, 2*longest) // a lease includes the hold
	}
	if g.renewal.stage == waiting {
		g.renewal.held = min(g.renewal.held+lenders, longest)
	}
}
