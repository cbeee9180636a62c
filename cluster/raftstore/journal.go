package raftstore

import (
	"cmp"
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
	"jeton/internal/system/machine"
)

// bbolt syncs twice for each commit. The newest entries therefore go to the journal, a small file where an append
// needs one write and one sync. They move into bbolt when that file is full. Until then they also stay in memory, so
// a running store never reads them from the journal. docs/internals/journal.md explains the design.
//
// bbolt records which lap of the journal counts. While a lap counts, the last index in bbolt never decreases. So a
// start can take exactly those entries of the lap that come after that index.
//
// The caller of each method of checkedLog in this file holds l.mu, unless its comment says otherwise.

const (
	// lapKey is the key of the stable store that has the lap.
	lapKey = "JournalLap"
	// maxJournaled is the size in bytes above which a batch goes directly into bbolt. Writing it twice would cost
	// more than the second sync.
	maxJournaled = 128 << 10
	// createAgainAfter is the pause after the journal could not be created, as on a full disk.
	createAgainAfter = time.Minute
)

// UseJournal makes appends cost one sync instead of two, once the store has checksums. No release up to 0.9.0 may
// open the store afterwards, because it would miss the newest entries after a crash.
func (s *Store) UseJournal() {
	if s.file != nil {
		s.file.journaling.Store(true)
	}
}

// EndsInJournal reports whether the newest entries are only in the journal.
func (s *Store) EndsInJournal() bool { return s.file != nil && len(s.file.unmoved()) > 0 }

func (l *checkedLog) journalPath() string { return filepath.Join(filepath.Dir(l.path), journalName) }

// unmoved returns the entries that are in the journal, but not in bbolt. It needs no lock.
func (l *checkedLog) unmoved() []*raft.Log { return *l.unmovedEntries.Load() }

// lastInBolt returns the last index that bbolt has. Without the lock, bbolt may already have more.
func (l *checkedLog) lastInBolt() uint64 {
	last := l.bounds.Load().last // first, because an entry is in unmoved before it is within the bounds
	if unmoved := l.unmoved(); len(unmoved) > 0 {
		return unmoved[0].Index - 1
	}
	return last
}

// readUnmoved reports whether an entry is only in the journal, and returns it from memory. It needs no lock.
func (l *checkedLog) readUnmoved(index uint64, entry *raft.Log) bool {
	unmoved := l.unmoved()
	if len(unmoved) == 0 || index < unmoved[0].Index || index > unmoved[len(unmoved)-1].Index {
		return false
	}
	*entry = *unmoved[index-unmoved[0].Index]
	return true
}

// fitsJournal reports whether the entries are small, and continue the log without a gap.
func (l *checkedLog) fitsJournal(entries []*raft.Log) bool {
	last, size := l.bounds.Load().last, 0
	for i, entry := range entries {
		if size += len(entry.Data); last == 0 || entry.Index != last+1+uint64(i) || size > maxJournaled {
			return false
		}
	}
	return true
}

// store makes the entries durable, in the journal if possible. After an error, it had no effect, or the store takes
// no further write.
func (l *checkedLog) store(entries []*raft.Log) error {
	if !l.journaling.Load() || !l.required.Load() || time.Now().Before(l.createAt) || !l.fitsJournal(entries) {
		return l.moveIntoBolt(entries)
	}
	batch, err := encodeBatch(entries)
	if err := cmp.Or(err, l.checkWritable()); err != nil {
		return err
	}
	if err := l.cureJournal(l.journal.checkLatest()); err != nil {
		return err
	}
	if !l.journal.hasRoom(len(batch)) {
		if err := l.beginLap(); err != nil {
			return err
		}
	}
	if !l.journal.hasRoom(len(batch)) {
		return l.moveIntoBolt(entries)
	}
	return l.appendToJournal(entries, batch)
}

func (l *checkedLog) appendToJournal(entries []*raft.Log, batch []byte) error {
	j := l.journal
	blocks := sealBatch(j.lap, j.end, batch, blocksFor(len(batch)))
	if j.write(blocks) != nil {
		// The batch is incomplete, so it does not count. But a further batch in its place could mix with it.
		j.spent = true
		return l.moveIntoBolt(entries)
	}
	if err := l.finishAppend(blocks); err != nil {
		return err
	}
	j.end += len(blocks)
	unmoved := l.unmoved()
	for _, entry := range entries {
		unmoved = append(unmoved, new(*entry))
	}
	l.unmovedEntries.Store(&unmoved)
	// These checks come last, so that no write into a deleted file is confirmed.
	if err := l.checkLinked(); err != nil {
		return err
	}
	if surelyLinked(j.file) {
		return nil
	}
	return l.insist(func() error { return l.cureJournal(j.check()) })
}

// finishAppend syncs the blocks that were just written. After a failure they may be on the disk, so they are
// written again until that is certain, as in finishCommit.
func (l *checkedLog) finishAppend(blocks []byte) error {
	j := l.journal
	failure := machine.SyncData(j.file)
	if failure == nil {
		return nil
	}
	l.logger.Error("a sync of the journal has failed, so its last batch is written again", "error", failure)
	return l.insist(func() error {
		if err := j.write(blocks); err != nil {
			return err
		}
		return machine.SyncData(j.file)
	})
}

