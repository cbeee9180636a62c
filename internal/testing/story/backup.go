package story

import (
	"bytes"
	"net/http"
	"testing"

	"jeton/fsm"
	"jeton/node/nodetest"
	"jeton/ops/backup"
)

// BackupText is a backup of a cluster with one user, after the commands.
func BackupText(t *testing.T, commands ...fsm.Command) string {
	t.Helper()
	m := fsm.New()
	entry, err := fsm.Encode(fsm.Proposal{ID: "p", Command: &fsm.BootstrapCluster{
		Cluster: fsm.Cluster{UUID: "the-uuid", Name: "jeton"}, CA: fsm.CA{Certificate: "c"}, User: fsm.User{Name: "elastic"}, Member: fsm.Member{ID: "id0", Name: "node0"},
	}})
	if err == nil {
		err = m.Apply(1, entry)
	}
	state := m.Current()
	for _, command := range commands {
		state, _ = state.Try(command)
	}
	var out bytes.Buffer
	if err == nil {
		_, err = backup.Backup{State: state, Made: 1767225600000, Version: "1.0.0"}.WriteTo(&out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// RestoreServices gives an empty cluster services that an earlier release has stored, as JSON by name. Unlike a
// write, a restore accepts their mistakes.
func RestoreServices(t *testing.T, n *nodetest.Node, services map[string]string) {
	t.Helper()
	var commands []fsm.Command
	for name, settings := range services {
		fields := fsm.Fields{Level: fsm.GenericLevel, JSON: []byte(settings)}
		commands = append(commands, &fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: name, Fields: fields}})
	}
	Must(t, n, http.MethodPost, RestorePath, BackupText(t, commands...), nodetest.Header("Content-Type", "application/octet-stream"), Confirmed)
	Must(t, n, http.MethodPost, "/_jeton/fleet/previous-cluster/_forget", "")
}
