// Package security decides who the caller is and what it may do. It also manages what that
// depends on: users, roles, privileges, service accounts and their tokens.
//
// [Service.Authenticate] turns the credentials of a request into an [Identity]. Each operation
// of [Service] takes the Identity and authorizes it itself, so no route can forget the check.
// To change something, it prepares a complete command (with names, hashes, times and ids),
// proposes it to the [Log], and reads the outcome from this node's own state. Package admin
// does the same for operations on the cluster, with [Service.Authorize], [Service.Fresh] and
// [Service.Propose].
//
// The package knows nothing of echo or Raft: the cluster is behind the interfaces Log and
// Peers, and httpapi turns results and errors into responses. Some results, such as
// [TokenInfo] and [CreatedToken], define the JSON of those responses.
package security
