// Package history is for tests. It records what clients asked a cluster and what it answered,
// and finds the answers that break a guarantee.
//
// It does not look for one order of all operations: two nodes may disagree until a delete is
// answered, so a correct run need not be linearizable. If an operation may have taken effect
// at several moments, all of them count as possible. So every violation that it reports is
// real, but it may miss some.
//
// It replaces a restore of a backup by the creates and deletes that it amounts to. They
// follow from when things were created and when the backup was saved.
package history
