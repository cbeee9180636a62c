package model

import (
	"hash/maphash"
	"strings"
)

const (
	maxOutageNodes = 2
	maxSessions    = 3
	// longAgo is the age of something that has never happened, or can no longer matter.
	longAgo = 100
)

// outageScenario is the size of one search of outages. It has one service and one token. A majority
// that the model does not show commits every write that reaches it, and answers the revocation.
type outageScenario struct {
	name     string
	nodes    int
	deciders byte // set of nodes that decide without a lease
	lenders  byte // set of nodes at which the guard opens sessions
	sessions int  // that the guard may open; 0: there is no guard

	outage byte // ticks
	ahead  byte // ticks from the writing of a node's row to its horizon

	changes   bool // outage may become changedTo
	changedTo byte
	// lowers: the revocation is no delete, but sets outage to zero.
	lowers bool

	restarts   int  // also stops in order, and restores of an old snapshot
	removes    bool // a node may be removed while it is cut off
	lateWrites bool // a node's write may be committed after its later ones
	leaves     bool // a node may be asked to leave, which may then fail
	// recovers: before the revocation, a new cluster may be made from the state that any node has.
	recovers bool
	// withdraws: before the revocation, the rule or the role that admits the token may be taken away.
	withdraws bool
	// declares: before the revocation, somebody may declare the guard or a removed node dead, although it is not.
	declares bool
}

// The ways of getting outages wrong.
const (
	nodeWithoutRow     variant = "a node decides without a row"
	horizonIgnored     variant = "outage time counts from after the horizon"
	leaseAgeIgnored    variant = "outage time counts from the horizon alone"
	restartDecides     variant = "a node decides from an older state after a restart or a restore"
	horizonShrinks     variant = "a late write moves the horizon back"
	lateStopCounts     variant = "a late write of a stopped process deletes the row of the next"
	inheritsRow        variant = "a process decides by the row of the previous one"
	removalDeletesRows variant = "a node's rows are removed with it"
	loweringAtOnce     variant = "a lower outage counts before every node has it"
	laggingAnswers     variant = "a member answers before it has applied the revocation"
	decidesAfterLeave  variant = "a node goes on deciding once it has said that it leaves"

	recoveryTrustsRows  variant = "a recovered cluster warns by the rows that its survivor had"
	recoveryTrustsTimes variant = "a recovered cluster warns for the outage time that its survivor knew"
	presentRulesOnly    variant = "a warning is left out by the present rules and roles"
	withdrawalForgotten variant = "a rule or role that was taken away is remembered only for the outage time"

	nodeTakesGuards   variant = "declaring a node dead also declares its guards dead"
	declaredIsRenewed variant = "a session that was declared dead gets further outage time"

	timeWithoutRow      variant = "a session gets outage time after its row has expired"
	restartHidesGuards  variant = "a restarted node does not list the guards that it had"
	recallNotListed     variant = "a guard with an unconfirmed recall is not listed"
	endedNotListed      variant = "a guard whose session was ended is not listed"
	guardsOfSilentNode  variant = "the guards of a node that did not answer are not named"
	carriedUnconfirmed  variant = "a guard keeps its callers in a new session without a check"
	forgetsAtOpen       variant = "a guard's old row is deleted when it opens a new session"
	reconnectExtends    variant = "a failed reconnect extends the outage time"
	timeStartsAtReply   variant = "a guard's outage time begins when the response arrives"
	olderNodeBelieved   variant = "a guard accepts the answer of a node that is older than its lease"
	rowExpiresByService variant = "a guard's row expires by the service's present outage"
)

// ledger is the replicated state. Its times are ages in ticks.
type ledger struct {
	revoked bool
	outage  byte
	earlier byte // the outage before the change, while a node may still use it
	changed bool

	withdrawn  bool // no rule admits the token's account any longer
	remembered byte // ticks for which the state still says that one did
	inherited  byte // ticks for which nodes and guards of a lost cluster may decide
	declared   bool // somebody has been declared dead

	nodes  [maxOutageNodes]nodeRow
	guards [maxSessions]guardRow
}

