package recovery_test

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"jeton/internal/integrity"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

func inData(n *nodetest.Node, name string) string { return filepath.Join(story.DataDir(n), name) }

// contentOfData returns the content of each file in path.data, and "" for each directory and link.
func (s *site) contentOfData(n *nodetest.Node) map[string]string {
	content := map[string]string{}
	s.must(filepath.WalkDir(story.DataDir(n), func(path string, e fs.DirEntry, err error) error {
		if content[path] = ""; err == nil && e.Type().IsRegular() {
			content[path] = testkit.ReadFile(s.t, path)
		}
		return err
	}))
	return content
}

// dryRunOf fails the test if the dry run changes a file.
func (s *site) dryRunOf(n *nodetest.Node) (node.Survivor, error) {
	s.t.Helper()
	before := s.contentOfData(n)
	survivor, err := node.DryRun(story.RecoverOptions(n))
	if !maps.Equal(before, s.contentOfData(n)) {
		s.t.Error("the dry run has changed path.data")
	}
	return survivor, err
}

// copySnapshotsToSaved gives a stopped node a saved state, which has the layout of a snapshot.
func (s *site) copySnapshotsToSaved(n *nodetest.Node) {
	s.must(os.CopyFS(inData(n, "raft.saved/snapshots"), os.DirFS(inData(n, "raft/snapshots"))))
}

func TestARecoveryUsesTheSavedState(t *testing.T) {
	t.Parallel()
	for what, replace := range map[string]func(raft, older string) error{
		"missing": func(_, _ string) error { return nil },
		"empty":   func(raft, _ string) error { return os.Mkdir(raft, 0o700) },
		"older":   func(raft, older string) error { return os.Rename(older, raft) },
		"unreadable": func(raft, _ string) error {
			return errors.Join(os.MkdirAll(raft+"/raft.db", 0o700), os.WriteFile(raft+"/snapshots", nil, 0o600))
		},
	} {
		t.Run("raft is "+what, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				s := newSite(t, 1, withSnapshots)
				n, older := s.Nodes[0], filepath.Join(s.Nodes[0].Dir, "older")
				n.Stop()
				s.must(os.CopyFS(older, os.DirFS(inData(n, "raft"))))
				n.Restart()
				s.revoke()
				s.awaitSnapshots()
				n.Stop()
				s.copySnapshotsToSaved(n)
				s.must(errors.Join(os.RemoveAll(inData(n, "raft")), replace(inData(n, "raft"), older)))

				if survivor, err := s.dryRunOf(n); err != nil || survivor.Damage == "" {
					t.Errorf("no warning: %+v, %v", survivor, err)
				}
				s.recoverFrom(n)
				s.wantRightAnswers()
			})
		})
	}
}

func TestARecoveryUsesTheEntriesAfterTheSavedState(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		tune := withSnapshots
		s := newSite(t, 1, func(o *node.Options) { tune(o) })
		n := s.Nodes[0]
		s.awaitSnapshots()
		n.Stop()
		tune = func(o *node.Options) { o.Timing.SnapshotThreshold = 1000 }
		n.Restart()
		s.revoke()
		n.Drop()
		s.copySnapshotsToSaved(n)
		s.must(os.RemoveAll(inData(n, "raft/snapshots")))
		s.recoverFrom(n)
		s.wantRightAnswers()
	})
}

func TestARecoveryWithoutAnIdentityUsesTheNodeName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, withoutSnapshots)
		s.revoke()
		n := s.Nodes[0]
		id := n.ID()
		n.Stop()
		for _, name := range []string{"node.json", "node.key", "node.crt", "ca.crt", "ca.json"} {
			s.must(os.Remove(inData(n, name)))
		}
		misnamed := story.RecoverOptions(n)
		misnamed.NodeName = "other"
		_, err := node.DryRun(misnamed)
		testkit.WantError(t, err, "no member is named [other]", "node.name")
		if survivor, err := s.dryRunOf(n); err != nil || survivor.NodeID != id {
			t.Errorf("%+v, %v", survivor, err)
		}
		s.recoverFrom(n)
		s.wantRightAnswers()
	})
}

// stoppedSurvivor is a lone node with a snapshot and a revocation.
func stoppedSurvivor(t *testing.T) (*site, *nodetest.Node) {
	t.Helper()
	s := newSite(t, 1, withSnapshots)
	s.awaitSnapshots()
	s.revoke()
	s.Nodes[0].Stop()
	return s, s.Nodes[0]
}