// moveIntoBolt stores the journal's entries, and then the given entries, in one transaction.
func (l *checkedLog) moveIntoBolt(entries []*raft.Log) error {
	if entries = slices.Concat(l.unmoved(), entries); len(entries) == 0 {
		return nil
	}
	// After a failure, a small write first shows that the disk takes any. So many entries may need a larger mapping,
	// which a read-only file system refuses, and the store would then have to give up the file.
	if l.journal != nil && l.journal.spent {
		if err := l.storeLap(l.countingLap()); err != nil {
			return err
		}
	}
	if l.checksums {
		entries = withChecksums(entries)
	}
	err := l.write(func() error { return l.bolt.StoreLogs(entries) })
	if err == nil {
		l.unmovedEntries.Store(new([]*raft.Log))
	}
	return err
}

// countingLap returns the lap that bbolt has recorded.
func (l *checkedLog) countingLap() lap {
	stored, _ := l.Get([]byte(lapKey)) // nil if it is missing
	return lap(numberOf(stored))
}

// setLap moves the journal's entries into bbolt, and then makes another lap count. Two transactions are safe,
// because a start skips the entries that bbolt has.
func (l *checkedLog) setLap(next lap) error {
	if err := l.moveIntoBolt(nil); err != nil || l.countingLap() == next {
		return err
	}
	return l.recordLap(next)
}

func (l *checkedLog) storeLap(counting lap) error {
	return l.set([]byte(lapKey), binary.BigEndian.AppendUint64(nil, uint64(counting)))
}

// recordLap makes another lap count.
func (l *checkedLog) recordLap(next lap) error {
	err := l.storeLap(next)
	if err == nil && l.journal != nil {
		l.journal.lap, l.journal.end = next, 0
	}
	return err
}

// endLapBefore precedes a deletion. It ends the lap if a start would otherwise take deleted entries from the journal.
// It needs as little room as it can for entries that a snapshot has replaced, because the disk may be full.
func (l *checkedLog) endLapBefore(from, to uint64) error {
	held, inBolt := *l.bounds.Load(), l.lastInBolt()
	replaced := from <= held.first && to <= l.snapshots.index.Load() && inBolt < held.last
	switch {
	case to < inBolt:
		return nil
	case replaced && to >= held.last: // the entries stay in memory, in case the deletion fails
		return l.recordLap(noLap)
	case replaced && held.first < inBolt: // the journal's entries can then take those pages
		if err := l.deleteFromBolt(from, inBolt-1); err != nil {
			return err
		}
	}
	return l.setLap(noLap)
}

// beginLap empties the journal. If the journal cannot be created, the log does without it for a while.
func (l *checkedLog) beginLap() (err error) {
	if l.journal == nil || l.journal.spent {
		// Another store's directory may have taken the place of this one.
		if err := cmp.Or(l.setLap(noLap), l.checkName()); err != nil {
			return err
		}
		l.closeJournal()
		if l.journal, err = createJournal(l.journalPath()); err != nil {
			l.logger.Warn("cannot create the journal, so changes are slower; trying again in a minute", "error", err)
			l.createAt = time.Now().Add(createAgainAfter)
			return nil
		}
	}
	return l.setLap(lap(rand.Uint64() | 1))
}

// cureJournal moves the journal's entries from memory into bbolt, unless the problem is nil. The next append then
// creates a new file.
func (l *checkedLog) cureJournal(problem error) error {
	if problem == nil {
		return nil
	}
	if l.journal.spent = true; surelyDeleted(l.journal.file) {
		_ = l.journal.file.Truncate(0) // on a full disk, the entries need its room
	}
	if err := l.setLap(noLap); err != nil {
		return err
	}
	l.closeJournal()
	_ = l.notice(integrity.Damaged(l.journalPath(), problem))
	return nil
}

// verifyJournal reads the lap from the disk, and cures its damage. It takes l.mu, so writes wait for the small file.
func (l *checkedLog) verifyJournal() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	j := l.journal
	if j == nil || j.lap == noLap {
		return nil
	}
	found, err := readLapFrom(j.file, j.lap)
	if err != nil {
		return err
	}
	problem := cmp.Or(j.check(), found.skipped, found.lost)
	if problem == nil && found.end < j.end {
		problem = errOverwritten
	}
	return l.cureJournal(problem)
}

func (l *checkedLog) closeJournal() {
	if l.journal != nil {
		_ = l.journal.file.Close() // every confirmed write was synced
		l.journal = nil
	}
}

// removeJournal leaves everything in bbolt. If that fails, as on a full disk, the journal stays for the next start.
func (l *checkedLog) removeJournal() {
	unneeded := l.setLap(noLap) == nil && l.journal != nil && l.checkName() == nil
	if l.closeJournal(); unneeded {
		_ = os.Remove(l.journalPath()) // a file that remains does not count
	}
}

// replayJournal moves the entries that a crash has left in the journal into bbolt. If the disk is too full for that,
// they stay, and the store watches their file. The caller need not hold l.mu, because the store is not open yet.
func (l *checkedLog) replayJournal(end int) (err error) {
	if err := l.setLap(noLap); err == nil || l.unfinished || integrity.IsDamage(err) {
		return err
	}
	l.journal, err = reopenJournal(l.journalPath(), l.countingLap(), end)
	return err
}
