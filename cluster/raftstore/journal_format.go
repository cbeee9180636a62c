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

// A disk writes a sector whole or not at all, and every sector of the journal has its own checksum, even before its
// first use. A power cut therefore leaves only valid sectors, some of them of an earlier lap. An invalid sector is
// never a torn write, so a damaged batch is not mistaken for one that was never confirmed.
//
// A sector has its checksum, its lap, the offset and the length of its batch, and then a part of that batch. The
// checksum also covers the sector's own offset. A batch is its entries in MessagePack.
const (
	journalSize = 2 << 20
	// Each batch begins a new block, because a disk may rewrite a whole block to change one sector.
	blockSize     = 4096
	sectorSize    = 512
	sectorHeader  = checksumSize + 8 + 4 + 4
	sectorPayload = sectorSize - sectorHeader
)

// lap names one pass through the journal. It is random, so that no batch of an earlier pass, or of another node's
// journal, can count. Within a lap, no block ever gets two different batches.
type lap uint64

// noLap is the lap of a sector that was never used, and of a store whose entries are all in bbolt.
const noLap lap = 0

// sector is a parsed sector of the journal. It is the zero sector if it is damaged or missing.
type sector struct {
	valid         bool
	lap           lap
	start, length int // of its batch
	payload       []byte
}

// blocksFor returns how many bytes of the journal a batch of that length takes.
func blocksFor(length int) int {
	const perBlock = blockSize / sectorSize * sectorPayload
	return max(1, (length+perBlock-1)/perBlock) * blockSize
}

func sectorChecksum(offset int, stored []byte) uint32 {
	return integrity.Checksum(stored[checksumSize:]) ^ uint32(offset)
}

// sealBatch returns the size bytes that store a batch at the offset start.
func sealBatch(l lap, start int, batch []byte, size int) []byte {
	blocks, rest := make([]byte, size), batch
	for at := 0; at < size; at += sectorSize {
		stored := blocks[at:][:sectorSize]
		binary.BigEndian.PutUint64(stored[4:], uint64(l))
		binary.BigEndian.PutUint32(stored[12:], uint32(start))
		binary.BigEndian.PutUint32(stored[16:], uint32(len(batch)))
		rest = rest[copy(stored[sectorHeader:], rest):]
		binary.BigEndian.PutUint32(stored, sectorChecksum(start+at, stored))
	}
	return blocks
}

// parseSectors returns all sectors of a journal, whose content may have been cut short.
func parseSectors(content []byte) []sector {
	sectors := make([]sector, journalSize/sectorSize)
	for i := range min(len(sectors), len(content)/sectorSize) {
		stored := content[i*sectorSize:][:sectorSize]
		// A sector of zeros has a wrong checksum at every offset.
		if binary.BigEndian.Uint32(stored) == sectorChecksum(i*sectorSize, stored) {
			sectors[i] = sector{
				valid: true, lap: lap(binary.BigEndian.Uint64(stored[4:])), payload: stored[sectorHeader:],
				start: int(binary.BigEndian.Uint32(stored[12:])), length: int(binary.BigEndian.Uint32(stored[16:])),
			}
		}
	}
	return sectors
}

func encodeBatch(entries []*raft.Log) (batch []byte, err error) {
	err = codec.NewEncoderBytes(&batch, &msgpack).Encode(entries)
	return batch, err
}

// readLap returns the entries of a lap, and the offset at which the lap ends. If a batch that may have been
// confirmed is damaged, readLap returns the entries before that batch, and the problem.
func readLap(content []byte, l lap) (entries []*raft.Log, end int, problem error) {
	for rest := parseSectors(content); len(rest) > 0; {
		size := blockSize
		if rest[0].lap == l {
			size = blocksFor(rest[0].length)
		}
		batch := rest[:min(len(rest), size/sectorSize)]
		if slices.ContainsFunc(batch, func(s sector) bool { return s.lap != l || s.start != end }) {
			return entries, end, whyNotTorn(l, end, batch, rest)
		}
		decoded, err := decodeBatch(batch)
		if err != nil {
			return entries, end, blockError(end, err)
		}
		entries, end, rest = append(entries, decoded...), end+size, rest[len(batch):]
	}
	return entries, end, nil
}

// whyNotTorn returns nil if the incomplete batch at the offset start was never confirmed, and otherwise its problem.
// rest has all sectors from that offset on.
func whyNotTorn(l lap, start int, batch, rest []sector) error {
	unwritten := slices.ContainsFunc(batch, func(s sector) bool { return s.valid && s.lap != l })
	followed := slices.ContainsFunc(rest, func(s sector) bool { return s.lap == l && s.start != start })
	switch {
	case !unwritten:
		return blockError(start, errors.New("it cannot be read, or its checksum is wrong"))
	case followed: // a batch is written only after the previous batch was synced
		return blockError(start, errors.New("the disk has lost a write"))
	}
	return nil
}

func decodeBatch(batch []sector) (entries []*raft.Log, err error) {
	parts := make([][]byte, len(batch))
	for i, s := range batch {
		parts[i] = s.payload
	}
	if codec.NewDecoderBytes(bytes.Join(parts, nil), &msgpack).Decode(&entries) != nil {
		return nil, errUndecodable
	}
	return entries, nil
}

func blockError(offset int, problem error) error {
	return fmt.Errorf("block %d: %w", offset/blockSize, problem)
}