type nodeRow struct {
	exists  bool
	age     byte // since the node proposed it
	changed bool // the node had applied the change of outage
	dead    bool // as declared
}

type guardRow struct {
	exists   bool
	node     byte
	outage   byte
	vanished bool
	age      byte // since it vanished
	dead     bool // as declared
}

// outageState is a state of the whole model of outages.
type outageState struct {
	committed ledger
	nodes     [maxOutageNodes]outageNode
	sessions  [maxSessions]outageSession
	guard     outageGuard

	opened, restarts byte // number so far
	recovered        bool
	// excused is the exception to the guarantee: the set of nodes that were declared dead. See also outageGuard.
	excused    byte
	revocation revocation
}

// outageModel is a scenario with the right protocol or with one wrong variant.
type outageModel struct {
	outageScenario
	wrong variant
	out   []transition[outageState, outageAction]
	did   map[event]bool
}

func newOutageModel(sc outageScenario, wrong variant) *outageModel {
	return &outageModel{outageScenario: sc, wrong: wrong, did: map[event]bool{}}
}

func (m *outageModel) start() outageState {
	s := outageState{committed: ledger{outage: m.outage}}
	for v := range m.nodes {
		s.nodes[v] = outageNode{state: s.committed, leaseAge: longAgo}
	}
	return s
}

func (m *outageModel) hash(seed maphash.Seed, s *outageState) uint64 {
	return maphash.Comparable(seed, *s)
}

func (m *outageModel) successors(s *outageState) []transition[outageState, outageAction] {
	m.out = m.out[:0]
	m.tick(*s)
	m.revoke(s)
	if s.revocation.stage != answered { // later writes change no warning
		m.change(*s)
		m.expire(*s)
	}
	if s.revocation.stage == notBegun {
		m.withdraw(*s)
		m.recover(*s)
		m.declare(*s)
	}
	for v := range m.nodes {
		m.nodeActions(s, v)
	}
	m.guardActions(s)
	return m.out
}

func (m *outageModel) emit(s outageState, what event, node int) {
	m.normalize(&s)
	m.did[what] = true
	m.out = append(m.out, transition[outageState, outageAction]{s, outageAction{what, node}})
}

// normalize clears what can no longer matter. After the response, a state with the revocation only grants
// leases, and a guard that keeps the token with such a lease breaks a guarantee whatever its time is.
func (m *outageModel) normalize(s *outageState) {
	if s.revocation.stage != answered {
		return
	}
	s.committed = ledger{revoked: true, changed: s.committed.changed}
	for v := range m.nodes {
		n := &s.nodes[v]
		n.late, n.state.guards = write{}, [maxSessions]guardRow{}
		if n.state.revoked || !has(m.deciders, v) {
			n.state, n.wrote = ledger{revoked: n.state.revoked, changed: n.state.changed, withdrawn: n.state.withdrawn}, false
		}
	}
}

// tick advances all clocks. The first model covers their drift.
func (m *outageModel) tick(s outageState) {
	longest := max(m.outage, m.changedTo)
	s.committed.elapse(longest, m.ahead)
	for v := range m.nodes {
		n := &s.nodes[v]
		n.state.elapse(longest, m.ahead)
		n.leaseAge = older(n.leaseAge, longest)
		if n.late.kind != noWrite {
			n.late.row.age = older(n.late.row.age, longest+m.ahead)
		}
	}
	s.guard.left = countDown(s.guard.left, 1)
	if m.wrong != timeStartsAtReply {
		s.guard.response.left = countDown(s.guard.response.left, 1)
	}
	s.revocation.warning = countDown(s.revocation.warning, 1)
	m.emit(s, tickPasses, 0)
}

