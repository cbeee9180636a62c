// Package purge is the leader's job that drops expired records from the replicated state. It only frees memory,
// because expired credentials are refused anyway.
//
// The package must not know guards. It asks [Holders] which expired tokens still have open requests.
package purge
