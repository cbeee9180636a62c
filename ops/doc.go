// Package ops runs the cluster: its members, their health, its settings, its CA, backups
// and restores.
//
// [Service] has one method for each operation. The methods that callers request take the
// caller's [auth.Identity] first and authorize it with package security, which also
// commits the changes and records them in the audit log. Those without a caller are for this
// node and for the leader.
package ops
