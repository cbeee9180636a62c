package raftstore

import (
	"cmp"
	"encoding/binary"
	"errors"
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

func (l *checkedLog) journalPath() string { return filepath.Join(filepath.Dir(l.path), journalName) }

// unmoved returns the entries that are in the journal, but not in bbolt. It needs no lock.
func (l *checkedLog) unmoved() []*raft.Log { return *l.journaled.Load() }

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
	if err == nil && !l.journal.hasRoom(len(batch)) {
		err = l.beginLap()
	}
	if err == nil {
		err = l.checkWritable()
	}
	if err != nil {
		return err
	}
	if !l.journal.hasRoom(len(batch)) {
		return l.moveIntoBolt(entries)
	}
	return l.appendToJournal(entries, batch)
}

func (l *checkedLog) appendToJournal(entries []*raft.Log, batch []byte) error {
	j := l.journal
	problem := j.checkLatest()
	blocks := sealBatch(j.lap, j.end, batch, blocksFor(len(batch)))
	if j.write(blocks) != nil {
		// The batch is incomplete, so it does not count. But a further batch in its place could mix with it.
		l.closeJournal()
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
	l.journaled.Store(&unmoved)
	// These checks come last, so that no write into a deleted file is confirmed.
	if err := l.checkLinked(); err != nil {
		return err
	}
	if problem == nil && !surelyLinked(j.file) {
		problem = j.check()
	}
	if problem == nil {
		return nil
	}
	return l.insist(func() error { return l.cureJournal(problem) })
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
	if l.checksums {
		entries = withChecksums(entries)
	}
	err := l.write(func() error { return l.bolt.StoreLogs(entries) })
	if err == nil {
		l.journaled.Store(new([]*raft.Log))
	}
	return err
}

// setLap moves the journal's entries into bbolt, and then makes another lap count. Two transactions are safe,
// because a start skips the entries that bbolt has.
func (l *checkedLog) setLap(next lap) error {
	stored, _ := l.Get([]byte(lapKey)) // nil if it is missing
	if lap(numberOf(stored)) == next {
		return nil
	}
	if err := l.moveIntoBolt(nil); err != nil {
		return err
	}
	if err := l.set([]byte(lapKey), binary.BigEndian.AppendUint64(nil, uint64(next))); err != nil {
		return err
	}
	if l.journal != nil {
		l.journal.lap, l.journal.end = next, 0
	}
	return nil
}

// beginLap empties the journal. If the journal cannot be created, the log does without it for a while.
func (l *checkedLog) beginLap() (err error) {
	if l.journal == nil {
		// Another store's directory may have taken the place of this one.
		if err := cmp.Or(l.setLap(noLap), l.checkName()); err != nil {
			return err
		}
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
	content, err := readJournal(j.file)
	if err != nil {
		return err
	}
	_, end, problem := readLap(content, j.lap)
	if problem == nil && end != j.end {
		problem = errOverwritten
	}
	return l.cureJournal(cmp.Or(problem, j.check()))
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

// replayJournal moves the entries that a crash has left in the journal into bbolt. On a full disk they stay, and the
// journal is synced, because a killed process may have written a batch without syncing it.
func (l *checkedLog) replayJournal() error {
	if l.setLap(noLap) == nil {
		return nil
	}
	file, err := os.OpenFile(l.journalPath(), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(machine.Sync(file), file.Close())
}
