package recovery_test

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// mountAt needs a mount namespace, which also ends the mount if the test is killed.
func (s *site) mountAt(dir, kind, options string) {
	s.must(os.MkdirAll(dir, 0o700))
	if err := syscall.Mount(kind, dir, kind, 0, options); err != nil {
		s.t.Skipf("nothing can be mounted here: %v", err)
	}
	s.t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
}

// moveToVolume moves a directory to a new file system, and returns its new path.
func (s *site) moveToVolume(dir string) string {
	moved := filepath.Join(s.t.TempDir(), "moved")
	s.mountAt(filepath.Dir(moved), "tmpfs", "")
	s.must(errors.Join(os.CopyFS(moved, os.DirFS(dir)), os.RemoveAll(dir)))
	return moved
}

func (s *site) makeMountPoint(dir string) {
	moved := s.moveToVolume(dir)
	s.mountAt(dir, "tmpfs", "size=8m,mode=700")
	s.must(os.CopyFS(dir, os.DirFS(moved)))
}

// inEachLayout runs a test for each place in which operators keep raft. arrange moves the files of a stopped node
// there, and adds foreign files, which wantForeign looks for.
func inEachLayout(t *testing.T, test func(t *testing.T, arrange func(*site, *nodetest.Node) (wantForeign func()))) {
	for name, layout := range map[string]func(s *site, raft string){
		"link":              func(s *site, raft string) { s.must(os.Symlink(s.moveToVolume(raft), raft)) },
		"mount point":       (*site).makeMountPoint,
		"mounted snapshots": func(s *site, raft string) { s.makeMountPoint(raft + "/snapshots") },
		"overlayfs": func(s *site, raft string) {
			lower := s.moveToVolume(filepath.Dir(raft))
			s.must(errors.Join(os.Mkdir(lower+".upper", 0o700), os.Mkdir(lower+".work", 0o700)))
			s.mountAt(filepath.Dir(raft), "overlay", "redirect_dir=off,lowerdir="+lower+",upperdir="+lower+".upper,workdir="+lower+".work")
		},
	} {
		arrange := func(s *site, n *nodetest.Node) func() {
			foreign := []string{"raft/lost+found/file", "raft/raft.db.bak", "raft/damaged-id.bak/raft.db", "raft/snapshots/2-9-946684800000.bak/state.bin"}
			for _, name := range foreign {
				s.must(os.MkdirAll(filepath.Dir(inData(n, name)), 0o700))
				testkit.WriteFile(s.t, inData(n, name), "foreign")
			}
			layout(s, inData(n, "raft"))
			return func() {
				for _, name := range foreign {
					testkit.ReadFile(s.t, inData(n, name))
				}
			}
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disktest.InNamespace(t, func(t *testing.T) { testkit.Virtual(t, func(t *testing.T) { test(t, arrange) }) })
		})
	}
}

func TestARecoveryMovesOnlyItsOwnFilesInEveryLayout(t *testing.T) {
	t.Parallel()
	inEachLayout(t, func(t *testing.T, arrange func(*site, *nodetest.Node) func()) {
		s, n := stoppedSurvivor(t)
		wantForeign := arrange(s, n)
		_, err := s.dryRunOf(n)
		s.must(err)
		s.interruptRecoveryOf070(n, "keep") // where that release got stuck
		s.recoverFrom(n)
		s.wantRightAnswers()
		wantForeign()
		if kept, _ := filepath.Glob(inData(n, "raft/before-recovery-*/snapshots/*/state.bin")); kept == nil {
			t.Error("the previous snapshot was not kept")
		}

		n.Stop()
		raft, err := filepath.EvalSymlinks(inData(n, "raft"))
		s.must(err)
		testkit.WriteFile(t, inData(n, "node.json"), `{"format":2,"id":"any","phase":"removed"}`)
		testkit.WantError(t, n.TryStart(""), "was removed")
		left, _ := filepath.Glob(raft + "/*/*")
		for path, content := range s.contentOfData(n) {
			if content != "" && strings.HasPrefix(path, inData(n, "raft")) {
				left = append(left, path)
			}
		}
		if left != nil {
			t.Errorf("the removed node has kept %q", left)
		}
	})
}

func TestARepairMovesOnlyItsOwnFilesInEveryLayout(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	inEachLayout(t, func(t *testing.T, arrange func(*site, *nodetest.Node) func()) {
		s := newSite(t, 3, withSnapshots)
		s.revoke()
		s.awaitSnapshots()
		n := s.Follower()
		id := n.ID()
		n.Stop()
		s.emptyLog(n)
		wantForeign := arrange(s, n)
		n.Restart()
		s.awaitRepair(n, id)
		wantForeign()
		n.Stop() // before its volume is unmounted
	})
}

func TestARecoveryWithoutRoomChangesNothing(t *testing.T) {
	t.Parallel()
	disktest.InNamespace(t, func(t *testing.T) {
		testkit.Virtual(t, func(t *testing.T) {
			s, n := stoppedSurvivor(t)
			s.makeMountPoint(story.DataDir(n))
			s.makeMountPoint(inData(n, "raft"))
			for _, dir := range []string{story.DataDir(n), inData(n, "raft")} {
				before := s.contentOfData(n)
				makeRoom := disktest.Disk{Dir: dir}.Fill(t)
				survivor, err := node.DryRun(story.RecoverOptions(n))
				testkit.WantError(t, err, "no space left", "nothing was changed")
				_, err = node.Recover(t.Context(), story.RecoverOptions(n))
				testkit.WantError(t, err, "no space left", "nothing was changed")
				makeRoom()
				if survivor.LastIndex == 0 || !maps.Equal(before, s.contentOfData(n)) {
					t.Errorf("%s was changed, or not read: %+v", dir, survivor)
				}
			}
		})
	})
}

func TestARecoveryFinishesAlthoughItCannotCopyASnapshotFromItsOwnVolume(t *testing.T) {
	t.Parallel()
	disktest.InNamespace(t, func(t *testing.T) {
		testkit.Virtual(t, func(t *testing.T) {
			s, n := stoppedSurvivor(t)
			s.makeMountPoint(inData(n, "raft/snapshots"))
			unreadable := inData(n, "raft/snapshots/1-1-946684800000")
			s.must(errors.Join(os.Mkdir(unreadable, 0o700), os.Symlink("nowhere", unreadable+"/state.bin")))
			s.recoverFrom(n)
			s.wantRightAnswers()
			n.Stop() // before its volume is unmounted
		})
	})
}
