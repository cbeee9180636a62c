package integrity

import "cmp"

// Promises are what a node must not forget if it is to keep its id: the end of its log, its term and its vote.
// A field is zero if its value is unknown.
type Promises struct {
	LastIndex uint64 `json:"last_index"`
	LastTerm  uint64 `json:"last_term"`
	Term      uint64 `json:"term"`
	VoteTerm  uint64 `json:"vote_term"`
	Candidate string `json:"candidate"`
}

// Keep reports whether a store with p keeps the earlier promises.
func (p Promises) Keep(earlier Promises) bool { return p.keepLog(earlier) && p.keepVote(earlier) }

// keepLog compares logs as an election does, because a later leader may have shortened the log.
func (p Promises) keepLog(earlier Promises) bool {
	if p.LastTerm == 0 || earlier.LastTerm == 0 {
		return p.LastIndex >= earlier.LastIndex
	}
	return cmp.Or(cmp.Compare(p.LastTerm, earlier.LastTerm), cmp.Compare(p.LastIndex, earlier.LastIndex)) >= 0
}

// keepVote ignores the vote of a past term, in which the node can no longer vote.
func (p Promises) keepVote(earlier Promises) bool {
	sameVote := p.VoteTerm == earlier.VoteTerm && p.Candidate == earlier.Candidate
	return p.Term >= earlier.Term && (p.Term > earlier.VoteTerm || sameVote)
}

// Merge returns the later log and the later vote of p and other.
func (p Promises) Merge(other Promises) Promises {
	if !p.keepLog(other) {
		p.LastIndex, p.LastTerm = other.LastIndex, other.LastTerm
	}
	if !p.keepVote(other) {
		p.Term, p.VoteTerm, p.Candidate = other.Term, other.VoteTerm, other.Candidate
	}
	return p
}
