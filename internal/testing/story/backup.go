package story

import (
	"bytes"
	"testing"

	"jeton/admin/backup"
	"jeton/fsm"
)

// BackupText is a backup of a cluster with one user.
func BackupText(t *testing.T) string {
	t.Helper()
	m := fsm.New()
	entry, err := fsm.Encode(fsm.Proposal{ID: "p", Command: &fsm.BootstrapCluster{
		Cluster: fsm.Cluster{UUID: "the-uuid", Name: "jeton"}, CA: fsm.CA{Certificate: "c"}, User: fsm.User{Name: "elastic"}, Member: fsm.Member{ID: "id0", Name: "node0"},
	}})
	if err == nil {
		err = m.Apply(1, entry)
	}
	var out bytes.Buffer
	if err == nil {
		_, err = backup.Backup{State: m.Current(), Made: 1767225600000, Version: "1.0.0"}.WriteTo(&out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}
