//go:build linux && !race && !realtime

package soak_test

import (
	"log/slog"
	"path/filepath"

	"github.com/hashicorp/raft"

	"jeton/cluster/raftstore"
	"jeton/fsm"
)

// noteCommands reads the log of a stopped node.
func (e *estate) noteCommands(m *member) {
	disk, err := raftstore.OpenStopped(filepath.Join(m.Dir, "data", "raft"), slog.New(slog.DiscardHandler))
	if err != nil { // a node that has left has erased it
		return
	}
	defer disk.Close()
	last, err := disk.Log.LastIndex()
	e.must(err)
	for entry := new(raft.Log); disk.Log.GetLog(last, entry) == nil; last-- {
		if entry.Type != raft.LogCommand {
			continue
		}
		entries, err := raftstore.Unpack(entry.Data)
		e.must(err)
		for _, data := range entries {
			if p, err := fsm.Decode(data); err == nil {
				e.tally.saw(fsm.NameOf(p.Command))
			}
		}
	}
}
