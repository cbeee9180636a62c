package raftstore

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
)

// scan is what reading all files of a store has found. Reading changes nothing.
type scan struct {
	dir      string
	required bool     // whether everything must have a checksum
	end      position // that the store must reach
	// inUse is the end of the snapshot on which a running Raft relies, even if an older one and the log could
	// replace it.
	inUse uint64
	// keep, unless it is nil, gets every intact entry. In a damaged log, it can get an entry twice.
	keep func(*raft.Log)
	// uncached makes the reads come from the disk, except for the pages that bbolt has mapped.
	uncached bool

	snapshot *storedSnapshot   // the newest intact one, or nil
	others   []*storedSnapshot // the states of those that are older were not read
	unlisted bool              // whether the disk cannot return the directory of the snapshots

	bounds
	values   map[string][]byte
	size     int    // of the log's pages, even if its file is shorter
	badIndex uint64 // the highest entry that is damaged or missing; 0 if there is none
	badEntry error  // what is wrong with that entry
	broken   error  // what is wrong with the log's file as a whole, or with the term or the vote

	unmoved    []*raft.Log // the entries that only the journal has
	lapEnd     int         // the offset after their last batch
	badJournal error       // damage that may have cost entries
	badCopy    error       // damage to a batch of the journal whose entries bbolt has too
}

// lossOf returns the problem of a file whose data is gone. It returns nil for an error that says nothing about
// the data, such as a missing permission.
func lossOf(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return errors.New("it is missing")
	case integrity.IsUnreadable(err), errors.Is(err, syscall.EISDIR):
		return integrity.ErrUnreadable
	}
	return nil
}

// failedRead reports whether an error comes from the operating system, and not from the bytes that it has returned.
func failedRead(err error) bool {
	_, is := errors.AsType[*fs.PathError](err)
	return is
}

// readSnapshots reads states until it finds an intact one. It copies them to pace.
func (s *scan) readSnapshots(pace io.Writer) error {
	if s.uncached {
		forgetCached(filepath.Join(s.dir, snapshotsDir))
	}
	found, err := listSnapshots(filepath.Join(s.dir, snapshotsDir))
	if s.unlisted = integrity.IsUnreadable(err); err != nil && !s.unlisted {
		return err
	}
	for _, snapshot := range found {
		if s.snapshot == nil && snapshot.damage == nil {
			if err := snapshot.checkState(pace); err != nil {
				return err
			}
		}
		if s.snapshot == nil && snapshot.damage == nil {
			s.snapshot = snapshot
		} else {
			s.others = append(s.others, snapshot)
		}
	}
	return nil
}

// readLog reads the entries, the term and the vote. It copies the entries to pace. Damage is not an error.
func (s *scan) readLog(file *os.File, pace io.Writer) (err error) {
	var pages io.ReaderAt = file
	if s.uncached {
		dropFromCache(file)
	} else {
		pages = withReadAhead(file)
	}
	meta, metaErr := readBoltMeta(file)
	info, err := file.Stat() // afterwards, because the file of a running node grows
	if err != nil {
		return err
	}
	s.values, s.size = map[string][]byte{}, meta.Size()
	treeErr := walkBolt(pages, info.Size(), meta, map[string]boltVisit{
		confBucket: func(key, stored []byte) bool {
			value, problem := checkValue(key, stored, s.required)
			s.values[string(key)], s.broken = value, cmp.Or(s.broken, problem)
			return true
		},
		logsBucket: func(key, value []byte) bool {
			s.readEntry(key, value)
			_, err = pace.Write(value)
			return err == nil
		},
	})
	if first := cmp.Or(metaErr, treeErr); failedRead(first) && lossOf(first) == nil {
		return first
	}
	if treeErr != nil && s.keep != nil {
		s.keepEntriesOf(file, info.Size(), meta.Previous())
	}
	if s.broken = cmp.Or(metaErr, treeErr, s.broken); info.Size() == 0 {
		s.broken = errors.New("it is empty")
	}
	return err
}

// keepEntriesOf passes the intact entries of a further tree to keep, and ignores that tree's damage. It also takes
// the journal's lap from that tree, if the scan has none.
func (s *scan) keepEntriesOf(file *os.File, size int64, tree boltMeta) {
	scratch := *s
	_ = walkBolt(file, size, tree, map[string]boltVisit{
		confBucket: func(key, stored []byte) bool {
			if string(key) == lapKey && s.values[lapKey] == nil {
				s.values[lapKey], _ = checkValue(key, stored, true) // nil if it is damaged
			}
			return true
		},
		logsBucket: func(key, value []byte) bool {
			scratch.readEntry(key, value)
			return true
		},
	})
}

