package raftstore

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"jeton/internal/integrity"
	"jeton/internal/testing/testkit"
)

func (s journaledStore) content() []byte { return []byte(testkit.ReadFile(s.t, s.path())) }

// crashWith is crash, but the journal has that content.
func (s journaledStore) crashWith(content []byte) (dir string) {
	dir = s.crash()
	testkit.WriteFile(s.t, filepath.Join(dir, journalName), string(content))
	return dir
}

// tear returns the journal before a write, with those sectors of the write that have reached the disk.
func tear(before, after []byte, written func(sector int) bool) []byte {
	torn := slices.Clone(before)
	for at := 0; at < len(torn); at += sectorSize {
		if written(at / sectorSize) {
			copy(torn[at:], after[at:][:sectorSize])
		}
	}
	return torn
}

// withLongLastBatch returns a store with the entries 1 to 4, and its journal before the last of them. That entry
// takes the blocks 2 and 3.
func withLongLastBatch(t *testing.T) (s journaledStore, before []byte) {
	s = withJournal(t, 3)
	before = s.content()
	must(t, s.Log.StoreLog(entryOf(4, blockSize)))
	return s, before
}

const (
	lastBatchAt = 2 * blockSize
	usedBytes   = 4 * blockSize
)

// `make damage` flips every bit. Otherwise one bit of each byte of the headers is enough.
func TestNoFlippedBitChangesTheJournalUnnoticed(t *testing.T) {
	t.Parallel()
	s, _ := withLongLastBatch(t)
	content, counting, want := s.content(), s.file.journal.lap, entriesOf(t, s.Log)[1:]
	everyBit := testkit.Damage.Chosen()
	for bit := range 8 * sectorSize {
		if !everyBit && (bit%9 != 0 || bit > 8*2*sectorHeader) {
			continue
		}
		flip := func(at int) { content[at+bit/8] ^= 1 << (bit % 8) }
		for at := 0; at < usedBytes+blockSize; at += sectorSize {
			flip(at)
			if got := readLap(content, counting); (cmp.Or(got.skipped, got.lost) != nil) != (at < usedBytes) || (at >= usedBytes && !sameEntries(got.entries, want)) {
				t.Fatalf("bit %d of sector %d leaves %+v", bit, at/sectorSize, got)
			}
			flip(at)
		}
		// The other sectors are unused, so they may as well be damaged together.
		unused := slices.Clone(content)
		for at := usedBytes + blockSize; at < journalSize; at += sectorSize {
			unused[at+bit/8] ^= 1 << (bit % 8)
		}
		if got := readLap(unused, counting); cmp.Or(got.skipped, got.lost) != nil || !sameEntries(got.entries, want) {
			t.Fatalf("bit %d of the unused sectors leaves %+v", bit, got)
		}
	}
}

func TestAStartRefusesAJournalThatHasLostAConfirmedBatch(t *testing.T) {
	t.Parallel()
	s, before := withLongLastBatch(t)
	unused := sealBatch(noLap, 0, nil, journalSize)
	for name, damage := range map[string]func(content []byte) []byte{
		"a bit of the first batch": func(c []byte) []byte { c[100] ^= 1; return c },
		"a bit of the last batch":  func(c []byte) []byte { c[lastBatchAt+100] ^= 1; return c },
		"its last sector is zeros": func(c []byte) []byte { clear(c[usedBytes-sectorSize : usedBytes]); return c },
		"all of it is zeros":       func(c []byte) []byte { clear(c[lastBatchAt:usedBytes]); return c },
		"the file ends before it":  func(c []byte) []byte { return c[:lastBatchAt] },
		"the file is empty":        func([]byte) []byte { return nil },
		"its blocks are swapped": func(c []byte) []byte {
			return slices.Concat(c[:lastBatchAt], c[3*blockSize:usedBytes], c[lastBatchAt:3*blockSize], c[usedBytes:])
		},
		"an unused block has replaced its end": func(c []byte) []byte { copy(c[3*blockSize:usedBytes], before[usedBytes:]); return c },
		"only a torn batch follows the damage": func(c []byte) []byte {
			c[blockSize+100] ^= 1
			copy(c[3*blockSize:usedBytes], unused[3*blockSize:])
			return c
		},
		"an earlier write was lost": func(c []byte) []byte { copy(c[blockSize:lastBatchAt], unused[blockSize:]); return c },
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Open(s.crashWith(damage(s.content())), nil)
			testkit.WantError(t, err, journalName+" is damaged")
		})
	}
	dir := s.crash()
	must(t, os.Remove(filepath.Join(dir, journalName)))
	_, err := Open(dir, nil)
	testkit.WantError(t, err, journalName+" is damaged: it is missing")
}