// older adds a tick to an age. All ages from the limit on are the same.
func older(age, limit byte) byte {
	if age+1 >= limit {
		return longAgo
	}
	return age + 1
}

func (l *ledger) elapse(longest, ahead byte) {
	l.remembered, l.inherited = countDown(l.remembered, 1), countDown(l.inherited, 1)
	for v := range l.nodes {
		if row := &l.nodes[v]; row.exists {
			row.age = older(row.age, longest+ahead)
		}
	}
	for k := range l.guards {
		if row := &l.guards[k]; row.vanished {
			row.age = older(row.age, longest)
		}
	}
}

// afterHorizon returns how much is left of an outage that counts from now or from a node's horizon,
// whichever is earlier.
func (m *outageModel) afterHorizon(row nodeRow, outage byte) byte {
	if !row.exists {
		return 0
	}
	return min(outage, countDown(outage+m.ahead, row.age))
}

// nodeTime returns for how long a node may still decide, as far as the ledger shows.
func (m *outageModel) nodeTime(l *ledger, v int) byte {
	return m.afterHorizon(l.nodes[v], max(l.outage, l.earlier))
}

// guardTime returns for how long the guard may still use the loans of a session.
func (m *outageModel) guardTime(l *ledger, k int) byte {
	row := l.guards[k]
	if row.vanished {
		return countDown(row.outage, row.age)
	}
	return m.afterHorizon(l.nodes[row.node], row.outage)
}

func (m *outageModel) change(s outageState) {
	if m.changes && !s.committed.changed {
		m.setOutage(&s.committed, m.changedTo)
		m.emit(s, outageChanges, 0)
	}
}

func (m *outageModel) setOutage(l *ledger, outage byte) {
	if m.wrong != loweringAtOnce {
		l.earlier = l.outage
	}
	l.outage, l.changed = outage, true
}

// withdraw takes away what admits the token. Whoever lacks that change has a horizon from before it.
func (m *outageModel) withdraw(s outageState) {
	if l := &s.committed; m.withdraws && !l.withdrawn {
		l.withdrawn, l.remembered = true, max(m.outage, m.changedTo)
		if m.wrong != withdrawalForgotten {
			l.remembered += m.ahead
		}
		m.emit(s, accessWithdrawn, 0)
	}
}

// recover makes a new cluster from an old state. The nodes have no leases by then, and never get one again.
func (m *outageModel) recover(from outageState) {
	for survivor := 0; m.recovers && !from.recovered && survivor < m.nodes; survivor++ {
		s := from
		s.recovered, s.committed = true, s.nodes[survivor].state
		switch m.wrong {
		case recoveryTrustsRows:
		case recoveryTrustsTimes:
			s.committed.inherited = s.committed.outage
		default:
			s.committed.inherited = max(m.outage, m.changedTo)
		}
		for v := range m.nodes {
			s.nodes[v].leased, s.nodes[v].removed = false, true
		}
		m.emit(s, clusterRecovered, survivor)
	}
}

// declare marks the rows of a removed node, or those that the guard has. Either may only be partitioned.
func (m *outageModel) declare(from outageState) {
	if !m.declares || from.committed.declared {
		return
	}
	from.committed.declared = true
	markGuard := func(l *ledger) {
		for k, row := range l.guards {
			l.guards[k].dead = row.exists
		}
	}
	for v := range m.nodes {
		if s := from; s.nodes[v].removed && s.committed.nodes[v].exists {
			s.committed.nodes[v].dead, s.excused = true, bit(v)
			if m.wrong == nodeTakesGuards {
				markGuard(&s.committed)
			}
			m.emit(s, nodeDeclaredDead, v)
		}
	}
	if s := from; s.opened > 0 {
		markGuard(&s.committed)
		s.guard.excused = true
		m.emit(s, guardDeclaredDead, 0)
	}
}

