package node_test

import (
	"os"
	"testing"

	"jeton/internal/testing/disktest"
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
	if err := os.WriteFile(dir+"/jeton-20200101T000000.000Z-1.backup", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	disktest.FailDirSync(t, dir, func() { n.BackUp(t.Context()) })
	if files, _ := os.ReadDir(dir); len(files) != 2 || log.Count("cannot make a backup") > 0 || log.Count("may not survive a power cut") == 0 {
		t.Errorf("the directory has %v, and the log says:\n%s", files, &log.Log)
	}
}
