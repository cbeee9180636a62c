package raftstore

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"jeton/internal/testing/testkit"
)

// journaledStore is a running store that uses its journal.
type journaledStore struct {
	*Store
	t   *testing.T
	dir string
}

func openJournaled(t *testing.T, dir string) journaledStore {
	t.Helper()
	s := openWithChecksums(t, dir)
	s.UseJournal()
	return journaledStore{s, t, dir}
}

// withJournal returns a store whose first entry is in bbolt. The journal has the others, in one block each.
func withJournal(t *testing.T, last uint64) journaledStore {
	t.Helper()
	s := openJournaled(t, t.TempDir())
	appendEach(t, s.Store, 1, last)
	return s
}

func (s journaledStore) path() string { return filepath.Join(s.dir, journalName) }

// crash returns a copy of the files, as a crash would leave them. Its endFile is as far behind as it can be, so that
// only the log and the journal say which entries were confirmed.
func (s journaledStore) crash() (dir string) {
	s.t.Helper()
	dir = s.t.TempDir()
	must(s.t, os.CopyFS(dir, os.DirFS(s.dir)))
	testkit.WriteFile(s.t, filepath.Join(dir, endFile), string(position{}.encode()))
	return dir
}

func entriesOf(t *testing.T, log raft.LogStore) (entries []*raft.Log) {
	t.Helper()
	ends := held(t, log)
	for index := ends[0]; index > 0 && index <= ends[1]; index++ {
		entry := new(raft.Log)
		must(t, log.GetLog(index, entry))
		entries = append(entries, entry)
	}
	return entries
}

// wantLast starts a store, whose log must be whole and end at that index.
func wantLast(t *testing.T, dir string, want uint64) {
	t.Helper()
	s := openDisk(t, dir)
	if got := uint64(len(entriesOf(t, s.Log))); got != want {
		t.Errorf("the store starts with %d entries, want %d", got, want)
	}
	must(t, s.Close())
}

func TestAJournaledLogIsAnOrdinaryLogThroughCrashes(t *testing.T) {
	t.Parallel()
	random, s := rand.New(rand.NewPCG(3, 4)), openJournaled(t, t.TempDir())
	var want []*raft.Log
	term := uint64(1)
	for step := range 120 {
		last := max(held(t, s.Log)[1], s.SnapshotEnd())
		switch random.IntN(12) {
		case 0: // a new leader's entries will take the same indexes
			if from := last - random.Uint64N(3); last > s.SnapshotEnd()+3 {
				must(t, s.Log.DeleteRange(from, last))
				want, term = slices.DeleteFunc(want, func(e *raft.Log) bool { return e.Index >= from }), term+1
			}
		case 1:
			if len(want) > 0 && last > s.SnapshotEnd() {
				takeSnapshot(t, s.Snapshots, last, want[len(want)-1].Term)
				drop := random.IntN(len(want))
				must(t, s.Log.DeleteRange(want[0].Index, want[drop].Index))
				want = want[drop+1:]
			}
		case 2:
			s = openJournaled(t, s.crash())
		default:
			batch := make([]*raft.Log, 1+random.IntN(3))
			for i := range batch {
				batch[i] = entryOf(last+1+uint64(i), []int{0, 3800, 40_000, 60_000}[random.IntN(4)])
				batch[i].Term = term
			}
			must(t, s.Log.StoreLogs(batch))
			want = append(want, batch...)
		}
		if got := entriesOf(t, s.file); !sameEntries(got, want) {
			t.Fatalf("after step %d, the log has the entries %v, and should have %d", step, held(t, s.Log), len(want))
		}
	}
}

func TestAFullJournalMovesIntoBoltAndBeginsAgain(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 1)
	for index := uint64(2); index <= 50; index++ {
		must(t, s.Log.StoreLog(entryOf(index, 100_000)))
	}
	if info, err := os.Stat(s.path()); err != nil || info.Size() != journalSize {
		t.Errorf("the journal is %v, %v", info, err)
	}
	if gone, err := s.Verify(t.Context(), 0); gone != nil || err != nil {
		t.Errorf("a verification finds %v, %v", gone, err)
	}
	wantLast(t, s.crash(), 50)
}

func TestEntriesOfAnEarlierLapNeverComeBack(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 6)
	must(t, s.Log.DeleteRange(2, 6))
	wantLast(t, s.crash(), 1)
	// The blocks of the entries 3 to 6 follow the new entry, and their indexes fit again.
	must(t, s.Log.StoreLog(&raft.Log{Index: 2, Term: 2}))
	wantLast(t, s.crash(), 2)
}

func TestAJournalDoesNotUndoALaterWriteToBolt(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 3)
	must(t, s.Log.StoreLog(entryOf(4, 2*maxJournaled)))
	appendEach(t, s.Store, 5, 6)
	takeSnapshot(t, s.Snapshots, 5, 1)
	must(t, s.Log.DeleteRange(1, 3))
	if got := held(t, openDisk(t, s.crash()).Log); got != [2]uint64{4, 6} {
		t.Errorf("the store starts with the entries %v", got)
	}
}

func TestACleanStopLeavesEverythingInBolt(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 5)
	must(t, s.Close())
	if _, err := os.Stat(s.path()); !os.IsNotExist(err) {
		t.Errorf("the journal remains: %v", err)
	}
	wantLast(t, s.dir, 5)
}

func TestAStoreHasNoJournalUntilItIsToldToUseOne(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	appendEach(t, openWithChecksums(t, dir), 1, 3)
	if _, err := os.Stat(filepath.Join(dir, journalName)); !os.IsNotExist(err) {
		t.Errorf("there is a journal: %v", err)
	}
}

func TestAStoreSaysWhetherItsLatestAppendWentToTheJournal(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 3)
	afterSmall := s.EndsInJournal()
	must(t, s.Log.StoreLog(entryOf(4, maxJournaled+1)))
	if afterLarge := s.EndsInJournal(); !afterSmall || afterLarge {
		t.Errorf("after a small entry: %t; after a large entry: %t", afterSmall, afterLarge)
	}
}

func TestTheJournalMovesWithItsStore(t *testing.T) {
	t.Parallel()
	to := t.TempDir()
	must(t, Move(withJournal(t, 5).crash(), to))
	wantLast(t, to, 5)
}

func TestEntriesAreReadWhileTheyMoveIntoBolt(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 1)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for index := uint64(2); index <= 70; index++ {
			if err := s.Log.StoreLog(entryOf(index, 100_000)); err != nil {
				t.Error(err)
			}
		}
	}()
	for finished := false; !finished; {
		select {
		case <-done:
			finished = true
		default:
		}
		var entry raft.Log
		if last := held(t, s.Log)[1]; s.file.GetLog(last, &entry) != nil || entry.Index != last {
			t.Errorf("entry %d cannot be read", last)
		}
	}
	if gone, err := s.Verify(t.Context(), 0); gone != nil || err != nil {
		t.Errorf("a read has met damage: %v, %v", gone, err)
	}
}
