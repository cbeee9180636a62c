package raftstore

// This file names the keys that hashicorp/raft v1.7.3 writes to its stable store. The library does not
// export them.

// The keys are stored on disk. The candidate's value is an address, and the other values are numbers.
const (
	KeyTerm          = "CurrentTerm"
	KeyVoteTerm      = "LastVoteTerm"
	KeyVoteCandidate = "LastVoteCand"
)