// readJournal continues the log with the entries of the lap that counts. It follows readLog.
func (s *scan) readJournal() error {
	counting := lap(numberOf(s.values[lapKey]))
	if counting == noLap {
		return nil
	}
	file, err := os.Open(filepath.Join(s.dir, journalName))
	if err != nil {
		if s.badJournal = lossOf(err); s.badJournal != nil {
			return nil
		}
		return err
	}
	defer file.Close()
	found, err := readLapFrom(file, counting)
	if err != nil {
		return err
	}
	s.lapEnd, s.badCopy, s.badJournal = found.end, found.skipped, found.lost
	for _, entry := range found.entries {
		switch {
		case entry.Index <= s.last: // it has moved into bbolt
			continue
		case entry.Index > s.last+1 && found.skipped != nil:
			s.badJournal = found.skipped
		case entry.Index > s.last+1:
			s.broken = cmp.Or(s.broken, fmt.Errorf("it ends at entry %d, but the journal continues with entry %d", s.last, entry.Index))
		}
		s.last, s.unmoved = entry.Index, append(s.unmoved, entry)
		s.noteIntact(entry)
	}
	return nil
}

// readEntry gets the entries in descending order.
func (s *scan) readEntry(key, value []byte) {
	if len(key) != 8 || binary.BigEndian.Uint64(key) == 0 {
		s.broken = cmp.Or(s.broken, errors.New("a key is not an index"))
		return
	}
	index := binary.BigEndian.Uint64(key)
	if s.first > index+1 {
		s.noteBad(s.first-1, errMissing)
	}
	s.first, s.last = index, max(s.last, index)
	if entry, err := decodeEntry(index, value, s.required); err != nil {
		s.noteBad(index, err)
	} else {
		s.noteIntact(entry)
	}
}

// noteIntact takes an entry whose checksum is right.
func (s *scan) noteIntact(entry *raft.Log) {
	switch index := entry.Index; {
	case index == s.end.Index && entry.Term < s.end.Term && index > s.covered():
		s.noteBad(index, errors.New("an entry of an earlier term has taken its place"))
	case s.keep != nil:
		s.keep(entry)
	}
}

func (s *scan) noteBad(index uint64, problem error) {
	if index > s.badIndex {
		s.badIndex, s.badEntry = index, entryError(index, problem)
	}
}

// lastUnmoved returns the last index in the journal, which may follow a damaged batch, or 0.
func (s *scan) lastUnmoved() uint64 {
	if len(s.unmoved) == 0 {
		return 0
	}
	return s.last
}

// covered returns the last index of the intact snapshot, or 0.
func (s *scan) covered() uint64 {
	if s.snapshot == nil {
		return 0
	}
	return s.snapshot.meta.Index
}

// needed returns the last index that the store is known to have had.
func (s *scan) needed() uint64 {
	needed := max(s.end.Index, s.covered())
	for _, other := range s.others {
		needed = max(needed, other.meta.Index)
	}
	return needed
}

// loss returns damage that has cost data, or nil if the intact snapshot and the log after it have everything.
func (s *scan) loss() *integrity.Damage {
	covered, needed := s.covered(), s.needed()
	switch {
	case s.broken != nil:
		return s.inLog(s.broken)
	case s.badJournal != nil:
		return s.inJournal(s.badJournal)
	case s.unlisted:
		return integrity.Damaged(filepath.Join(s.dir, snapshotsDir), integrity.ErrUnreadable)
	case s.inUse > covered:
		return s.lostSnapshot(s.inUse)
	case s.badIndex > covered:
		return s.inLog(s.badEntry)
	case s.first > covered+1:
		return s.lostSnapshot(s.first - 1)
	case max(s.last, covered) >= needed:
		return nil
	case s.last > covered && s.damagedSnapshot() == nil:
		return s.inLog(fmt.Errorf("it ends at entry %d instead of %d", s.last, needed))
	}
	return s.lostSnapshot(needed)
}

func (s *scan) inLog(problem error) *integrity.Damage {
	return integrity.Damaged(filepath.Join(s.dir, logFile), problem)
}

func (s *scan) inJournal(problem error) *integrity.Damage {
	return integrity.Damaged(filepath.Join(s.dir, journalName), problem)
}

func (s *scan) lostSnapshot(index uint64) *integrity.Damage {
	return cmp.Or(s.damagedSnapshot(), integrity.Damaged(s.dir, fmt.Errorf("neither a snapshot nor the log has the entries up to %d", index)))
}

// damagedSnapshot returns the damage of a snapshot that is no older than the intact one, or nil. An older one is
// not needed, and may be what a crash has left of its deletion.
func (s *scan) damagedSnapshot() *integrity.Damage {
	for _, other := range s.others {
		if other.damage != nil && other.meta.Index >= s.covered() {
			return other.damage
		}
	}
	return nil
}

// flaw returns damage that prune would remove, or nil.
func (s *scan) flaw() *integrity.Damage {
	// Without checksums, a gap before a snapshot's end may be one that an earlier release has left.
	if s.badEntry != nil && (s.required || !errors.Is(s.badEntry, errMissing)) {
		return s.inLog(s.badEntry)
	}
	if s.badCopy != nil {
		return s.inJournal(s.badCopy)
	}
	return s.damagedSnapshot()
}

// prune deletes the damaged snapshots and entries. The scan must have found no loss.
func (s *scan) prune(log raft.LogStore) error {
	for _, other := range s.others {
		if other.damage != nil {
			if err := os.RemoveAll(other.dir); err != nil {
				return err
			}
		}
	}
	if s.badIndex == 0 {
		return nil
	}
	return log.DeleteRange(0, s.badIndex)
}
