// Package freshness decides whether a node may answer a request from its own copy of the state,
// or must first catch up with the leader (docs/internals/consistency.md, "Answering"). It does not know
// what is looked up, how a node gets a lease, or how a round works.
package freshness
