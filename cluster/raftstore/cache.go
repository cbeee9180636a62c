package raftstore

import (
	"slices"

	"github.com/hashicorp/raft"
)

// The cache of the latest entries holds at most 16 MiB.
const (
	cachedEntries = 256
	maxCachedSize = 64 << 10
)

// smallCache keeps large entries out of a raft.LogCache, which limits only their number. It cannot
// become stale: Raft deletes an entry before it replaces it, and that empties the cache.
type smallCache struct {
	raft.LogStore // the cache
	disk          raft.LogStore
}

func newCache(disk raft.LogStore) (raft.LogStore, error) {
	cache, err := raft.NewLogCache(cachedEntries, disk)
	return smallCache{cache, disk}, err
}

// StoreLog implements raft.LogStore.
func (c smallCache) StoreLog(entry *raft.Log) error { return c.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (c smallCache) StoreLogs(entries []*raft.Log) error {
	if slices.ContainsFunc(entries, func(l *raft.Log) bool { return len(l.Data) > maxCachedSize }) {
		return c.disk.StoreLogs(entries)
	}
	return c.LogStore.StoreLogs(entries)
}
