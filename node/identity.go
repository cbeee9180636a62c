package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"jeton/cluster/peer"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
)

// Names in path.data.
const (
	identityFile  = "node.json"
	keyFile       = "node.key"
	certFile      = "node.crt"
	caFile        = "ca.crt"
	caLabelFile   = "ca.json"
	bootstrapFile = "founding.json"
	joinFile      = "join_token"
	ballotFile    = "ballot.json"
	passwordFile  = "initial_password"
	raftDir       = "raft"
	raftLog       = "raft/raft.db"
	raftJournal   = "raft/raft.journal"
	savedDir      = "raft.saved" // the state that a node had in memory when it lost its log; only a recovery reads it
)

// phase is how far a data directory has come. It only moves forward, and each phase is
// on disk before its work begins, so that a node that was killed resumes where it was.
type phase string

const (
	phaseNew           phase = "new"
	phaseBootstrapping phase = "founding"
	phaseJoining       phase = "joining" // never bootstraps after this
	phaseMember        phase = "member"
	phaseRemoved       phase = "removed" // final
)

// identity says which node a data directory belongs to. The id is random, never changes,
// and is proven by a certificate. A directory that was wiped becomes another node.
type identity struct {
	dir string
	mu  sync.Mutex // held while the file is written
	// stored is the id that the file had when this process last read or wrote it.
	stored string

	Format int    `json:"format"`
	ID     string `json:"id"`
	Phase  phase  `json:"phase"`
	// Level is a feature level that the cluster has reached, or 0 if none was recorded.
	Level int `json:"level,omitempty"`
}

// The formats of a data directory. In checkedFormat, its store may have checksums, which earlier releases would
// not keep up to date. In journalFormat, it may have a journal, which earlier releases would not read.
const identityFormat, checkedFormat, journalFormat = 1, 2, 3

// openIdentity reads the directory's identity, or makes one for a fresh directory. The
// first setPhase writes it, so a start that fails before leaves no id that copies of the
// directory would share.
func openIdentity(dir string) (*identity, error) {
	err := localfile.MkdirPrivate(dir)
	if err == nil { // the previous process may have renamed a file without syncing the directory
		err = localfile.SyncDir(dir)
	}
	if err != nil {
		return nil, fmt.Errorf("path.data: %w", err)
	}
	return readIdentity(dir)
}

// readIdentity is openIdentity for an existing directory. It changes nothing, because it
// may be the wrong one.
func readIdentity(dir string) (*identity, error) {
	id := &identity{dir: dir}
	data, err := integrity.ReadFile(id.path(identityFile))
	if errors.Is(err, fs.ErrNotExist) {
		return id.make()
	}
	if err != nil {
		return nil, identityError(fmt.Errorf("path.data: %w", err))
	}
	if err := id.decode(data); err != nil {
		return nil, identityError(err)
	}
	id.stored = id.ID
	return id, nil
}

func (id *identity) decode(data []byte) error {
	path := id.path(identityFile)
	if _, err := integrity.Unseal(data, id); err != nil {
		return integrity.Damaged(path, err)
	}
	if id.Format > journalFormat {
		return fmt.Errorf("%s is of format %d, and this release reads up to %d: run a newer release", path, id.Format, journalFormat)
	}
	if id.Format < identityFormat || id.ID == "" || !slices.Contains([]phase{phaseNew, phaseBootstrapping, phaseJoining, phaseMember, phaseRemoved}, id.Phase) {
		return integrity.Damaged(path, errors.New("its format, id or phase is invalid"))
	}
	return nil
}

func (id *identity) make() (*identity, error) {
	// A log without an identity must not get a new id: its votes were cast under the
	// old one.
	if id.mayHaveLog() {
		return nil, identityError(integrity.Damaged(id.dir, errors.New("it has a log but no "+identityFile)))
	}
	id.Format, id.ID, id.Phase = identityFormat, peer.NewID(), phaseNew
	return id, nil
}

// mayHaveLog reports false only for a fresh directory, in which raftDir may be an empty volume.
func (id *identity) mayHaveLog() bool {
	if saved, _ := exists(id.path(savedDir)); saved {
		return true
	}
	if there, _ := exists(id.path(raftDir)); !there {
		return false
	}
	entries, err := os.ReadDir(id.path(raftDir))
	used := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" })
	return err != nil || used || !id.lacks(certFile) // a member's volume may only be unmounted
}

// setPhase saves the phase.
func (id *identity) setPhase(p phase) error {
	id.mu.Lock()
	defer id.mu.Unlock()
	if err := id.save(id.Format, p); err != nil {
		return err
	}
	id.Phase = p
	return nil
}

