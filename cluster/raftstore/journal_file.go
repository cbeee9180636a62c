package raftstore

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// journalName is the name of the journal's file. A clean stop removes the file.
const journalName = "raft.journal"

// journalFile is the open journal of a running store.
type journalFile struct {
	file   *os.File
	opened fs.FileInfo
	lap    lap // that counts
	end    int // the offset after the lap's last batch
	// spent is set if the file takes no further batch, because something may follow end.
	spent bool

	// latest is the last sector that was written, at the offset latestAt. It is nil if that is unknown.
	latest   []byte
	latestAt int
}

// reopenJournal opens the file that a crash has left. It syncs the file, because a killed process may have written a
// batch without syncing it.
func reopenJournal(path string, l lap, end int) (*journalFile, error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	j := &journalFile{file: file, lap: l, end: end, spent: true}
	if j.opened, err = file.Stat(); err == nil {
		err = machine.Sync(file)
	}
	if err == nil && end > 0 {
		j.latest, j.latestAt = make([]byte, sectorSize), end-sectorSize
		_, err = file.ReadAt(j.latest, int64(j.latestAt))
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return j, nil
}

// createJournal replaces the file at path. It writes every block, so that no later sync has to store a new size or
// allocate a block.
func createJournal(path string) (*journalFile, error) {
	_ = os.Remove(path) // if the file remains, creating it fails
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	j := &journalFile{file: file}
	if j.opened, err = file.Stat(); err == nil {
		err = j.write(sealBatch(noLap, 0, nil, journalSize))
	}
	if err == nil {
		err = cmp.Or(machine.Sync(file), localfile.SyncDir(filepath.Dir(path)))
	}
	if err != nil {
		return nil, errors.Join(err, file.Close(), os.Remove(path))
	}
	// Linux caches a large write in large pages, and would then go through a whole such page for each batch.
	dropFromCache(file)
	return j, nil
}

// write writes blocks at the end of the lap, without a sync.
func (j *journalFile) write(blocks []byte) error {
	j.latest = nil
	_, err := j.file.WriteAt(blocks, int64(j.end))
	if err == nil {
		j.latest, j.latestAt = blocks[len(blocks)-sectorSize:], j.end+len(blocks)-sectorSize
	}
	return err
}

// hasRoom reports whether the lap can take a batch of that length.
func (j *journalFile) hasRoom(length int) bool {
	return j != nil && !j.spent && j.lap != noLap && j.end+blocksFor(length) <= journalSize
}

// checkLatest returns a problem if the file was cut short, or if another file was copied over it.
func (j *journalFile) checkLatest() error {
	if j == nil || j.latest == nil {
		return nil
	}
	var stored [sectorSize]byte
	switch _, err := j.file.ReadAt(stored[:], int64(j.latestAt)); {
	case integrity.IsUnreadable(err):
		return integrity.ErrUnreadable
	case !failedRead(err) && !bytes.Equal(stored[:], j.latest):
		return errOverwritten
	}
	return nil
}

// check is checkLatest, and also returns a problem unless the next start would find the open file.
func (j *journalFile) check() error {
	if j == nil {
		return nil
	}
	return cmp.Or(whyNotNamed(j.file, j.opened), j.checkLatest())
}

// readLapFrom reads a lap from the disk. It bypasses the page cache, which may have a batch whose sync has failed.
// All blocks from the first unreadable block on count as damaged.
func readLapFrom(file *os.File, l lap) (lapContent, error) {
	dropFromCache(file)
	content := make([]byte, journalSize)
	n, err := file.ReadAt(content, 0)
	if err != nil && !errors.Is(err, io.EOF) && lossOf(err) == nil {
		return lapContent{}, err
	}
	return readLap(content[:n], l), nil
}
