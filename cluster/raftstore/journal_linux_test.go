package raftstore

import (
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/testkit"
)

func isSync(call disktest.Call) bool {
	return call.Op == disktest.Fsync || call.Op == disktest.Fdatasync
}

func inJournal(call disktest.Call) bool { return filepath.Base(call.Path) == journalName }

// journalOnExt4 runs a test with a store that has the entries 1 to 3.
func journalOnExt4(t *testing.T, test func(*testing.T, journaledStore, disktest.Disk)) {
	t.Parallel()
	disktest.InNamespace(t, func(t *testing.T) {
		disk := disktest.Ext4(t)
		s := openJournaled(t, disk.Dir)
		appendEach(t, s.Store, 1, 3)
		test(t, s, disk)
	})
}

func TestAnAppendToTheJournalIsOneWriteAndOneSync(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 2)
	calls := make(chan disktest.Op, 100)
	disktest.InterceptCall(t, s.dir, func(call disktest.Call) unix.Errno {
		if isSync(call) || call.Op == disktest.Pwrite {
			calls <- call.Op
		}
		return 0
	}, func() { appendEach(t, s.Store, 3, 3) })
	if len(calls) != 2 || <-calls != disktest.Pwrite || <-calls != disktest.Fdatasync {
		t.Error("the append has not made exactly these two calls")
	}
}

// After a failed writeback, ext4 takes the page for clean, so a second sync succeeds without writing it.
func TestAnAppendOutlastsAFailedWritebackOfTheJournal(t *testing.T) {
	journalOnExt4(t, func(t *testing.T, s journaledStore, disk disktest.Disk) {
		repair := disk.FailWriteback(t, s.path(), 2*blockSize)
		var syncs atomic.Int32
		disktest.InterceptCall(t, s.dir, func(call disktest.Call) unix.Errno {
			if isSync(call) && syncs.Add(1) == 2 {
				repair()
			}
			return 0
		}, func() { appendEach(t, s.Store, 4, 4) })
		wantLast(t, disk.AfterPowerCut(t).Dir, 4)
	})
}

func TestAStartIgnoresACachedBatchThatTheDeviceLacks(t *testing.T) {
	journalOnExt4(t, func(t *testing.T, s journaledStore, disk disktest.Disk) {
		repair := disk.FailWriteback(t, s.path(), 2*blockSize)
		s.file.stopRetrying() // as if the process were killed while it waits for the disk
		testkit.WantError(t, s.Log.StoreLog(entryOf(4, 1)), errUnfinished.Error())
		must(t, s.Close())
		repair()
		wantLast(t, s.dir, 3)
	})
}

// The next batch would take the same blocks, and a power cut could then leave a mixture of both that looks complete.
func TestALapEndsWithAWriteThatFails(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 3)
	failed := s.file.journal.lap
	disktest.InterceptCall(t, s.dir, func(call disktest.Call) unix.Errno {
		if call.Op == disktest.Pwrite {
			return unix.ENOSPC
		}
		return 0
	}, func() { testkit.WantError(t, s.Log.StoreLog(entryOf(4, 1)), "no space") })
	wantLast(t, s.crash(), 3)

	appendEach(t, s.Store, 4, 4)
	if s.file.journal.lap == failed {
		t.Error("the lap continues")
	}
	wantLast(t, s.crash(), 4)
}

// A read-only file system also refuses a larger mapping, after which the store would have to give up its log.
func TestADiskThatTakesNoWritesIsNotAskedForRoomForTheJournalsEntries(t *testing.T) {
	t.Parallel()
	s := withLargeJournal(t)
	disktest.NewThread(t, func(disktest.Call) unix.Errno { return unix.EROFS }, disktest.Pwrite, disktest.Mmap).Do(func() {
		for range 2 {
			testkit.WantError(t, s.Log.StoreLog(entryOf(11, 1)), "read-only")
		}
	})
	if damage := s.Broken(); damage != nil {
		t.Fatal(damage)
	}
	appendEach(t, s.Store, 11, 11)
	wantLast(t, s.crash(), 11)
}

// onFullDisk copies a store to a disk without free space, and runs a test there.
func onFullDisk(t *testing.T, prepare func(*testing.T) (dir string), test func(t *testing.T, dir string, free func())) {
	t.Parallel()
	disktest.InNamespace(t, func(t *testing.T) {
		disk := disktest.Tmpfs(t, filepath.Join(t.TempDir(), "disk"), 12<<20)
		must(t, os.CopyFS(disk.Dir, os.DirFS(prepare(t))))
		test(t, disk.Dir, disk.Fill(t))
	})
}

// withLargeJournal returns a store with the entries 1 to 10, nearly all of whose bytes are in the journal.
func withLargeJournal(t *testing.T) journaledStore {
	s := withJournal(t, 1)
	for index := uint64(2); index <= 10; index++ {
		must(t, s.Log.StoreLog(entryOf(index, 100_000)))
	}
	return s
}

func crashWithLargeJournal(t *testing.T) (dir string) { return withLargeJournal(t).crash() }

func TestAJournalThatIsDeletedFromAFullDiskMakesRoomForItsEntries(t *testing.T) {
	onFullDisk(t, crashWithLargeJournal, func(t *testing.T, dir string, free func()) {
		s := openJournaled(t, dir)
		must(t, os.Remove(s.path()))
		must(t, s.SetOwner("self"))
		free()
		wantLast(t, s.crash(), 10)
	})
}