// setFormat saves the format, if it is a newer one.
func (id *identity) setFormat(format int) error {
	id.mu.Lock()
	defer id.mu.Unlock()
	if id.Format >= format {
		return nil
	}
	if err := id.save(format, id.Phase); err != nil {
		return err
	}
	id.Format = format
	return nil
}

// setLevel saves the level, if it is a higher one.
func (id *identity) setLevel(level int) error {
	id.mu.Lock()
	defer id.mu.Unlock()
	previous := id.Level
	if level <= previous {
		return nil
	}
	id.Level = level
	err := id.save(id.Format, id.Phase)
	if err != nil {
		id.Level = previous
	}
	return err
}

func (id *identity) save(format int, p phase) error {
	if err := id.checkOwnDirectoryLocked(); err != nil {
		return err
	}
	err := integrity.WriteJSON(id.path(identityFile), &identity{Format: format, ID: id.ID, Phase: p, Level: id.Level})
	if err == nil || errors.Is(err, localfile.ErrNotDurable) {
		id.stored = id.ID
	}
	return err
}

// become makes the directory that of a new node, which never bootstraps. After an error the node keeps its id,
// so that the next attempt writes the file again.
func (id *identity) become(newID string) error {
	id.mu.Lock()
	defer id.mu.Unlock()
	previous := id.ID
	id.ID = newID
	if err := id.save(id.Format, phaseJoining); err != nil {
		id.ID = previous
		return err
	}
	id.Phase = phaseJoining
	return nil
}

// errRemoved says that the directory's node was removed, and how to join again.
func (id *identity) errRemoved() error {
	return fmt.Errorf("this node was removed from its cluster: start it with an empty path.data (now %s) to join again (by a token from `jeton node join-token`, or by discovery.seed_hosts and the join secret)", id.dir)
}

// secretNames match files with secrets of the cluster, unfinished writes included.
var secretNames = []string{keyFile, bootstrapFile, joinFile, passwordFile, repairFile, resumedFile, raftDir, savedDir, recoveredDir, salvagedDir, keptPrefix + "*", ".*.tmp"}

// erase deletes the cluster's secrets from the directory of a node that was removed. The
// phase is on disk by then, so the next start finishes an erasure that was interrupted.
func (id *identity) erase() error {
	entries, err := os.ReadDir(id.dir)
	errs := []error{err}
	for _, e := range entries {
		if !slices.ContainsFunc(secretNames, func(pattern string) bool { ok, _ := filepath.Match(pattern, e.Name()); return ok }) {
			continue
		}
		if target, err := filepath.EvalSymlinks(id.path(e.Name())); err == nil {
			errs = append(errs, os.RemoveAll(target))
		}
		errs = append(errs, os.RemoveAll(id.path(e.Name()))) // the link
	}
	return errors.Join(append(errs, localfile.SyncDir(id.dir))...)
}

// replace makes the directory of a removed node that of a new one, which never bootstraps. The
// old identity is overwritten last, so the next start repeats an interrupted replacement.
func (id *identity) replace() error {
	if err := errors.Join(id.erase(), id.drop(certFile), id.drop(caFile), id.drop(caLabelFile), id.drop(ballotFile), id.drop(lentFile)); err != nil {
		return err
	}
	return id.become(peer.NewID())
}

func (id *identity) path(name string) string { return filepath.Join(id.dir, name) }

// lacks reports whether a file is certainly missing.
func (id *identity) lacks(name string) bool {
	there, err := exists(id.path(name))
	return !there && err == nil
}

// drop removes a file, if it exists.
func (id *identity) drop(name string) error {
	if err := os.Remove(id.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// BelongsToCluster reports whether the data directory belongs to a cluster, so that
// options to bootstrap or to join one have no effect.
func BelongsToCluster(dir string) bool {
	data, err := os.ReadFile(filepath.Join(dir, identityFile))
	id := identity{dir: dir}
	repairing, _ := exists(id.path(repairFile))
	return repairing || err == nil && json.Unmarshal(data, &id) == nil && (id.Phase == phaseMember || id.Phase == phaseRemoved)
}

// CheckBootstrap returns why a new cluster cannot be created in the data directory, or nil.
func CheckBootstrap(dir string) error {
	id, err := readIdentity(dir)
	if err != nil {
		return err
	}
	switch id.Phase {
	case phaseNew, phaseBootstrapping:
		return nil
	case phaseJoining:
		return fmt.Errorf("path.data (%s) has begun to join a cluster, so nothing was changed; continue with `jeton start`, or empty it to create a new cluster", dir)
	case phaseRemoved:
		return id.errRemoved()
	default:
		return fmt.Errorf("path.data (%s) already belongs to a cluster, so nothing was changed; start the node with `jeton start`", dir)
	}
}
