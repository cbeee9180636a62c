package raftstore

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
	"jeton/internal/testing/testkit"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openDisk(t testing.TB, dir string) *Store {
	t.Helper()
	s, err := Open(dir, hclog.NewNullLogger())
	must(t, err)
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func openWithChecksums(t testing.TB, dir string) *Store {
	t.Helper()
	s := openDisk(t, dir)
	must(t, s.AddChecksums())
	return s
}

func entryOf(index uint64, size int) *raft.Log {
	return &raft.Log{Index: index, Term: 1, Data: fmt.Appendf(bytes.Repeat([]byte{'.'}, size), "entry %d;", index)}
}

// appendEach writes each entry in its own transaction, which leaves older copies of the last pages in the file.
func appendEach(t *testing.T, s *Store, from, to uint64) {
	t.Helper()
	for index := from; index <= to; index++ {
		must(t, s.Log.StoreLog(entryOf(index, 200)))
	}
}

func flipText(t *testing.T, path, text string) {
	t.Helper()
	data := []byte(testkit.ReadFile(t, path))
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	must(t, err)
	defer file.Close()
	_, err = file.WriteAt(bytes.ReplaceAll(data, []byte(text), append([]byte{text[0] ^ 1}, text[1:]...)), 0)
	must(t, err)
}

// contentOf returns what a scan finds in a stopped store.
func contentOf(t *testing.T, dir string) (entries []*raft.Log, values map[string][]byte, loss *integrity.Damage) {
	t.Helper()
	found := &scan{dir: dir, keep: func(entry *raft.Log) { entries = append(entries, entry) }}
	must(t, found.readStopped())
	return entries, found.values, found.loss()
}

// A page number or a count with a flipped bit can lead to an intact log that is shorter.
func TestNoFlippedBitChangesTheLogOrTheVoteUnnoticed(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	dir := t.TempDir()
	s := openWithChecksums(t, dir)
	must(t, s.Stable.SetUint64([]byte(KeyTerm), 7))
	must(t, s.Stable.Set([]byte(KeyVoteCandidate), []byte("node-1")))
	appendEach(t, s, 1, 14)
	must(t, s.Close())
	entries, values, _ := contentOf(t, dir)
	path := filepath.Join(dir, logFile)
	data := []byte(testkit.ReadFile(t, path))
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	must(t, err)
	defer file.Close()
	noticed, everyBit := 0, testkit.Damage.Chosen()
	for at := range len(bytes.TrimRight(data, "\x00")) {
		if at%os.Getpagesize() >= 200 && !everyBit {
			continue
		}
		for _, changed := range []byte{1, 2, 4, 8, 16, 32, 64, 128, 0} {
			_, err := file.WriteAt([]byte{data[at] ^ changed}, int64(at))
			must(t, err)
			if gotEntries, gotValues, loss := contentOf(t, dir); loss != nil {
				noticed++
			} else if !sameEntries(gotEntries, entries) || !reflect.DeepEqual(gotValues, values) {
				t.Fatalf("byte %d with the bits %#x flipped leaves %d of %d entries, and the values %q", at, changed, len(gotEntries), len(entries), gotValues)
			}
		}
	}
	if len(entries) != 14 || noticed == 0 {
		t.Errorf("%d entries, and %d flips were noticed", len(entries), noticed)
	}
}

// sameEntries ignores the time zone of AppendedAt, which has no checksum.
func sameEntries(a, b []*raft.Log) bool {
	return slices.EqualFunc(a, b, func(a, b *raft.Log) bool {
		return a.Index == b.Index && a.Term == b.Term && a.Type == b.Type && bytes.Equal(a.Data, b.Data) && a.AppendedAt.Equal(b.AppendedAt)
	})
}

// The scan knows more about bbolt's pages than bbolt documents, so it must accept every tree that bbolt builds.
func TestAStoreThatIsOnlyUsedIsNeverDamaged(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	random, dir := rand.New(rand.NewPCG(1, 2)), t.TempDir()
	s := openDisk(t, dir)
	for step := range 150 {
		bounds, snapshot := held(t, s.Log), s.SnapshotEnd()
		last := max(bounds[1], snapshot)
		switch random.IntN(10) {
		case 0: // a conflict
			if last > snapshot {
				must(t, s.Log.DeleteRange(snapshot+1+random.Uint64N(last-snapshot), last))
			}
		case 1: // a snapshot and its compaction
			if last > snapshot {
				takeSnapshot(t, s.Snapshots, snapshot+1+random.Uint64N(last-snapshot), 1)
				must(t, s.Log.DeleteRange(bounds[0], bounds[0]+random.Uint64N(s.SnapshotEnd()-bounds[0]+1)))
			}
		case 2:
			if step%4 == 0 { // a leader's snapshot
				takeSnapshot(t, s.Snapshots, last+100, 1)
			}
		case 3:
			must(t, s.Close())
			if s = openDisk(t, dir); s.Pruned() != nil {
				t.Fatalf("step %d: %v", step, s.Pruned())
			}
		default:
			var entries []*raft.Log
			for i := range 1 + random.Uint64N(200) {
				entries = append(entries, entryOf(last+1+i, []int{0, 300, 1500, 9000}[random.IntN(4)]))
			}
			must(t, s.Log.StoreLogs(entries))
		}
		if step == 50 {
			must(t, s.AddChecksums())
		}
		if gone, err := s.Verify(t.Context(), 0); gone != nil || err != nil {
			t.Fatalf("step %d: %v, %v", step, gone, err)
		}
	}
}

func TestVerifyingBesideWritesFindsNoDamage(t *testing.T) {
	t.Parallel()
	s := openWithChecksums(t, t.TempDir())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for index := uint64(1); index < 2000; index += 50 {
			fill(t, s.Log, index, index+49, 1)
			takeSnapshot(t, s.Snapshots, index+40, 1)
			if err := s.Log.DeleteRange(0, index+30); err != nil {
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
		_, _ = s.Snapshots.List()
		if gone, err := s.Verify(t.Context(), 0); gone != nil || err != nil {
			t.Errorf("%v, %v", gone, err)
		}
	}
}

func TestChecksumsAreAddedToWhatAStoreAlreadyHolds(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"entry 200;", "node-1"} {
		dir := t.TempDir()
		s := openDisk(t, dir)
		var entries []*raft.Log
		for index := range uint64(300) {
			entries = append(entries, entryOf(index+1, 10))
		}
		must(t, s.Log.StoreLogs(entries))
		must(t, s.Stable.Set([]byte(KeyVoteCandidate), []byte("node-1")))
		must(t, s.AddChecksums())
		must(t, s.Close())

		s = openDisk(t, dir)
		var entry raft.Log
		must(t, s.Log.GetLog(200, &entry))
		if candidate, _ := s.Stable.Get([]byte(KeyVoteCandidate)); string(candidate) != "node-1" || entry.Extensions != nil {
			t.Errorf("a checksum has left the store, in %q or %q", candidate, entry.Extensions)
		}
		must(t, s.Close())
		flipText(t, filepath.Join(dir, logFile), text)
		_, err := Open(dir, nil)
		testkit.WantError(t, err, "raft.db is damaged", "the checksum is wrong")
	}
}

// withSnapshot returns a stopped store with the entries 1 to 20, and a snapshot up to 10.
func withSnapshot(t *testing.T) (dir, snapshot string) {
	dir = t.TempDir()
	s := openWithChecksums(t, dir)
	appendEach(t, s, 1, 20)
	takeSnapshot(t, s.Snapshots, 10, 1)
	must(t, s.Close())
	found, _ := filepath.Glob(filepath.Join(dir, snapshotsDir, "*"))
	return dir, found[0]
}

func TestAStartRemovesDamageThatCostsNothing(t *testing.T) {
	t.Parallel()
	dir, _ := withSnapshot(t)
	flipText(t, filepath.Join(dir, logFile), "entry 7;")
	if s := openDisk(t, dir); s.Pruned() == nil || held(t, s.Log) != [2]uint64{8, 20} {
		t.Errorf("an entry that the snapshot covers: %v, and the log has %v", s.Pruned(), held(t, s.Log))
	}

	dir, snapshot := withSnapshot(t)
	flipText(t, filepath.Join(snapshot, metaFile), `10,`)
	if s := openDisk(t, dir); s.Pruned() == nil || s.SnapshotEnd() != 0 || held(t, s.Log) != [2]uint64{1, 20} {
		t.Errorf("a snapshot that the log covers: %v, and the log has %v", s.Pruned(), held(t, s.Log))
	}
}

func TestASnapshotThatIsGoneIsDamageEvenIfTheLogIsEmpty(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openWithChecksums(t, dir)
	takeSnapshot(t, s.Snapshots, 100, 1)
	must(t, s.Close())
	must(t, os.RemoveAll(filepath.Join(dir, snapshotsDir)))
	_, err := Open(dir, nil)
	testkit.WantError(t, err, "is damaged", "entries up to 100")
}

func TestTheRemainsOfAStoreEndBeforeTheFirstDamagedEntry(t *testing.T) {
	t.Parallel()
	dir, _ := withSnapshot(t)
	flipText(t, filepath.Join(dir, logFile), "entry 15;")
	r, err := ReadRemains(dir, "", "")
	must(t, err)
	defer r.Close()
	if h := r.history; h.snapshot.meta.Index != 10 || h.end.Index != 14 {
		t.Errorf("the snapshot ends at %d, and the entries at %d", h.snapshot.meta.Index, h.end.Index)
	}
}

func TestOnlyTheLatestDamagedCopyIsKept(t *testing.T) {
	t.Parallel()
	dir, _ := withSnapshot(t)
	for _, id := range []string{"first", "second", "second"} {
		testkit.WriteFile(t, filepath.Join(dir, "peers.json"), "{}")
		_, err := MoveAside(dir, id)
		must(t, err)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "*", "*")); len(left) != 1 || left[0] != filepath.Join(dir, "damaged-second", "peers.json") {
		t.Errorf("the directory has %q", left)
	}
}

