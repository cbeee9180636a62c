package raftstore

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
	"jeton/internal/system/longlock"
)

// The names that raft.FileSnapshotStore uses.
const (
	snapshotsDir = "snapshots"
	metaFile     = "meta.json"
	stateFile    = "state.bin"
)

// storedSnapshot is the directory of a snapshot.
type storedSnapshot struct {
	dir    string
	meta   snapshotMeta
	sealed bool              // whether the metadata has a checksum
	damage *integrity.Damage // nil if none is known
}

// snapshotMeta is the content of metaFile. Raft checks the state by the CRC, but nothing else in it.
type snapshotMeta struct {
	raft.SnapshotMeta
	CRC []byte
}

// parseSnapshotName accepts only the names that Raft gives. Any other name, such as ID.bak, belongs to an operator.
func parseSnapshotName(name string) (named raft.SnapshotMeta, ok bool) {
	const format = "%d-%d-%d"
	var created int64
	_, err := fmt.Sscanf(name, format, &named.Term, &named.Index, &created)
	named.ID = fmt.Sprintf(format, named.Term, named.Index, created)
	return named, err == nil && named.ID == name
}

// listSnapshots returns the complete snapshots, the newest first. It checks their metadata and sizes.
func listSnapshots(dir string) ([]*storedSnapshot, error) {
	found, err := snapshotsByName(dir)
	for _, s := range found {
		named := s.meta.SnapshotMeta
		s.meta = snapshotMeta{}
		if err := s.readMeta(named); err != nil {
			return nil, err
		}
		// The name stands in for metadata that is damaged.
		s.meta.ID, s.meta.Term, s.meta.Index = named.ID, named.Term, named.Index
	}
	return found, err
}

// snapshotsByName returns the complete snapshots, the newest first, without reading their files.
func snapshotsByName(dir string) (found []*storedSnapshot, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if named, ok := parseSnapshotName(e.Name()); ok && e.IsDir() {
			found = append(found, &storedSnapshot{dir: filepath.Join(dir, e.Name()), meta: snapshotMeta{SnapshotMeta: named}})
		}
	}
	slices.SortFunc(found, func(a, b *storedSnapshot) int {
		return cmp.Or(cmp.Compare(b.meta.Term, a.meta.Term), cmp.Compare(b.meta.Index, a.meta.Index), cmp.Compare(b.meta.ID, a.meta.ID))
	})
	return found, err
}

func (s *storedSnapshot) readMeta(named raft.SnapshotMeta) error {
	data, err := os.ReadFile(filepath.Join(s.dir, metaFile))
	if err != nil {
		return s.unreadable(metaFile, err)
	}
	if s.sealed, err = integrity.Unseal(data, &s.meta); err != nil {
		return s.damaged(metaFile, err)
	}
	if s.meta.ID != filepath.Base(s.dir) || s.meta.Term != named.Term || s.meta.Index != named.Index || s.meta.Version != 1 {
		return s.damaged(metaFile, errors.New("it describes another snapshot"))
	}
	switch info, err := os.Stat(filepath.Join(s.dir, stateFile)); {
	case err != nil:
		return s.unreadable(stateFile, err)
	case info.Size() != s.meta.Size:
		return s.damaged(stateFile, fmt.Errorf("it has %d bytes instead of %d", info.Size(), s.meta.Size))
	}
	return nil
}

// damaged records damage, and returns nil.
func (s *storedSnapshot) damaged(name string, problem error) error {
	s.damage = integrity.Damaged(filepath.Join(s.dir, name), problem)
	return nil
}

// unreadable records the error as damage, or returns it if it says nothing about the data.
func (s *storedSnapshot) unreadable(name string, err error) error {
	if problem := lossOf(err); problem != nil {
		return s.damaged(name, problem)
	}
	return err
}

// checkState reads the state, and copies it to pace.
func (s *storedSnapshot) checkState(pace io.Writer) error {
	file, err := os.Open(filepath.Join(s.dir, stateFile))
	if err != nil {
		return s.unreadable(stateFile, err)
	}
	defer file.Close()
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	if _, err := io.Copy(io.MultiWriter(sum, pace), file); err != nil {
		return s.unreadable(stateFile, err)
	}
	if !bytes.Equal(sum.Sum(nil), s.meta.CRC) {
		return s.damaged(stateFile, integrity.ErrChecksum)
	}
	return nil
}

// openSnapshot verifies the snapshot in dir, and opens its state.
func openSnapshot(dir string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s := &storedSnapshot{dir: dir}
	named, _ := parseSnapshotName(filepath.Base(dir)) // readMeta refuses a wrong name
	if err := cmp.Or(s.readMeta(named), s.checkState(io.Discard)); err != nil {
		return nil, nil, err
	}
	if s.damage != nil { // not as a Damage, because a newer snapshot may just have replaced this snapshot
		return nil, nil, errors.New(s.damage.File + ": " + s.damage.Problem)
	}
	state, err := os.Open(filepath.Join(dir, stateFile))
	return &s.meta.SnapshotMeta, state, err
}

