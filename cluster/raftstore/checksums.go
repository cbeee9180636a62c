package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
)

// Each checksum is stored with its value, so that one transaction writes both. It never leaves the node. An
// entry's checksum is in its Extensions, which Raft does not use. That of a term or a vote follows the value.
const checksumSize = 4

var (
	errNoChecksum  = errors.New("the checksum is missing")
	errUndecodable = errors.New("it cannot be decoded")
)

func entryChecksum(entry *raft.Log) []byte {
	head := make([]byte, 0, 33)
	// UnixNano would overflow, and hide a change in the high bits of the seconds.
	for _, number := range [...]uint64{entry.Index, entry.Term, uint64(entry.AppendedAt.Unix()), uint64(entry.AppendedAt.Nanosecond())} {
		head = binary.BigEndian.AppendUint64(head, number)
	}
	return binary.BigEndian.AppendUint32(nil, integrity.Checksum(append(head, byte(entry.Type)), entry.Data))
}

// withChecksums returns copies, because Raft may be sending the entries meanwhile.
func withChecksums(entries []*raft.Log) []*raft.Log {
	copies, pointers := make([]raft.Log, len(entries)), make([]*raft.Log, len(entries))
	for i, entry := range entries {
		copies[i], pointers[i] = *entry, &copies[i]
		copies[i].Extensions = entryChecksum(entry)
	}
	return pointers
}

// checkEntry verifies the entry that was stored at an index, and removes its checksum.
func checkEntry(index uint64, entry *raft.Log, required bool) error {
	stored := entry.Extensions
	entry.Extensions = nil
	switch {
	case len(stored) > 0 && !bytes.Equal(stored, entryChecksum(entry)):
		return integrity.ErrChecksum
	case len(stored) == 0 && required:
		return errNoChecksum
	case entry.Index != index || entry.Type > raft.LogConfiguration:
		return errors.New("its index or type is wrong")
	}
	return nil
}

// decodeEntry reads a value as raft-boltdb does, and verifies it.
func decodeEntry(index uint64, value []byte, required bool) (*raft.Log, error) {
	entry := new(raft.Log)
	if codec.NewDecoderBytes(value, &msgpack).Decode(entry) != nil { // its error could quote the entry
		return nil, errUndecodable
	}
	return entry, checkEntry(index, entry, required)
}

var msgpack codec.MsgpackHandle

func entryError(index uint64, problem error) error {
	return fmt.Errorf("log entry %d: %w", index, problem)
}

func withChecksum(key, value []byte) []byte {
	return binary.BigEndian.AppendUint32(slices.Clip(value), integrity.Checksum(key, value))
}

// checkValue verifies a value of the stable store, and returns it without its checksum.
func checkValue(key, stored []byte, required bool) ([]byte, error) {
	value := stored[:max(0, len(stored)-checksumSize)]
	switch {
	case bytes.Equal(withChecksum(key, bytes.Clone(value)), stored):
		return bytes.Clone(value), nil
	case required || (string(key) != KeyVoteCandidate && len(stored) != 8):
		return nil, fmt.Errorf("the term or the vote: %w", integrity.ErrChecksum)
	}
	return bytes.Clone(stored), nil
}
