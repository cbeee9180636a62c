package raftstore

import (
	"errors"
	"strings"

	"github.com/hashicorp/raft"
)

// This file distinguishes the harmless errors of hashicorp/raft v1.7.3 from its failures.

// errOvertaken ends a node's own snapshot that is no longer needed.
var errOvertaken = errors.New("the leader has sent a newer snapshot meanwhile")

// PostponesSnapshot reports whether a message is about a snapshot that is not needed, or not possible
// yet. It compares texts, because Raft does not wrap these errors.
func PostponesSnapshot(text string) bool {
	return strings.Contains(text, errOvertaken.Error()) ||
		strings.Contains(text, raft.ErrNothingNewToSnapshot.Error()) ||
		strings.Contains(text, "cannot take snapshot now")
}
