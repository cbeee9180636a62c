package model

import (
	"fmt"
	"hash/maphash"
	"slices"
)

// space is a model with the states S and the actions A.
type space[S any, A step] interface {
	start() S
	// successors returns everything that may happen next. The next call overwrites the result.
	successors(s *S) []transition[S, A]
	hash(seed maphash.Seed, s *S) uint64
}

// step is an action of any model.
type step interface {
	fmt.Stringer
	breaksGuarantee() bool
}

// transition is an action and the state after it.
type transition[S any, A step] struct {
	state  S
	action A
}

// result is the result of a search.
type result[A step] struct {
	states         int
	counterexample []A  // the shortest path to a broken guarantee; nil: there is none
	cut            bool // the search stopped at the limit
}

// search visits every state, breadth first. It identifies states by a 64-bit hash: among ten
// million states, the chance that two collide is three in a million.
type search[S any, A step] struct {
	space[S, A]
	seed   maphash.Seed
	seen   map[uint64]struct{}
	visits []visit
}

type visit struct {
	hash uint64
	from int32
}

// explore searches until it has seen every state, finds a broken guarantee, or exceeds the
// limit of states.
func explore[S any, A step](m space[S, A], limit int) result[A] {
	x := &search[S, A]{space: m, seed: maphash.MakeSeed(), seen: map[uint64]struct{}{}}
	first := m.start()
	x.visit(x.hash(x.seed, &first), -1)
	level := []S{first}
	for len(level) > 0 {
		next, counterexample := x.nextLevel(level)
		if counterexample != nil || len(x.visits) > limit {
			return result[A]{states: len(x.visits), counterexample: counterexample, cut: counterexample == nil}
		}
		level = next
	}
	return result[A]{states: len(x.visits)}
}

// nextLevel takes every action from the states of one level. A counterexample ends the search.
func (x *search[S, A]) nextLevel(level []S) (next []S, counterexample []A) {
	begin := len(x.visits) - len(level)
	for i := range level {
		out := x.successors(&level[i])
		for j := range out {
			to := &out[j]
			if to.action.breaksGuarantee() {
				return nil, x.counterexample(begin+i, to.action)
			}
			if x.visit(x.hash(x.seed, &to.state), begin+i) {
				next = append(next, to.state)
			}
		}
	}
	return next, nil
}

func (x *search[S, A]) visit(hash uint64, from int) bool {
	if _, known := x.seen[hash]; known {
		return false
	}
	x.seen[hash] = struct{}{}
	x.visits = append(x.visits, visit{hash, int32(from)})
	return true
}

// hash returns the same for two states that differ only in the names of the twins.
func (m *model) hash(seed maphash.Seed, s *state) uint64 {
	h := maphash.Comparable(seed, *s)
	if a, b := m.twins[0], m.twins[1]; a != b && !m.noShortcuts {
		other := exchanged(*s, a, b)
		h = min(h, maphash.Comparable(seed, other))
	}
	return h
}

func (m *model) successors(s *state) []successor {
	m.out = m.out[:0]
	m.actions(s)
	return m.out
}

// actions lists everything that may happen next.
func (m *model) actions(s *state) {
	m.tick(s)
	m.elect(s)
	if m.guardLease > 0 {
		m.guardActions(s)
	}
	for t := 1; t <= int(s.began); t++ {
		m.barrierActions(s, t)
		if l := int(s.terms[t-1].leader) - 1; s.leads(l, t) {
			m.leaderActions(s, l, t)
		}
	}
	for v := range m.servers {
		if has(m.holders, v) {
			m.holderActions(s, v)
		} else if m.noShortcuts || s.leads(v, int(s.srv[v].term)) {
			m.apply(s, v) // the state of other servers matters only when they lead
		}
	}
}

// leaderActions lists what a server does that leads or believes that it does.
func (m *model) leaderActions(s *state, l, t int) {
	if !m.deposed(s, l, t) {
		m.propose(s, l, t)
		m.receive(s, l, t)
		m.begin(s, l, t)
	}
	m.replicate(s, l, t)
	m.grantLate(s, l, t)
	m.answer(s, l, t)
	m.complete(s, l, t)
}

// deposed reports whether a majority of the leader's voters is in later terms. Such a leader
// can commit nothing and complete no new round, but it still acts on what it has applied. This
// shortcut does not apply to the variants in which it can do more.
func (m *model) deposed(s *state, l, t int) bool {
	switch m.wrong {
	case noConfirmation, nonVotersCount, lateAnswers, joinAtLeader:
		return false
	}
	return !m.noShortcuts && !m.canReachMajority(s, l, t, 0)
}

// canReachMajority reports whether the answers so far and those still possible are a majority.
func (m *model) canReachMajority(s *state, l, t int, yes byte) bool {
	voters := m.votersOf(&s.srv[l])
	for v := range m.servers {
		if has(voters, v) && int(s.srv[v].term) <= t {
			yes |= bit(v)
		}
	}
	return 2*count(yes&voters) > count(voters)
}

// holderActions lists what a server does that may hold a lease.
func (m *model) holderActions(s *state, v int) {
	m.apply(s, v)
	m.ask(s, v)
	m.installLease(s, v)
	m.restore(s, v)
	if m.guardLease == 0 {
		m.request(s, v)
	}
}

// counterexample repeats the path from the start to a visited state, and appends last.
func (x *search[S, A]) counterexample(at int, last A) []A {
	hashes := []uint64{}
	for ; at > 0; at = int(x.visits[at].from) {
		hashes = append(hashes, x.visits[at].hash)
	}
	slices.Reverse(hashes)
	now, path := x.start(), []A{}
	for _, hash := range hashes {
		out := x.successors(&now)
		i := slices.IndexFunc(out, func(to transition[S, A]) bool { return x.hash(x.seed, &to.state) == hash })
		if i < 0 {
			panic(fmt.Sprint("cannot repeat the path to a state: ", path))
		}
		path, now = append(path, out[i].action), out[i].state
	}
	return append(path, last)
}

// exchanged returns the state with the names of two servers exchanged.
func exchanged(s state, a, b int) state {
	s.srv[a], s.srv[b] = s.srv[b], s.srv[a]
	for t := range s.terms {
		r := &s.terms[t]
		switch int(r.leader) - 1 {
		case a:
			r.leader = byte(b) + 1
		case b:
			r.leader = byte(a) + 1
		}
		r.grant[a], r.grant[b] = r.grant[b], r.grant[a]
		r.round.yes = exchangedSet(r.round.yes, a, b)
		for i := range r.barriers {
			bar := &r.barriers[i]
			bar.left[a], bar.left[b] = bar.left[b], bar.left[a]
			bar.wait = exchangedSet(bar.wait, a, b)
			bar.confirmed = exchangedSet(bar.confirmed, a, b)
		}
	}
	switch int(s.req.node) {
	case a:
		s.req.node = byte(b)
	case b:
		s.req.node = byte(a)
	}
	return s
}

func exchangedSet(set byte, a, b int) byte {
	if has(set, a) != has(set, b) {
		set ^= bit(a) | bit(b)
	}
	return set
}
