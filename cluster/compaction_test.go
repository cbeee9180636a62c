package cluster

import (
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/cluster/raftstore"
)

func TestOnlyACompactionLetsOtherWritesInBetween(t *testing.T) {
	t.Parallel()
	const gap = 1_000_000 // as after a snapshot from the leader
	for _, c := range []struct {
		about               string
		first, last         uint64
		wantFirst, wantLast uint64
		wantWrites          int
	}{
		{"a compaction", 1, 2*compactionStep + 1, 2*compactionStep + 2, gap + 1, 3},
		{"a compaction across a gap", 1, gap, gap + 1, gap + 1, 4},
		{"the end of the log, which a new leader replaces", 2, gap + 1, 1, 1, 1},
		{"the whole log", 1, gap + 1, 0, 0, 1},
	} {
		entries := []*raft.Log{}
		for index := range uint64(3 * compactionStep) {
			entries = append(entries, &raft.Log{Index: index + 1})
		}
		store, err := raftstore.Open(t.TempDir(), hclog.NewNullLogger())
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close()
		if err := store.Log.StoreLogs(append(entries, &raft.Log{Index: gap}, &raft.Log{Index: gap + 1})); err != nil {
			t.Fatal(err)
		}
		writes := 0
		log := watchedLog{LogStore: store.Log, disk: &diskWatch{turn: make(chan struct{}, 1), pause: func(string) { writes++ }}}
		if err := log.DeleteRange(c.first, c.last); err != nil {
			t.Fatal(err)
		}
		first, _ := log.FirstIndex()
		last, _ := log.LastIndex()
		if first != c.wantFirst || last != c.wantLast || writes != c.wantWrites {
			t.Errorf("%s: %d writes left %d to %d; want %d writes, and %d to %d", c.about, writes, first, last, c.wantWrites, c.wantFirst, c.wantLast)
		}
	}
}
