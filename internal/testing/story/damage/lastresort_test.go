package damage_test

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"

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
