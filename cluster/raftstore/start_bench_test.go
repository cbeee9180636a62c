package raftstore

import (
	"testing"

	"github.com/hashicorp/raft"
)

// BenchmarkOpen starts a store whose log has 100,000 entries, as after two snapshots of as many tokens.
func BenchmarkOpen(b *testing.B) {
	dir := b.TempDir()
	s := openWithChecksums(b, dir)
	for first := uint64(1); first <= 100_000; first += 500 {
		entries := make([]*raft.Log, 500)
		for i := range entries {
			entries[i] = entryOf(first+uint64(i), 300)
		}
		must(b, s.Log.StoreLogs(entries))
	}
	must(b, s.Close())
	for b.Loop() {
		must(b, openDisk(b, dir).Close())
	}
}
