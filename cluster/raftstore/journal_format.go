package raftstore

import (
	"cmp"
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

// lapContent is what a journal has of one lap.
type lapContent struct {
	entries []*raft.Log // of all intact batches
	end     int         // the offset after the last of those batches
	// skipped is the problem of a batch before that offset, and lost that of a batch after it. Either batch may
	// have been confirmed.
	skipped, lost error
}

func readLap(content []byte, l lap) (found lapContent) {
	sectors := parseSectors(content)
	for at := 0; at < journalSize; {
		rest, size := sectors[at/sectorSize:], blockSize
		if rest[0].lap == l {
			size = blocksFor(rest[0].length)
		}
		batch := rest[:min(len(rest), size/sectorSize)]
		entries, err := decodeBatch(l, at, batch)
		if err == nil {
			at += size
			found = lapContent{entries: append(found.entries, entries...), end: at, skipped: cmp.Or(found.skipped, found.lost)}
			continue
		}
		// A batch is written only after the previous batch was synced, so only the last batch can be torn.
		next := slices.IndexFunc(rest, func(s sector) bool { return s.lap == l && s.start > at })
		torn := next < 0 && slices.ContainsFunc(batch, func(s sector) bool { return s.valid && s.lap != l })
		if !torn {
			found.lost = cmp.Or(found.lost, fmt.Errorf("block %d: %w", at/blockSize, err))
		}
		if next < 0 {
			break
		}
		at = rest[next].start
	}
	return found
}

var errIncomplete = errors.New("it is incomplete, or its checksum is wrong")

// decodeBatch returns the entries of the sectors that should have the batch at the offset start.
func decodeBatch(l lap, start int, batch []sector) (entries []*raft.Log, err error) {
	var payload []byte
	for _, s := range batch {
		if s.lap != l || s.start != start {
			return nil, errIncomplete
		}
		payload = append(payload, s.payload...)
	}
	if codec.NewDecoderBytes(payload, &msgpack).Decode(&entries) != nil {
		return nil, errUndecodable
	}
	return entries, nil
}