func TestADamagedBatchCostsNothingOnceItsEntriesAreInBoltOrInASnapshot(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 5)
	must(t, s.Log.StoreLog(entryOf(6, 2*maxJournaled)))
	appendEach(t, s.Store, 7, 9)
	dir := s.crash()
	flipText(t, filepath.Join(dir, journalName), "entry 3;")
	if started := openDisk(t, dir); started.Pruned() == nil || len(entriesOf(t, started.Log)) != 9 {
		t.Errorf("the store starts with the entries %v, and reports %v", held(t, started.Log), started.Pruned())
	}

	takeSnapshot(t, s.Snapshots, 8, 1)
	dir = s.crash()
	flipText(t, filepath.Join(dir, journalName), "entry 8;")
	r, err := ReadRemains(dir, "", "")
	must(t, err)
	if r.Close(); r.end.Index != 9 {
		t.Errorf("a recovery ends at entry %d", r.end.Index)
	}
}

func TestAClosedStoreLeavesItsSuccessorsJournalAlone(t *testing.T) {
	t.Parallel()
	closed := withJournal(t, 3)
	must(t, closed.Close())
	s := openJournaled(t, closed.dir)
	appendEach(t, s.Store, 4, 6)
	if closed.Log.StoreLog(entryOf(4, 1)) == nil {
		t.Error("a closed store takes an entry")
	}
	must(t, closed.Close())
	wantLast(t, s.crash(), 6)
}

func TestASectorOfZerosIsInvalidAtEveryOffset(t *testing.T) {
	t.Parallel()
	if at := slices.IndexFunc(parseSectors(make([]byte, journalSize)), func(s sector) bool { return s.valid }); at >= 0 {
		t.Errorf("sector %d passes for unused", at)
	}
}

func TestATornBatchIsNoDamage(t *testing.T) {
	t.Parallel()
	s, before := withLongLastBatch(t)
	const first, sectors = lastBatchAt / sectorSize, (usedBytes - lastBatchAt) / sectorSize
	random := rand.New(rand.NewPCG(5, 6))
	// Each number has a bit for each sector that was written.
	for _, written := range []int{0, 1, 0x00ff, 0xff00, 0xfffe, 0x7fff, random.IntN(1<<sectors - 1), random.IntN(1<<sectors - 1)} {
		wantLast(t, s.crashWith(tear(before, s.content(), func(i int) bool { return i >= first && written>>(i-first)&1 == 1 })), 3)
	}
}

func TestAnOlderCopyOfTheJournalOrOfTheLogIsDamage(t *testing.T) {
	t.Parallel()
	s, before := withLongLastBatch(t)
	dir := s.crashWith(before)
	testkit.WriteFile(t, filepath.Join(dir, endFile), string(position{4, 1}.encode()))
	_, err := Open(dir, nil)
	testkit.WantError(t, err, "it ends at entry 3 instead of 4")

	older := testkit.ReadFile(t, s.file.path)
	must(t, s.Log.StoreLog(entryOf(5, 2*maxJournaled)))
	appendEach(t, s.Store, 6, 6)
	dir = s.crash()
	testkit.WriteFile(t, filepath.Join(dir, logFile), older)
	_, err = Open(dir, nil)
	testkit.WantError(t, err, "raft.db is damaged: it ends at entry 4, but the journal continues with entry 6")
}

