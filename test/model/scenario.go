package model

// scenario is the size of one search: the servers, and what may happen.
type scenario struct {
	name    string
	servers int
	voters  byte // set of servers at the start
	// holders are the servers that ask for leases and serve requests. Questions of the other
	// servers would not change anything for them.
	holders byte
	twins   [2]int // two interchangeable servers; equal: none
	terms   int

	lease        byte // ticks
	margin       byte
	shorterLease byte // the shortened lease; 0: it is never shortened
	slow         byte // servers whose clock may miss one tick
	fast         byte // servers whose clock may count one tick twice

	creates  int // 0: the token exists at the start
	deletes  int
	restores int
	early    bool // a member may refuse the token before it has applied the delete
	removes  bool // the target is removed
	enters   bool // the target, not a member at the start, is added
	target   int
	// counter: the epoch in a question comes from a counter that grows when a restore begins.
	// Otherwise it is that of the state.
	counter bool

	guardLease   byte // ticks; 0: there is no guard. Any holder may lend to it.
	guardMargin  byte
	slowGuard    bool // the guard's clock may miss one tick
	restarts     int  // of the lender
	endsSessions bool // at any time, as after an overdue recall or a change of the service

	// noShortcuts disables the shortcuts of the search, which then takes ten times as long.
	noShortcuts bool
}

const (
	serverA = iota
	serverB
	serverC
	serverD
)

func set(servers ...int) byte {
	all := byte(0)
	for _, v := range servers {
		all |= bit(v)
	}
	return all
}

// variant is one way of getting the protocol wrong. The zero variant is the right protocol.
type variant string

const (
	noBarrier            variant = "no barrier"
	absentAtOnce         variant = "a delete of an absent token is answered at once"
	noReadyWait          variant = "no wait for the leases of earlier leaders"
	askedBefore          variant = "a confirmation from before the leader applied the delete counts"
	joinInFlight         variant = "a request joins a round that its node has under way"
	joinAtLeader         variant = "a question joins a round that the leader has under way"
	noConfirmation       variant = "a leader answers without asking the voters"
	nonVotersCount       variant = "answers of non-voters count"
	lateAnswers          variant = "answers to an earlier round count"
	noOwnTerm            variant = "a leader answers before it has applied an entry of its own term"
	grantAfterIndex      variant = "the grant is recorded after the index was read"
	startAtReply         variant = "a lease begins when the answer arrives"
	twoHandles           variant = "epoch and index are compared with different states"
	noEpoch              variant = "no epoch"
	epochNotCompared     variant = "the look-up does not compare the epoch"
	lookFirst            variant = "the look-up comes before the test of the lease"
	missUnderLease       variant = "a miss under a lease is a 401"
	noMargin             variant = "no margin for the clocks"
	wildClocks           variant = "clocks drift by more than the margin"
	ownStateOnly         variant = "a create is answered before the leader has applied it"
	notRetired           variant = "a server is removed without being retired"
	retireWithoutBarrier variant = "a retirement does not wait for the barrier"
	retiredKeepsLease    variant = "a retired server confirms and keeps its lease"
	grantRetired         variant = "a leader grants a lease to a retired server"
	grantUncommitted     variant = "a lease for a server of an uncommitted configuration"
	shortenAtOnce        variant = "a shorter lease counts at once"
	deposedForgets       variant = "a replaced leader assumes that there are no leases"
	configIgnored        variant = "a round counts although the configuration changed"
	confirmInRestore     variant = "a member confirms during a restore"

	confirmsBeforeGuard variant = "a lender confirms before its guard has"
	outlastsLender      variant = "a guard's lease outlasts the lender's"
	restartForgets      variant = "a restarted lender forgets that it lent"
	stampIgnored        variant = "a guard caches a yes that a recall has overtaken"
	cachesAnyYes        variant = "a guard caches a yes from a lagging second node"
	lendsUnverified     variant = "a yes is lent without a check against the swept state"
	sweepsOlderState    variant = "a lender sweeps with an older state after a restore"
	untilShrinks        variant = "a renewal without a lease shortens the lender's record"
	lateRecallDropped   variant = "a recall is not sent after its deadline"
	guardStartsAtReply  variant = "a guard's lease begins when the response arrives"
	noGuardMargin       variant = "no margin for the guard's clock"
	retiredKeepsSession variant = "a retired lender confirms and keeps its sessions"
)

