// Package ops runs the cluster: its members and their health, its settings, its CA, backups and restores, the search of
// the audit log, and the facts behind findings.
//
// Handlers get a [Service], whose operations take the caller's [auth.Identity] and authorize it. The node keeps the
// [Local], which adds the operations of the leader and of the node itself.
//
// The package must not know HTTP or Raft. The cluster is behind the interface [Peers].
package ops
