package raftstore

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"jeton/internal/system/localfile"
)

// Save writes the machine's state as a snapshot of the store in dir, for ReadRemains. It needs neither the log nor the
// goroutines of r, which may be waiting for a broken log.
func (f *FSM) Save(dir string, r *raft.Raft, log *slog.Logger) error {
	f.changing.Lock()
	defer f.changing.Unlock()
	if err := f.failed.Load(); err != nil {
		return *err
	}
	end := f.applied
	if end.Index == 0 { // the state is that of a snapshot, whose files may be gone too
		if _, end = endsOf(r); end.Index == 0 {
			return nil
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
	found, intact, err := readIntact(from)
	if err != nil {
		return 0, err
	}
	h := historyFrom(found.snapshot, intact)
	s, err := h.newStore(to, log)
	if err != nil {
		return 0, err
	}
	if h.snapshot != nil {
		err = copySnapshot(h.snapshot.dir, filepath.Join(to, snapshotsDir, h.snapshot.meta.ID))
	}
	return max(h.end.Index, found.needed()), errors.Join(err, s.Log.StoreLogs(h.entries), s.Close())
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
