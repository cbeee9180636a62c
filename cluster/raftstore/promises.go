package raftstore

import (
	"encoding/binary"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
)

// promisesOf combines the ends of a log and of a snapshot with the values of a stable store.
func promisesOf(log, snapshot position, value func(key string) []byte) integrity.Promises {
	return integrity.Promises{
		LastIndex: log.Index, LastTerm: log.Term,
		Term: numberOf(value(KeyTerm)), VoteTerm: numberOf(value(KeyVoteTerm)), Candidate: string(value(KeyVoteCandidate)),
	}.Merge(integrity.Promises{LastIndex: snapshot.Index, LastTerm: snapshot.Term})
}

// numberOf decodes a value of the stable store. A missing value is 0.
func numberOf(value []byte) uint64 {
	if len(value) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(value)
}

// endsOf returns where r's log and its snapshot end, without reading the disk.
func endsOf(r *raft.Raft) (log, snapshot position) {
	stats := r.Stats()
	endOf := func(part string) (end position) {
		end.Index, _ = strconv.ParseUint(stats["last_"+part+"_index"], 10, 64) // Raft has formatted both numbers
		end.Term, _ = strconv.ParseUint(stats["last_"+part+"_term"], 10, 64)
		return end
	}
	return endOf("log"), endOf("snapshot")
}

// Promises returns what r has written to the store, without reading the disk. r must no longer answer other nodes.
func (s *Store) Promises(r *raft.Raft) integrity.Promises {
	log, snapshot := endsOf(r)
	if last := s.file.bounds.Load().last; last < log.Index { // Raft still counts entries that it has just removed
		log = position{Index: last}
	}
	return promisesOf(log, snapshot, func(key string) []byte {
		value, _ := s.Stable.Get([]byte(key)) // nil if it is missing
		return value
	})
}

// RecordedPromises returns how far the store in dir is known to have reached, without opening its log.
func RecordedPromises(dir string) integrity.Promises {
	end, _, _ := readEnd(filepath.Join(dir, endFile)) // zero after an error
	return integrity.Promises{LastIndex: end.Index, LastTerm: end.Term}
}

// Recheck returns nil if the store in dir is intact, belongs to the node id, and keeps the promises. It bypasses the
// page cache, and changes nothing.
func Recheck(dir, id string, promised integrity.Promises) error {
	var log, snapshot position
	found := &scan{dir: dir, uncached: true, keep: func(entry *raft.Log) {
		if entry.Index > log.Index {
			log = position{entry.Index, entry.Term}
		}
	}}
	if err := found.readStopped(); err != nil {
		return err
	}
	if found.belongsToOther(id) {
		return found.inLog(integrity.ErrOtherOwner)
	}
	if damage := found.loss(); damage != nil {
		return damage
	}
	if s := found.snapshot; s != nil {
		snapshot = position{s.meta.Index, s.meta.Term}
	}
	if held := promisesOf(log, snapshot, func(key string) []byte { return found.values[key] }); !held.Keep(promised) {
		return found.inLog(fmt.Errorf("it is an older copy, which lacks a vote or entries up to %d", promised.LastIndex))
	}
	return nil
}

// CheckName makes the store Broken if its log is no longer at its path, and returns the damage.
func (s *Store) CheckName() error { return s.file.use(s.file.checkName) }