func TestARecoveryWarnsOfADamagedRepairPlan(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s, n := stoppedSurvivor(t)
		testkit.WriteFile(t, inData(n, "repair.json"), `{"dama`)
		if survivor, err := s.dryRunOf(n); err != nil || !strings.Contains(survivor.Damage, "repair.json is damaged") {
			t.Errorf("%+v, %v", survivor, err)
		}
		s.recoverFrom(n)
		s.wantRightAnswers()
	})
}

func TestARefusedCopyCanBeRecovered(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		s.revoke()
		s.awaitAgreement()
		original, drill := s.Follower(), s.Prepare("drill")
		s.must(os.CopyFS(story.DataDir(drill), os.DirFS(story.DataDir(original))))
		back := s.moveAway(story.LogFile(drill))
		testkit.WantError(t, drill.TryStart(""), "is a copy")
		back()
		for _, n := range s.Running() {
			n.Drop()
		}
		s.must(errors.Join(os.RemoveAll(story.DataDir(original)), os.Rename(story.DataDir(drill), story.DataDir(original))))
		s.recoverFrom(original)
		s.wantRightAnswers()
	})
}

// interruptRecovery stops a recovery before a step.
func (s *site) interruptRecovery(n *nodetest.Node, before string) {
	o := story.RecoverOptions(n)
	o.Step = func(step string) error {
		if step == before {
			return errors.New("killed")
		}
		return nil
	}
	_, err := node.Recover(s.t.Context(), o)
	testkit.WantError(s.t, err, "killed")
}

// interruptRecoveryOf070 leaves what release 0.7.0 left before a step. That release built its store beside raft,
// and renamed both directories.
func (s *site) interruptRecoveryOf070(n *nodetest.Node, before string) {
	s.interruptRecovery(n, "keep")
	const kept = "raft.before-recovery-2-20"
	plan, err := integrity.ReadJSON[map[string]json.RawMessage](inData(n, "recovery.json"))
	s.must(err)
	delete(plan, "built")
	delete(plan, "checksum")
	plan["kept"] = json.RawMessage(`"` + kept + `"`)
	s.must(integrity.WriteJSON(inData(n, "recovery.json"), plan))
	s.must(os.CopyFS(inData(n, "raft.recovered"), os.DirFS(inData(n, "raft/recovered"))))
	s.must(os.RemoveAll(inData(n, "raft/recovered")))
	if before == "build" {
		s.must(os.Truncate(inData(n, "raft.recovered/raft.db"), 100))
		return
	}
	testkit.WriteFile(s.t, inData(n, "raft/node.key"), testkit.ReadFile(s.t, inData(n, "node.key")))
	steps := []func(){
		func() { s.must(os.Rename(inData(n, "raft"), inData(n, kept))) },
		func() { s.must(os.Rename(inData(n, "raft.recovered"), inData(n, "raft"))) },
		func() { s.interruptRecovery(n, "finish") },
	}
	for _, step := range steps[:slices.Index([]string{"keep", "swap", "certify", "finish"}, before)] {
		step()
	}
}

func TestARecoveryOf070Resumes(t *testing.T) {
	t.Parallel()
	for _, step := range []string{"build", "keep", "swap", "certify", "finish"} {
		t.Run(step, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				s, n := stoppedSurvivor(t)
				s.interruptRecoveryOf070(n, step)
				s.recoverFrom(n)
				s.wantRightAnswers()
				for _, name := range []string{"raft.recovered", "raft/recovered", "raft/node.key"} {
					if _, err := os.Stat(inData(n, name)); err == nil {
						t.Errorf("%s is left", name)
					}
				}
			})
		})
	}
}

func TestAnInterruptedRecoveryWaitsForItsVolume(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s, n := stoppedSurvivor(t)
		for _, step := range []string{"keep", "swap", "certify"} {
			s.interruptRecovery(n, step)
			mount := s.obstruct(inData(n, "raft"))
			_, err := node.Recover(t.Context(), story.RecoverOptions(n))
			testkit.WantError(t, err, "nothing is lost")
			mount()
		}
		s.recoverFrom(n)
		s.wantRightAnswers()
	})
}
