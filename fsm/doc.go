// Package fsm is the replicated state of Jeton: the records, the commands that
// change them, and the formats in which both are kept.
//
// It defines what log entries do. Every node applies the same entries in the same order
// and must reach the same state, so nothing in this package depends on the clock, random
// numbers, the environment, the disk, the network or map order: the node that proposes a
// command decides all of that first and writes it into the command. Conflicts between
// commands (a name is taken, a record is gone) are decided here and nowhere else.
//
// It knows nothing of Raft, HTTP, privileges or the form of credentials: hashes and
// certificates are opaque text.
//
// A reader takes one [State] by [Machine.Current] and answers a whole request
// from it. A State never changes: Apply makes the next one and publishes it
// with one atomic store. docs/internals/state.md has the reasons.
package fsm
