package node

import (
	"os"
	"testing"
)

func TestAReplacedNodeKeepsNothingOfTheRemovedOne(t *testing.T) {
	removed, err := openIdentity(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{keyFile, certFile, caFile, caLabelFile, ballotFile, lentFile, raftDir, "backups"} {
		if err := os.WriteFile(removed.path(name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	before := removed.ID
	if err := removed.replace(); err != nil {
		t.Fatal(err)
	}

	if now, err := readIdentity(removed.dir); err != nil || now.ID == before || now.Phase != phaseJoining {
		t.Errorf("the node %s is now %+v, %v; want another one that can only join", before, now, err)
	}
	if left, _ := os.ReadDir(removed.dir); len(left) != 2 || left[0].Name() != "backups" || left[1].Name() != identityFile {
		t.Errorf("the directory has %v", left)
	}
}