func TestAReadThatFailsIsNotDamage(t *testing.T) {
	t.Parallel()
	s := openWithChecksums(t, t.TempDir())
	appendEach(t, s, 1, 3)
	unreadable, err := os.OpenFile(s.file.path, os.O_WRONLY, 0)
	must(t, err)
	defer unreadable.Close()
	readable := s.file.file
	s.file.file = unreadable
	_, verifyErr := s.Verify(t.Context(), 0)
	for _, err := range []error{verifyErr, s.Log.StoreLog(entryOf(4, 1))} {
		if err == nil || integrity.IsDamage(err) {
			t.Errorf("the error is %v", err)
		}
	}
	s.file.file = readable
	appendEach(t, s, 4, 4)
}

// A short log has no page of its own. Once the log grows, bbolt frees the page whose id stands in that log's header.
func TestAWrongPageIDInAShortLogIsDamage(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openWithChecksums(t, dir)
	appendEach(t, s, 1, 1)
	must(t, s.Close())
	path, bucket := filepath.Join(dir, logFile), "logs"+strings.Repeat("\x00", 16) // its name, root page and sequence
	testkit.WriteFile(t, path, strings.ReplaceAll(testkit.ReadFile(t, path), bucket+"\x00\x00", bucket+"\x00\x40"))

	if _, _, loss := contentOf(t, dir); loss == nil {
		t.Error("the log passes for intact")
	}
}

