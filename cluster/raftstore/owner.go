package raftstore

import (
	"bytes"
	"hash/fnv"

	"jeton/internal/integrity"
)

// ownerKey is the key of the stable store that says which node id the store belongs to. Releases up to 0.6.0 write
// 0 there, so their stores belong to any id.
const ownerKey = "DiskCheck"

// ownerValue returns the value of ownerKey for a node id.
func ownerValue(id string) uint64 {
	sum := fnv.New64a()
	_, _ = sum.Write([]byte(id)) // a hash never fails
	return sum.Sum64()
}

// belongsToOther reports whether a scan has found the store of a different node id.
func (s *scan) belongsToOther(id string) bool {
	owner := numberOf(s.values[ownerKey])
	return owner != 0 && owner != ownerValue(id)
}

// SetOwner records that the store belongs to a node id, whichever id it had.
func (s *Store) SetOwner(id string) error {
	return s.Stable.SetUint64([]byte(ownerKey), ownerValue(id))
}

// checkOwner fails if another id's log was copied over the open file. A write misses that if both logs have had
// equally many transactions, and SetOwner would then overwrite the evidence. The caller holds l.mu.
func (l *checkedLog) checkOwner() error {
	known, _ := l.Get([]byte(ownerKey)) // nil if it is missing
	return l.use(func() error {
		if stored, err := l.bolt.Get([]byte(ownerKey)); err == nil && numberOf(known) != 0 && !bytes.HasPrefix(stored, known) {
			return l.fail(errOverwritten)
		}
		return nil
	})
}

// Claim marks the store as that of a node id. It returns an *integrity.Damage if the store belongs to another id:
// a volume from before a repair can come back, and lacks what the new member has promised since.
func (s *Store) Claim(id string) error {
	switch owner, _ := s.Stable.GetUint64([]byte(ownerKey)); owner { // 0 if it is missing
	case ownerValue(id):
	case 0:
		_ = s.SetOwner(id) // a full disk must not prevent the start
	default:
		return integrity.Damaged(s.file.path, integrity.ErrOtherOwner)
	}
	return nil
}