func TestAJournalThatStaysOnAFullDiskIsWatched(t *testing.T) {
	onFullDisk(t, crashWithLargeJournal, func(t *testing.T, dir string, free func()) {
		s := openJournaled(t, dir)
		free()
		must(t, os.WriteFile(s.path(), sealBatch(noLap, 0, nil, journalSize), 0o600))
		must(t, s.SetOwner("self"))
		wantLast(t, s.crash(), 10)
	})
}

func TestADeletionThatFailsAfterItHasEndedTheLapLeavesTheLogWhole(t *testing.T) {
	t.Parallel()
	s := withJournal(t, 5)
	takeSnapshot(t, s.Snapshots, 5, 1)
	var syncs atomic.Int32 // ending the lap takes two
	disktest.InterceptCall(t, s.dir, func(call disktest.Call) unix.Errno {
		if filepath.Base(call.Path) != logFile {
			return 0
		}
		if isSync(call) {
			syncs.Add(1)
		} else if syncs.Load() >= 2 {
			return unix.ENOSPC
		}
		return 0
	}, func() { testkit.WantError(t, s.Log.DeleteRange(1, 5), "no space") })

	appendEach(t, s.Store, 6, 6)
	wantLast(t, s.crash(), 6)
}

// The crash has come between a leader's snapshot and the removal of the entries that it replaces.
func TestAStartOnAFullDiskDropsAJournalThatASnapshotReplaces(t *testing.T) {
	onFullDisk(t, func(t *testing.T) string {
		s := withLargeJournal(t)
		takeSnapshot(t, s.files, 100, 2)
		return s.crash()
	}, func(t *testing.T, dir string, _ func()) {
		if got := held(t, openDisk(t, dir).Log); got != [2]uint64{} {
			t.Errorf("the log has the entries %v", got)
		}
	})
}

func TestACompactionOnAFullDiskMakesRoomForTheJournalsEntries(t *testing.T) {
	onFullDisk(t, func(t *testing.T) string {
		s := openJournaled(t, t.TempDir())
		for index := uint64(1); index <= 58; index++ { // bbolt gets two laps, and the journal has the third
			must(t, s.Log.StoreLog(entryOf(index, 100_000)))
		}
		takeSnapshot(t, s.Snapshots, 58, 1)
		meta, err := readBoltMeta(s.file.file)
		must(t, err)
		dir := s.crash()
		must(t, os.Truncate(filepath.Join(dir, logFile), int64(meta.Size()))) // or the copy would allocate the file's hole
		return dir
	}, func(t *testing.T, dir string, _ func()) {
		s := openDisk(t, dir)
		if len(s.file.unmoved()) == 0 {
			t.Fatal("the disk had room for the journal's entries")
		}
		must(t, s.Log.DeleteRange(1, 57))
	})
}

func TestAStartFailsIfTheDiskDoesNotConfirmTheJournalsMove(t *testing.T) {
	t.Parallel()
	disktest.WithFaults(t, func(t *testing.T, faults *disktest.Faults) {
		synctest.Test(t, func(t *testing.T) {
			dir := withJournal(t, 3).crash()
			var syncs atomic.Int32 // opening bbolt takes two
			faults.Fail(func(call disktest.Call) bool {
				return isSync(call) && filepath.Base(call.Path) == logFile && syncs.Add(1) >= 4
			})
			defer faults.Heal()
			_, err := Open(dir, hclog.NewNullLogger())
			testkit.WantError(t, err, errUnfinished.Error())
		})
	})
}

func TestAStartOnAFullDiskKeepsTheJournalAndSyncsIt(t *testing.T) {
	onFullDisk(t, crashWithLargeJournal, func(t *testing.T, dir string, free func()) {
		synced := make(chan bool, 1000)
		disktest.InterceptCall(t, dir, func(call disktest.Call) unix.Errno {
			if isSync(call) && inJournal(call) {
				synced <- true
			}
			return 0
		}, func() { wantLast(t, dir, 10) })
		if len(synced) == 0 {
			t.Error("the store relies on a journal that it has not synced")
		}

		s := openJournaled(t, dir)
		free()
		appendEach(t, s.Store, 11, 11)
		wantLast(t, s.crash(), 11)
	})
}

func TestALogWithoutRoomForAJournalStillTakesEntries(t *testing.T) {
	onFullDisk(t, func(t *testing.T) string {
		s := withJournal(t, 3)
		must(t, s.Close())
		return s.dir
	}, func(t *testing.T, dir string, _ func()) {
		s := openJournaled(t, dir)
		appendEach(t, s.Store, 4, 5)
		if names, _ := filepath.Glob(filepath.Join(dir, "*")); slices.Contains(names, s.path()) {
			t.Error("a part of the journal remains")
		}
		wantLast(t, s.crash(), 5)
	})
}

func TestOnlyAnUnreadableBlockThatMayBeInUseIsDamageOfTheJournal(t *testing.T) {
	t.Parallel()
	disktest.InNamespace(t, func(t *testing.T) {
		disk := disktest.Btrfs(t)
		must(t, os.CopyFS(disk.Dir, os.DirFS(withJournal(t, 3).crash())))
		path := filepath.Join(disk.Dir, journalName)
		undo := disk.FailReads(t, path, blockSize)
		_, err := Open(disk.Dir, nil)
		testkit.WantError(t, err, journalName+" is damaged: block 1")
		undo()
		disk.FailReads(t, path, 3*blockSize)
		wantLast(t, disk.Dir, 3)
	})
}
