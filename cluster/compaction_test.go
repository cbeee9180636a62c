package cluster

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/internal/capacity"
	system "jeton/internal/system/machine"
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

// withLog returns a cluster that is not running. Its log has 100 entries of a size, and it has snapshots that end
// at the indexes. Its disk reports that many free bytes.
func withLog(t *testing.T, entrySize int, free uint64, snapshots ...uint64) *Cluster {
	t.Helper()
	log, dir, data := raft.NewInmemStore(), t.TempDir(), make([]byte, entrySize)
	disk := system.Machine{MeasureDisk: func(string) system.Disk { return system.Disk{Bytes: 1 << 30, FreeBytes: free} }}
	c := newCluster(Config{Dir: dir, Logger: slog.New(slog.DiscardHandler), Disk: &capacity.DiskReserve{Machine: disk}})
	var err error
	if c.store, err = raftstore.Open(dir, hclog.NewNullLogger()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.store.Close() })
	c.fsm, c.store.Log = raftstore.NewFSM(nil, nil), log // in memory, all entries share their data
	for index := range uint64(100) {
		err = errors.Join(err, log.StoreLog(&raft.Log{Index: index + 1, Term: 1, Data: data}))
	}
	for _, index := range snapshots {
		err = errors.Join(err, beginSnapshot(t, c, index).Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func beginSnapshot(t *testing.T, c *Cluster, index uint64) raft.SnapshotSink {
	t.Helper()
	sink, err := frugalSnapshots{c.store.Snapshots, c}.Create(1, index, 1, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	return sink
}

func TestTheLogReachesBackToThePreviousSnapshotWithinItsBudget(t *testing.T) {
	t.Parallel()
	const room, nearlyFull = 1 << 30, 20 << 20
	catchingUp := withLog(t, 100, room, 20, 90)
	catchingUp.takeOverview(peer.Overview{Members: map[string]peer.MemberHealth{"slow": {Behind: true}}})
	for _, c := range []struct {
		about     string
		cluster   *Cluster
		wantFirst uint64
	}{
		{"no snapshot", withLog(t, 1<<20, room), 1},
		{"one snapshot", withLog(t, 100, room, 90), 1},
		{"small entries", withLog(t, 100, room, 20, 90), 20},
		{"large entries", withLog(t, 1<<20, room, 20, 90), 90 - 31},
		{"a nearly full disk", withLog(t, 1<<20, nearlyFull, 20, 90), 90 - 1},
		{"a member is catching up", catchingUp, 1},
		{"entries above the budget", withLog(t, 3<<20, nearlyFull, 20, 100), 100},
	} {
		c.cluster.compact()
		if first, _ := c.cluster.store.Log.FirstIndex(); first != c.wantFirst {
			t.Errorf("%s: the log begins at %d, want %d", c.about, first, c.wantFirst)
		}
	}
}

func TestASnapshotOnANearlyFullDiskReplacesTheOlderSnapshotAndSparesTheLog(t *testing.T) {
	t.Parallel()
	c := withLog(t, 100, 3<<20, 20, 90)
	sink := beginSnapshot(t, c, 100)
	if newest, previous := c.heldSnapshots(); newest.Index != 90 || previous.Index != 0 {
		t.Errorf("the snapshots end at %d and %d, want only the newest snapshot", newest.Index, previous.Index)
	}
	if _, err := sink.Write(make([]byte, 2<<20)); err == nil {
		t.Error("the snapshot has taken the room for the next entries")
	}
	if err := sink.Cancel(); err != nil {
		t.Error(err)
	}
}
