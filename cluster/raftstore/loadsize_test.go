package raftstore

import "testing"

func TestTheLoadSizeLeavesOutEntriesThatTheSnapshotHas(t *testing.T) {
	const entrySize = 10_000
	dir := t.TempDir()
	s := openDisk(t, dir)
	for index := range uint64(10) {
		must(t, s.Log.StoreLog(entryOf(index+1, entrySize)))
	}
	takeSnapshot(t, s.Snapshots, 7, 1)
	held, err := s.Snapshots.List()
	must(t, err)
	must(t, s.Close())

	if snapshot, log := LoadSize(dir); snapshot != held[0].Size || log/entrySize != 3 {
		t.Errorf("the snapshot has %d bytes and the log %d, want %d and three entries", snapshot, log, held[0].Size)
	}
}
