package node_test

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

func TestANodeThatHasResumedReleasesItsPreviousState(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		previous, dir := node.WeakState(n.Node), filepath.Dir(story.LogFile(n))
		if err := os.Rename(dir, dir+".away"); err != nil {
			t.Fatal(err)
		}
		c.Eventually("the state to be saved", func() error {
			_, err := os.Stat(filepath.Join(story.DataDir(n), "raft.saved"))
			return err
		})
		if runtime.GC(); previous.Value() == nil {
			t.Fatal("the only copy of the state was released during the fault")
		}

		if err := os.Rename(dir+".away", dir); err != nil {
			t.Fatal(err)
		}
		c.WaitReady()
		testkit.Eventually(t, "the previous state to be released", func() bool {
			runtime.GC()
			return previous.Value() == nil
		})
	})
}
