package raftstore

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/testkit"
)

// onBtrfs runs a test with a stopped store that has the entries 1 to 20, and a snapshot up to 10.
func onBtrfs(t *testing.T, test func(disk disktest.Disk, snapshot string)) {
	t.Parallel()
	disktest.InNamespace(t, func(t *testing.T) {
		disk := disktest.Btrfs(t)
		dir, snapshot := withSnapshot(t)
		must(t, os.CopyFS(disk.Dir, os.DirFS(dir)))
		test(disk, filepath.Join(disk.Dir, snapshotsDir, filepath.Base(snapshot)))
	})
}

func TestAnUnreadableMetaPageIsDamageThatCostsOneWriteAtMost(t *testing.T) {
	onBtrfs(t, func(disk disktest.Disk, _ string) {
		for page := range 2 {
			undo := disk.FailReads(t, filepath.Join(disk.Dir, logFile), int64(page*os.Getpagesize()))
			_, err := Open(disk.Dir, nil)
			testkit.WantError(t, err, "raft.db is damaged", "input/output error")
			if entries, _, _ := contentOf(t, disk.Dir); len(entries) < 19 {
				t.Errorf("without page %d, only %d entries are left", page, len(entries))
			}
			undo()
		}
		openDisk(t, disk.Dir)
	})
}

// A recent Linux reads ahead in groups of pages, and fails a whole group if one of its pages is unreadable.
func TestAnUnreadablePageCostsNoOtherPage(t *testing.T) {
	onBtrfs(t, func(disk disktest.Disk, _ string) {
		s := openDisk(t, disk.Dir)
		appendEach(t, s, 21, 200)
		must(t, s.Close())
		path, size := filepath.Join(disk.Dir, logFile), os.Getpagesize()
		for page := range len(testkit.ReadFile(t, path)) / size {
			undo := disk.FailReads(t, path, int64(page*size))
			_, _, loss := contentOf(t, disk.Dir)
			if loss != nil && !strings.Contains(loss.Error(), fmt.Sprintf("page %d:", page)) {
				t.Errorf("only page %d is unreadable, but %v", page, loss)
			}
			undo()
		}
	})
}

func TestAnUncachedScanFindsRotBelowThePageCache(t *testing.T) {
	onBtrfs(t, func(disk disktest.Disk, snapshot string) {
		for _, path := range []string{filepath.Join(disk.Dir, logFile), filepath.Join(snapshot, metaFile)} {
			testkit.ReadFile(t, path)
			undo := disk.Rot(t, path)
			found := &scan{dir: disk.Dir, uncached: true}
			must(t, found.readStopped())
			if found.loss() == nil && found.flaw() == nil {
				t.Errorf("%s passes for intact", path)
			}
			undo()
		}
	})
}

func TestAnOldSnapshotThatCannotBeDeletedPreventsNoNewSnapshot(t *testing.T) {
	onBtrfs(t, func(disk disktest.Disk, snapshot string) {
		s := openDisk(t, disk.Dir)
		must(t, syscall.Mount(snapshot, snapshot, "", syscall.MS_BIND, "")) // even root cannot delete a mount point
		takeSnapshot(t, s.Snapshots, 11, 1)
		takeSnapshot(t, s.Snapshots, 12, 1)
	})
}
