// Package model searches all states of a small model of the freshness protocol
// (docs/internals/consistency.md), to show that its rules are right for a few servers, entries and
// terms. The simulation in package cluster tests whether the code follows the rules. The
// model shares no code with Jeton.
//
// Where the model leaves something out, it assumes the worst: any message may be late or
// lost, any server slow, a replaced leader may keep running for ever, and a follower may apply
// a committed entry at any time.
//
// Two things must not happen in any state. The revocation guarantee is broken if a request
// that begins after a delete was answered is accepted. The creation guarantee is broken if a
// request gets 401 although it began after the create was answered and nobody has begun to
// delete the token.
//
// Some scenarios add a guard, which caches the token under a lease that it borrows from a
// server. In these, the revocation guarantee is checked for requests at the guard.
//
// A second model, in the files outage*.go, covers docs/internals/outage-protocol.md. It takes as given
// what the first one shows, so it needs neither Raft nor the length of a lease. There a
// guarantee is broken if the token is admitted after its revocation was answered, unless the
// response warned of that time. It is also broken if a node or guard admits the token although
// it has obtained a lease since that response.
package model
