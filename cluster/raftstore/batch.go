package raftstore

import (
	"encoding/binary"
	"errors"
)

// Much of what Raft and its store do costs the same for a short record as for a long one. So
// the machine's entries that are proposed together share a record of Raft's log, and its index.
// Such a batch is batchMark, then the length (a uvarint) and the bytes of each entry.
const batchMark = 0

var errBatch = errors.New("a batch of log entries is damaged")

// Pack returns the entries as one record. A single entry is its own record, unless it would
// look like a batch.
func Pack(entries [][]byte) []byte {
	if len(entries) == 1 && !isBatch(entries[0]) {
		return entries[0]
	}
	size := 1
	for _, entry := range entries {
		size += binary.MaxVarintLen32 + len(entry)
	}
	record := append(make([]byte, 0, size), batchMark)
	for _, entry := range entries {
		record = append(binary.AppendUvarint(record, uint64(len(entry))), entry...)
	}
	return record
}

// Unpack returns the entries of a record, at least one. They share its memory.
func Unpack(record []byte) (entries [][]byte, err error) {
	if !isBatch(record) {
		return [][]byte{record}, nil
	}
	for rest := record[1:]; len(rest) > 0 || entries == nil; {
		size, n := binary.Uvarint(rest)
		if n <= 0 || size > uint64(len(rest)-n) {
			return nil, errBatch
		}
		entries, rest = append(entries, rest[n:][:size]), rest[n:][size:]
	}
	return entries, nil
}

func isBatch(record []byte) bool { return len(record) > 0 && record[0] == batchMark }
