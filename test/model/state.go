package model

const (
	maxServers = 4
	maxTerms   = 3
	maxLog     = 10
)

// kind says what a log entry does.
type kind byte

const (
	noop kind = iota + 1 // the first entry of a term
	createToken
	deleteToken       // a revocation
	retire            // the target will be removed; a revocation, too
	removeServer      // a configuration without the target
	addServer         // a configuration with the target as a non-voter
	shortenLease      // new leases are shorter
	longLeasesExpired // every lease of the previous length has expired
)

// entry is a kind and the term of the leader that appended it.
type entry byte

func makeEntry(k kind, term int) entry { return entry(byte(term)<<4 | byte(k)) }
func (e entry) kind() kind             { return kind(e & 15) }
func (e entry) term() int              { return int(e >> 4) }

// state is a state of the whole model. It holds only bytes and no pointers, so that it can be
// copied and hashed directly. Fields that can no longer matter are zero, so that two states with
// the same future are equal.
type state struct {
	srv   [maxServers]server
	terms [maxTerms]leaderTerm // by term, from term 1
	com   [maxLog]entry        // committed entries
	ncom  byte
	began byte // terms that have had a leader

	creates, deletes, restores, restarts byte // number so far

	created        bool // the create was answered
	deleting       bool // a delete was proposed
	deleted        bool // a delete was answered
	retirementDone bool // the retirement was answered

	req request

	guard   guard
	session session
}

// server is a member, or will become one.
type server struct {
	term byte
	n    byte
	log  [maxLog]entry

	idx       byte // how much of the log the state contains
	epoch     byte // the epoch of the state
	nextEpoch byte // ahead of epoch only during a restore

	q     question
	lease lease
	quiet byte // ticks for which it confirms nothing after a restart

	retired bool // takes no more leases
	refuses bool // refuses the token before it has applied the delete
	slipped bool // its clock has drifted by one tick
}

// lease permits a server to answer from its state.
type lease struct {
	left  byte // ticks; 0: no lease
	epoch byte
}

// question is what a server asks the leader: an index and a lease.
type question struct {
	stage stage
	term  byte // of the leader that received it
	age   byte // ticks since it was asked, up to the length of a lease
	epoch byte // of the server when it asked
	r     byte // the index in the answer
	lease byte // the length of the lease in the answer; 0: none
}

type stage byte

const (
	idle         stage = iota
	asked              // on its way to a leader
	waiting            // received; the leader will begin a round for it
	attached           // the leader's round is under way
	grantPending       // the same, but the grant is not recorded yet (a wrong variant)
	replied            // the answer has arrived or is on its way
	indexOK            // a state had the index (a wrong variant)
)

// leaderTerm is one term and its leader, which believes that it leads until it hears of a
// later term.
type leaderTerm struct {
	leader        byte // plus 1; 0: none yet
	ready         bool
	earlierLeases byte             // ticks until all leases of earlier leaders have expired
	longerLeases  byte             // ticks until all leases of the previous length have expired
	grant         [maxServers]byte // ticks until the server's lease has expired
	round         round
	barriers      [2]barrier // for the delete, for the retirement
}

// round is the leader's question to the voters whether it still leads.
type round struct {
	on      bool
	r       byte // the index for the answer
	yes     byte // set of servers that answered yes
	configs byte // number of configurations in the leader's log at the start
}

// barrier is the leader's wait before it answers a revocation.
type barrier struct {
	phase     phase
	idx       byte
	wait      byte // set of servers that may hold a lease
	confirmed byte // set of servers that confirmed the entry
	left      [maxServers]byte
}

type phase byte

const (
	none     phase = iota
	appended       // not applied yet (a wrong variant)
	applied        // applied by the leader, which has not recorded the leases yet
	running
)

const (
	forDelete = iota
	forRetirement
)

// request is the one client request that is checked.
type request struct {
	stage reqStage
	node  byte
	epoch byte // of the lease or the state that was read first
	// joined: the server asked its question after the request began to wait.
	joined bool
}

type reqStage byte

const (
	noRequest  reqStage = iota
	leased              // the lease was valid; the look-up is next
	lookedUp            // the token was there; the lease is tested next (a wrong variant)
	needsRound          // waits for a round
)

// leads reports whether the server believes that it leads the term.
func (s *state) leads(v, t int) bool {
	return int(s.terms[t-1].leader) == v+1 && int(s.srv[v].term) == t
}

// holds reports whether such an entry is among the server's first n entries.
func (v *server) holds(k kind, n byte) bool {
	for _, e := range v.log[:n] {
		if e.kind() == k {
			return true
		}
	}
	return false
}

// token reports whether the token is in the server's state.
func (v *server) token() bool {
	there := false
	for _, e := range v.log[:v.idx] {
		switch e.kind() {
		case createToken:
			there = true
		case deleteToken:
			there = false
		}
	}
	return there
}

func samePrefix(a, b *[maxLog]entry, n byte) bool {
	for i := range n {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}

func count(set byte) int {
	n := 0
	for ; set != 0; set &= set - 1 {
		n++
	}
	return n
}

func has(set byte, v int) bool { return set>>v&1 == 1 }

func bit(v int) byte { return 1 << v }

// countDown returns what is left after n ticks.
func countDown(left, n byte) byte { return left - min(left, n) }
