//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"path/filepath"
	"time"

	"jeton/internal/testing/spec"
)

// A backup is a file, with the model's state when it was saved.
type backup struct {
	file  string
	state *spec.State
	saved time.Time
}

func saveBackup(r *run) {
	b := backup{filepath.Join(r.dir, fmt.Sprint(len(r.backups), ".backup")), r.state(), r.now()}
	r.operate("backup", "save", b.file)
	r.backups = append(r.backups, b)
}

// lastBackup prefers the newest one.
func (r *run) lastBackup() backup { return pick(r, r.backups[len(r.backups)-1], pick(r, r.backups...)) }

func restoreBackup(r *run) {
	switch {
	case r.oneIn(5):
		r.operate("backup", "restore", r.lastBackup().file, "--dry-run")
	default:
		r.restore(r.lastBackup(), r.oneIn(3), false)
	}
}

// restore restores a backup. In a new cluster, it brings everything back without the flag.
func (r *run) restore(b backup, bringBack, newCluster bool) {
	if r.estate != nil {
		defer r.estate.restoring(b, bringBack || newCluster)()
	}
	now := r.now()
	r.lastRestore = r.jeton(change{endsLogins: "*", effect: func(s *spec.State) bool {
		if bringBack || newCluster {
			s.BringBack(b.state)
		} else {
			s.Restore(b.state)
		}
		s.Restored = now
		return true
	}}, "backup", "restore", b.file, fmt.Sprint("--bring-back=", bringBack))
}

// rewind tells the model that the cluster has lost everything after a state. The response to no command
// warns about that, and guards of the lost cluster may go on by what they knew.
func (r *run) rewind(text string, to *spec.State) {
	r.tell("%s", text)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.history.Add(&spec.Change{Text: text, Began: r.now(), Acknowledged: r.now(), Warned: map[string]time.Time{"*": r.now().Add(24 * time.Hour)},
		Effect: func(s *spec.State) bool {
			files := s.Files
			*s = *to.Clone()
			s.Files = files
			return true
		}})
}
