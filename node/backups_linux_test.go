package node_test

import (
	"os"
	"testing"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/story"
	"jeton/node"
	"jeton/node/nodetest"
)

func TestABackupThatIsNotDurableIsReportedAndDisplacesNoOther(t *testing.T) {
	var log logBook
	dir := t.TempDir()
	n := nodetest.StartWith(t, 1, nodetest.Options{Tune: func(name string, o *node.Options) {
		log.tune(name, o)
		o.Settings.BackupPath, o.Settings.BackupKeep = dir, 1
	}}).Nodes[0]
	n.BackUp(t.Context())
	story.Create(t, n, "later") // the next backup has a different name
	disktest.FailDirSync(t, dir, func() { n.BackUp(t.Context()) })
	if files, _ := os.ReadDir(dir); len(files) != 2 || log.Count("cannot make a backup") > 0 || log.Count("may not survive a power cut") == 0 {
		t.Errorf("the directory has %v, and the log says:\n%s", files, &log.Log)
	}
}