// bbolt reuses free pages without looking whether the file still has them.
func TestALogThatHasLostOnlyFreePagesGrowsAgain(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openWithChecksums(t, dir)
	must(t, s.Log.StoreLog(entryOf(1, 1<<20)))
	takeSnapshot(t, s.Snapshots, 1, 1)
	must(t, s.Log.DeleteRange(1, 1))
	appendEach(t, s, 2, 3)
	must(t, s.Close())
	must(t, os.Truncate(filepath.Join(dir, logFile), 256<<10))

	s = openDisk(t, dir)
	must(t, s.Log.StoreLog(entryOf(4, 512<<10)))
	appendEach(t, s, 5, 6)
	must(t, s.Close())
	if entries, _, loss := contentOf(t, dir); loss != nil || len(entries) != 5 {
		t.Errorf("the log has %d entries: %v", len(entries), loss)
	}
}

func TestADamagedEndFileMovesToAnotherPlaceOnTheDisk(t *testing.T) {
	t.Parallel()
	dir, _ := withSnapshot(t)
	path := filepath.Join(dir, endFile)
	flipText(t, path, "index")
	damaged, err := os.Open(path) // or the new file could get the same inode
	must(t, err)
	defer damaged.Close()
	openDisk(t, dir)
	before, err := damaged.Stat()
	must(t, err)
	after, err := os.Stat(path)
	must(t, err)
	if os.SameFile(before, after) {
		t.Error("the file was overwritten in place, which fails on a bad sector")
	}
}