// journalFaults are what other programs do to the journal of a running store.
var journalFaults = map[string]func(path string, older []byte) error{
	"deleted":     func(path string, _ []byte) error { return os.Remove(path) },
	"emptied":     func(path string, _ []byte) error { return os.Truncate(path, 0) },
	"overwritten": func(path string, older []byte) error { return os.WriteFile(path, older, 0o600) },
	"replaced": func(path string, older []byte) error {
		if err := os.WriteFile(path+".new", older, 0o600); err != nil {
			return err
		}
		return os.Rename(path+".new", path)
	},
}

func TestNoWriteIsConfirmedThatALostJournalWouldTakeWithIt(t *testing.T) {
	t.Parallel()
	for name, fault := range journalFaults {
		t.Run(name, func(t *testing.T) {
			s, older := withLongLastBatch(t)
			must(t, fault(s.path(), older))
			appendEach(t, s.Store, 5, 5)
			wantLast(t, s.crash(), 5)
			wantCured(t, s)
		})
	}
}

// wantCured checks that the store reports the damage of its journal once, and then uses a new journal.
func wantCured(t *testing.T, s journaledStore) {
	t.Helper()
	gone, err := s.Verify(t.Context(), 0)
	if err != nil || gone == nil || gone.File != s.path() {
		t.Fatalf("a verification finds %v, %v", gone, err)
	}
	next := held(t, s.Log)[1] + 1
	appendEach(t, s.Store, next, next)
	if gone, err := s.Verify(t.Context(), 0); gone != nil || err != nil || !bytes.Contains(s.content(), entryOf(next, 0).Data) {
		t.Errorf("the next verification finds %v, %v, or the journal lacks the next entry", gone, err)
	}
	wantLast(t, s.crash(), next)
}

func TestAnIdleStoreNoticesThatItsJournalWasMoved(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 3)
	must(t, os.Rename(s.path(), s.path()+".away"))
	must(t, s.SetOwner("self")) // as a node does every few seconds
	wantLast(t, s.crash(), 3)
	wantCured(t, s)
}

func TestAVerificationCuresTheJournalFromMemory(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 5)
	flipText(t, s.path(), "entry 3;")
	wantCured(t, s)
}

func TestNoAppendIsConfirmedOnceTheLogIsLost(t *testing.T) {
	t.Parallel()
	for name, fault := range journalFaults {
		t.Run(name, func(t *testing.T) {
			s := withJournal(t, 3)
			must(t, fault(s.file.path, nil))
			if err := s.file.StoreLog(entryOf(4, 1)); !integrity.IsDamage(err) {
				t.Errorf("the append ends with %v", err)
			}
		})
	}
}

func TestARecoveryAndAResumingNodeReadTheJournal(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 6)
	remainsOf := func(dir string) *Remains {
		r, err := ReadRemains(dir, "", "")
		must(t, err)
		r.Close()
		return r
	}
	dir, promised := s.crash(), integrity.Promises{LastIndex: 6, LastTerm: 1}
	if r, err := remainsOf(dir), Recheck(dir, "self", promised); r.end.Index != 6 || r.Damage != nil || err != nil {
		t.Errorf("the remains end at %d with %v, and a resuming node finds %v", r.end.Index, r.Damage, err)
	}

	flipText(t, filepath.Join(dir, journalName), "entry 5;")
	if r, err := remainsOf(dir), Recheck(dir, "self", promised); r.end.Index != 4 || r.Reached != 6 || r.Damage == nil || !integrity.IsDamage(err) {
		t.Errorf("the damaged remains end at %d with %v, and a resuming node finds %v", r.end.Index, r.Damage, err)
	}

	// Only the previous tree of bbolt still says which lap counts.
	must(t, s.SetOwner("self"))
	dir = s.crash()
	log := []byte(testkit.ReadFile(t, s.file.path))
	meta, err := readBoltMeta(bytes.NewReader(log))
	must(t, err)
	clear(log[int64(meta.root)*meta.pageSize:][:meta.pageSize])
	testkit.WriteFile(t, filepath.Join(dir, logFile), string(log))
	if r := remainsOf(dir); r.end.Index != 6 || r.Damage == nil {
		t.Errorf("without the root page, the remains end at %d with %v", r.end.Index, r.Damage)
	}
}
