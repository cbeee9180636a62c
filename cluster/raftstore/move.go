package raftstore

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// damagedPrefix begins the name of the directory that has a damaged store. That directory is inside of the store's
// own, which may be a mount point or a link.
const damagedPrefix = "damaged-"

var damagedName = regexp.MustCompile(`^` + damagedPrefix + `[a-z0-9]+$`)

// MoveAside moves the files of a damaged store into a directory that is named after their node's id, and deletes
// any earlier such directory. It can be repeated after a crash.
func MoveAside(dir, id string) (kept string, err error) {
	kept = filepath.Join(dir, damagedPrefix+id)
	entries, _ := os.ReadDir(dir) // Move reports a directory that it cannot use
	for _, e := range entries {
		if path := filepath.Join(dir, e.Name()); path != kept && e.IsDir() && damagedName.MatchString(e.Name()) {
			if err := os.RemoveAll(path); err != nil {
				return "", err
			}
		}
	}
	return kept, Move(dir, kept)
}

// ownNames returns the relative paths of all that a node may have written to its store's directory. The address
// book and the list of members are there too.
func ownNames(dir string) []string {
	names := []string{logFile, journalName, endFile, "peers.json", "members.json"}
	entries, err := os.ReadDir(filepath.Join(dir, snapshotsDir))
	if err != nil {
		return append(names, snapshotsDir)
	}
	for _, e := range entries {
		if _, ours := parseSnapshotName(strings.TrimSuffix(e.Name(), ".tmp")); ours {
			names = append(names, filepath.Join(snapshotsDir, e.Name()))
		}
	}
	return names
}

// CheckMovable returns an error if Move lacks a permission in dir.
func CheckMovable(dir string) error {
	for _, name := range append(ownNames(dir), snapshotsDir, ".") {
		path := filepath.Join(dir, name)
		info, err := os.Stat(path)
		if err == nil && info.IsDir() { // only the owner can set a mode, as Move does
			err = cmp.Or(localfile.CheckWritable(filepath.Join(path, "probe")), os.Chmod(path, info.Mode()))
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Move durably moves a store's files to another directory, and leaves all other files. Either directory may be a
// link or a mount point, or contain the other. Move can be repeated after a crash.
func Move(from, to string) error {
	if err := localfile.MkdirPrivate(to); err != nil {
		return err
	}
	for _, name := range ownNames(from) {
		path := filepath.Join(from, name)
		err := move(path, filepath.Join(to, name))
		// An old snapshot on its own volume may be unreadable, or too large to copy. Another name is enough.
		if aside := filepath.Dir(to) == filepath.Clean(from); err != nil && aside && filepath.Dir(name) == snapshotsDir {
			err = cmp.Or(os.Rename(path, path+"."+filepath.Base(to)), localfile.SyncDir(filepath.Dir(path)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// move renames a file or a directory, if it exists. overlayfs cannot rename a directory of a lower layer, so move
// then takes one file at a time.
func move(from, to string) error {
	info, statErr := os.Lstat(from)
	if errors.Is(statErr, fs.ErrNotExist) {
		return nil
	}
	if err := cmp.Or(statErr, localfile.MkdirPrivate(filepath.Dir(to))); err != nil {
		return err
	}
	err := os.Rename(from, to)
	if err != nil && info.IsDir() {
		var entries []fs.DirEntry
		entries, err = os.ReadDir(from)
		for _, e := range entries {
			err = cmp.Or(err, move(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())))
		}
	} else if errors.Is(err, machine.EXDEV) { // the snapshots have their own volume
		if err = copyFile(from, to); err != nil {
			_ = os.Remove(to) // a part of a copy must not fill the disk
		}
	}
	if err := cmp.Or(err, localfile.SyncDir(filepath.Dir(to))); err != nil {
		return err
	}
	return cmp.Or(os.RemoveAll(from), localfile.SyncDir(filepath.Dir(from)))
}