// expire deletes the rows whose time is over, and an earlier outage that no node can use.
func (m *outageModel) expire(s outageState) {
	l, before := &s.committed, s.committed
	for k, row := range l.guards {
		if m.guardTime(l, k) == 0 || m.wrong == rowExpiresByService && row.vanished && row.age >= l.outage {
			l.guards[k] = guardRow{}
		}
	}
	needed := false
	for v := range m.nodes {
		if m.nodeTime(l, v) == 0 {
			m.deleteNodeRow(l, v)
		}
		needed = needed || l.nodes[v].exists && !l.nodes[v].changed
	}
	if !needed {
		l.earlier = 0
	}
	if *l != before {
		m.emit(s, rowsExpire, 0)
	}
}

// deleteNodeRow keeps the bound of the node's guards, which may have a longer outage than the node.
func (m *outageModel) deleteNodeRow(l *ledger, v int) {
	for k := range l.guards {
		if row := &l.guards[k]; row.exists && int(row.node) == v && !row.vanished {
			row.vanished, row.age = true, row.outage-m.guardTime(l, k)
		}
	}
	l.nodes[v] = nodeRow{}
}

// event says what an action does. N stands for the node.
type event string

const (
	tickPasses    event = "A tick passes."
	outageChanges event = "The service's outage is changed."
	rowsExpire    event = "What has expired is deleted."

	accessWithdrawn  event = "The rule or the role that admits the token is taken away."
	clusterRecovered event = "The majority is lost, and a new cluster is made from the state of N."

	nodeDeclaredDead  event = "An administrator declares N dead."
	guardDeclaredDead event = "The service's owner declares G dead."

	revocationCommitted event = "The revocation is committed."
	barrierPasses       event = "The barrier passes."
	memberAnswers       event = "N sweeps, and lists its guards that may lack the revocation."
	answeredPlainly     event = "The revocation is answered without a warning."
	answeredWithWarning event = "The revocation is answered with a warning."

	nodeApplies    event = "N applies the log."
	nodeLeases     event = "N applies the log and obtains a lease."
	nodeWrites     event = "N writes its row."
	nodeSeesWrite  event = "N writes its row, and applies it."
	nodeProposes   event = "N proposes its row, but the write is delayed."
	lateWriteLands event = "The delayed write of N is committed."
	nodeRestarts   event = "N restarts from an old snapshot."
	nodeStops      event = "N stops in order, asks for its row to be deleted, and starts again."
	nodeRestores   event = "N restores an old snapshot."
	nodeRemoved    event = "N is removed, and does not learn of it."
	nodeLeaves     event = "N is asked to leave, stops deciding, and asks for its row to be deleted."
	nodeAdmits     event = "N admits the token without a lease."

	sessionOpens   event = "N commits a row for G and opens a session."
	sessionFails   event = "G gives up its session, and keeps its cache as the fallback."
	sessionDropped event = "N forgets a session."
	sessionEnded   event = "N ends the session, because a recall is overdue."
	guardVanishes  event = "N marks a guard as vanished."
	tokenLent      event = "N lends the token to G."
	callersCarried event = "G carries its callers over to N."
	leaseSent      event = "N sweeps and sends G a lease."
	leaseUsed      event = "G drops what is recalled and uses the lease."
	recallConfirms event = "G confirms the recall to N."
	termsChange    event = "G learns from N that its terms have changed, and drops its cache."
	rowsForgotten  event = "The rows that G no longer uses are deleted."
	guardAdmits    event = "G admits the token from its cache."
	guardAsks      event = "G admits the token, because N has admitted it without a lease."

	brokeWarning event = "N admits the token, although no warning covers this time."
	brokeLearned event = "N admits the token, although it has obtained a lease since the response."
)

type outageAction struct {
	what event
	node int
}

func (a outageAction) String() string { return strings.Replace(string(a.what), "N", name(a.node), 1) }

func (a outageAction) breaksGuarantee() bool { return a.what == brokeWarning || a.what == brokeLearned }
