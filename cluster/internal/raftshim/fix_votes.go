package raftshim

import (
	"github.com/hashicorp/raft"

	"jeton/cluster/raftstore"
)

// orderedVotes is a raft.StableStore that writes a vote's candidate before its term.
//
// hashicorp/raft v1.7.3 writes the term first. A crash or an error between the two writes leaves a
// vote in the new term for the candidate of an earlier one, and Raft grants that vote without
// comparing logs. The other order leaves a vote in an earlier term, which counts for nothing.
type orderedVotes struct {
	raft.StableStore
	term uint64 // of the vote that is being written; only Raft's main goroutine votes
}

// SetUint64 implements raft.StableStore.
func (s *orderedVotes) SetUint64(key []byte, value uint64) error {
	if string(key) == raftstore.KeyVoteTerm {
		s.term = value
		return nil
	}
	return s.StableStore.SetUint64(key, value)
}

// Set implements raft.StableStore.
func (s *orderedVotes) Set(key, value []byte) error {
	if err := s.StableStore.Set(key, value); err != nil || string(key) != raftstore.KeyVoteCandidate {
		return err
	}
	return s.StableStore.SetUint64([]byte(raftstore.KeyVoteTerm), s.term)
}