// sealMeta adds a checksum to the metadata that Raft has written. Raft ignores it, also in earlier releases.
func sealMeta(dir string) error {
	path := filepath.Join(dir, metaFile)
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return localfile.Write(path, integrity.Seal(data))
}

// checkedSnapshots hides damaged snapshots from Raft, and notes that there are some.
type checkedSnapshots struct {
	dir    string
	logger hclog.Logger
	log    *checkedLog
	// changing is held while a snapshot is completed, and older ones are deleted.
	changing longlock.Mutex
}

// writer returns Raft's store, for writing a snapshot. That store creates a test file, so a full disk has none. It
// must delete no snapshot, because it would count an operator's copy, and then delete the original.
func (s *checkedSnapshots) writer() (syncedSnapshots, error) {
	s.changing.Lock() // the test file has a fixed name
	defer s.changing.Unlock()
	files, err := raft.NewFileSnapshotStoreWithLogger(filepath.Dir(s.dir), math.MaxInt, s.logger)
	return syncedSnapshots{files, s.dir}, err
}

// List implements raft.SnapshotStore.
func (s *checkedSnapshots) List() (intact []*raft.SnapshotMeta, err error) {
	expected := s.log.snapshots.index.Load() // first, because a snapshot may be completed meanwhile
	found, err := listSnapshots(s.dir)
	for _, snapshot := range found {
		if snapshot.damage == nil {
			intact = append(intact, &snapshot.meta.SnapshotMeta)
		}
	}
	if err == nil && expected > 0 && (len(intact) == 0 || intact[0].Index < expected) {
		s.examine()
	}
	return intact, err
}

// Open implements raft.SnapshotStore. Raft has just listed the snapshot.
func (s *checkedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, state, err := openSnapshot(filepath.Join(s.dir, id))
	if err != nil {
		s.examine()
	}
	return meta, state, err
}

// DropOlderSnapshots deletes all snapshots but the newest, after verifying the newest. That makes room for the
// next snapshot, which would replace them anyway.
func (s *Store) DropOlderSnapshots() error {
	if s.files == nil {
		return nil
	}
	s.files.changing.Lock()
	defer s.files.changing.Unlock()
	found, err := listSnapshots(s.dir)
	if err != nil || len(found) < keptSnapshots {
		return err
	}
	if err := found[0].checkState(io.Discard); err != nil {
		return err
	}
	if found[0].damage != nil {
		return s.file.notice(found[0].damage)
	}
	for _, older := range found[1:] {
		err = errors.Join(err, os.RemoveAll(older.dir))
	}
	return err
}

// examine follows a failed read, which a concurrent snapshot can cause too.
func (s *checkedSnapshots) examine() {
	s.changing.Lock()
	defer s.changing.Unlock()
	found, inUse := &scan{dir: filepath.Dir(s.dir)}, s.log.snapshots.index.Load()
	if s.log.noticed.Load() == nil && found.readSnapshots(io.Discard) == nil && found.covered() < inUse {
		_ = s.log.notice(found.lostSnapshot(inUse))
	}
}

// Create implements raft.SnapshotStore.
func (s *checkedSnapshots) Create(version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	// Raft would create a deleted directory again, or write to the mount point of a volume that is away.
	if err := s.log.checkName(); err != nil {
		return nil, err
	}
	writer, err := s.writer()
	if err != nil {
		return nil, err
	}
	sink, err := writer.Create(version, index, term, conf, confIndex, trans)
	if err != nil {
		s.removePartial(index, term)
		return nil, err
	}
	return checkedSink{sink, s, position{index, term}}, nil
}

// removePartial removes the directory that a failed Create leaves, or a disk that keeps failing would collect them.
func (s *checkedSnapshots) removePartial(index, term uint64) {
	s.changing.Lock() // an earlier transfer of that snapshot must not be completed without its files
	defer s.changing.Unlock()
	names, _ := fs.Glob(os.DirFS(s.dir), fmt.Sprintf("%d-%d-*.tmp", term, index)) // the pattern is valid
	for _, name := range names {
		_ = os.RemoveAll(filepath.Join(s.dir, name)) // the next start tries again
	}
}

type checkedSink struct {
	raft.SnapshotSink
	store *checkedSnapshots
	end   position
}

// Close implements raft.SnapshotSink.
func (s checkedSink) Close() error {
	s.store.changing.Lock()
	defer s.store.changing.Unlock()
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}
	s.store.log.noteSnapshot(s.end)
	// The snapshot is complete all the same, and the next start tries again.
	_ = sealMeta(filepath.Join(s.store.dir, s.ID()))
	found, err := snapshotsByName(s.store.dir)
	for _, older := range found[min(keptSnapshots, len(found)):] {
		err = errors.Join(err, os.RemoveAll(older.dir))
	}
	if err != nil { // Raft must still compact its log
		s.store.logger.Error("cannot delete an old snapshot", "error", err)
	}
	return nil
}
