// Package auth decides who is calling and whether they may, and proposes the changes that they may make. It verifies
// every kind of credential, so features only issue, list and revoke credentials.
//
// Handlers get a [Service], which turns the credentials of a request into an [Identity]. Features get the [Core]. Each
// of their operations takes the Identity and authorizes it, so no route can forget the check. Authorizing a change
// returns a [Permission], which is the only way to change the state.
//
// The package must not know HTTP, Raft, the operations of the store, or the rules of services. The cluster is behind
// the interfaces [Log] and [Peers], and protected services are behind [Warner].
//
// The name of a file begins with its job:
//
//	authenticate  reads what a caller has presented, by the table in authenticate_kinds.go
//	credential    judges one kind of credential, with one file for each kind
//	identity      says what features may know about a caller
//	directory     finds users, accounts, roles, people and issuers' keys
//	authorize     checks privileges, delegations and budgets
//	propose       commits a command, and waits until a revocation holds
//	audit         records every decision
//	uses          records when credentials were last used
package auth