// model is a scenario with the right protocol or with one wrong variant.
type model struct {
	scenario
	wrong variant
	base  byte // entries in the log at the start
	out   []successor
	did   actionSet // the kinds of actions that were taken
}

type successor = transition[state, action]

func newModel(sc scenario, wrong variant) *model {
	if wrong == noMargin {
		sc.margin = 0
	}
	if wrong == noGuardMargin {
		sc.guardMargin = 0
	}
	return &model{scenario: sc, wrong: wrong}
}

// start returns the state in which A leads term 1 and every server has applied everything.
func (m *model) start() state {
	var s state
	s.com[0] = makeEntry(noop, 1)
	s.ncom = 1
	if m.creates == 0 {
		s.com[1] = makeEntry(createToken, 1)
		s.ncom, s.created = 2, true
	}
	m.base = s.ncom
	for v := range m.servers {
		if m.enters && v == m.target {
			continue
		}
		s.srv[v] = server{term: 1, n: s.ncom, log: s.com, idx: s.ncom}
	}
	s.terms[0] = leaderTerm{leader: serverA + 1, ready: true}
	s.began = 1
	return s
}

// emit adds a successor.
func (m *model) emit(s state, a action) {
	m.normalize(&s)
	m.did[a.what] = true
	m.out = append(m.out, successor{s, a})
}

// normalize clears what can no longer matter.
func (m *model) normalize(s *state) {
	for t := 1; t <= int(s.began); t++ {
		r := &s.terms[t-1]
		v := int(r.leader) - 1
		if int(s.srv[v].term) != t {
			r.ready, r.earlierLeases, r.longerLeases, r.round = false, 0, 0, round{}
			r.grant = [maxServers]byte{}
			m.forgetQuestions(s, t)
		} else if m.deposed(s, v, t) && !(r.round.on && m.canReachMajority(s, v, t, r.round.yes)) {
			r.round = round{}
			m.forgetQuestions(s, t)
		}
		if s.deleted {
			r.barriers[forDelete] = barrier{}
		}
		if s.retirementDone {
			r.barriers[forRetirement] = barrier{}
		}
	}
	done := m.barriersDone(s) && !m.noShortcuts
	for t := range s.began {
		if r := &s.terms[t]; done {
			r.earlierLeases, r.longerLeases, r.grant = 0, 0, [maxServers]byte{}
		}
	}
	for v := range m.servers {
		srv := &s.srv[v]
		srv.slipped = srv.slipped && !done
		if srv.lease.left == 0 {
			srv.lease = lease{}
		}
		srv.refuses = srv.refuses && srv.token()
		if done {
			srv.quiet = 0
		}
	}
	if done {
		s.guard.slipped, s.session.until, s.session.deadline = false, 0, 0
	}
}

// barriersDone reports whether no barrier matters any longer. Then recorded grants and
// differences between clocks do not matter either.
func (m *model) barriersDone(s *state) bool { return s.deleted || m.deletes == 0 }

// forgetQuestions drops the questions that a leader will never answer.
func (m *model) forgetQuestions(s *state, t int) {
	for v := range m.servers {
		q := &s.srv[v].q
		if int(q.term) == t && (q.stage == waiting || q.stage == attached || q.stage == grantPending) {
			*q = question{}
			m.loseQuestion(s, v)
		}
	}
}

// loseQuestion makes the request wait for the next question.
func (m *model) loseQuestion(s *state, v int) {
	if s.req.stage == needsRound && int(s.req.node) == v {
		s.req.joined = false
	}
}
