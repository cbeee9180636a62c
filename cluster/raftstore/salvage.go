package raftstore

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"

	"jeton/internal/system/localfile"
)

// Save writes the machine's state as a snapshot of the store in dir, for Salvage. It needs neither the log nor the
// goroutines of r, which may be waiting for a broken log.
func (f *FSM) Save(dir string, r *raft.Raft, log *slog.Logger) error {
	f.changing.Lock()
	defer f.changing.Unlock()
	if err := f.failed.Load(); err != nil {
		return *err
	}
	end := f.applied
	if end.Index == 0 { // the state is that of a snapshot, whose files may be gone too
		stats := r.Stats()
		if _, err := fmt.Sscan(stats["last_snapshot_index"]+" "+stats["last_snapshot_term"], &end.Index, &end.Term); err != nil || end.Index == 0 {
			return err
		}
	}
	if err := localfile.MkdirPrivate(dir); err != nil {
		return err
	}
	files, err := raft.NewFileSnapshotStoreWithLogger(dir, keptSnapshots, NewQuietLogger(log))
	if err != nil {
		return err
	}
	_, transport := raft.NewInmemTransport("")
	store := syncedSnapshots{files, filepath.Join(dir, snapshotsDir)}
	sink, err := store.Create(raft.SnapshotVersionMax, end.Index, end.Term, r.GetConfiguration().Configuration(), end.Index, transport)
	if err != nil {
		return err
	}
	return snapshot{f.machine.Snapshot(), func() error { return sealMeta(filepath.Join(store.dir, sink.ID())) }}.Persist(sink)
}

// Salvage makes a new store in the directory to, with what can be trusted of a damaged one: its newest intact
// snapshot, and the entries after it up to the first that is damaged or missing. It changes nothing in from, whose
// node must be stopped. reached is the last index that the damaged store is known to have had.
func Salvage(from, to string, log *slog.Logger) (reached uint64, err error) {
	intact := map[uint64]*raft.Log{}
	found := &scan{dir: from, keep: func(entry *raft.Log) { intact[entry.Index] = entry }}
	if err := found.readStopped(); err != nil {
		return 0, err
	}
	if err := errors.Join(os.RemoveAll(to), localfile.MkdirPrivate(to)); err != nil {
		return 0, err
	}
	term := uint64(1)
	if s := found.snapshot; s != nil {
		term = s.meta.Term
		if err := copySnapshot(s.dir, filepath.Join(to, snapshotsDir, s.meta.ID)); err != nil {
			return 0, err
		}
	}
	var entries []*raft.Log
	for index := found.covered() + 1; intact[index] != nil && intact[index].Term >= term; index++ {
		entries, term = append(entries, intact[index]), intact[index].Term
		reached = index
	}
	s, err := Open(to, NewQuietLogger(log))
	if err != nil {
		return 0, err
	}
	err = errors.Join(s.Log.StoreLogs(entries), s.Stable.SetUint64([]byte(termKey), term))
	return max(reached, found.needed()), errors.Join(err, s.Close())
}

func copySnapshot(from, to string) error {
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}
	for _, name := range []string{metaFile, stateFile} {
		if err := copyFile(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
			return err
		}
	}
	return errors.Join(localfile.SyncDir(to), localfile.SyncDir(filepath.Dir(to)))
}

// damagedPrefix begins the name of the directory that has a damaged store. That directory is inside of the store's
// own, which may be a mount point or a link.
const damagedPrefix = "damaged-"

// MoveAside moves the files of a damaged store into a directory that is named after their node's id, and deletes
// any earlier such directory. It can be repeated after a crash.
func MoveAside(dir, id string) (kept string, err error) {
	kept = filepath.Join(dir, damagedPrefix+id)
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err := errors.Join(err, localfile.MkdirPrivate(kept)); err != nil {
		return "", err
	}
	for _, e := range entries {
		switch path := filepath.Join(dir, e.Name()); {
		case path == kept || e.Name() == "lost+found":
		case strings.HasPrefix(e.Name(), damagedPrefix):
			err = os.RemoveAll(path)
		default:
			err = os.Rename(path, filepath.Join(kept, e.Name()))
		}
		if err != nil {
			return "", err
		}
	}
	return kept, errors.Join(localfile.SyncDir(kept), localfile.SyncDir(dir))
}
