package raftstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// endFile records how far the log and the snapshots reach. No checksum shows that the last entries are gone, and
// one wrong page number in raft.db can lead to an older, intact copy of them.
//
// The file is overwritten soon after each append, without a sync. So after a crash it may be behind, but it is
// never ahead. It exists from the moment at which everything in the store has a checksum.
const endFile = "end.json"

// endDelay lets appends share a write of the endFile. One write for each would cost a cluster 4 % of its rate.
const endDelay = 20 * time.Millisecond

// position is an entry of the log. A Term of 0 is unknown.
type position struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// encode returns a text of a fixed length, which fits into a sector.
func (p position) encode() []byte {
	return integrity.Seal(fmt.Appendf(nil, `{"index":%20d,"term":%20d}`, p.Index, p.Term))
}

// readEnd returns the zero position if the file is damaged or missing, because the store can do without it.
func readEnd(path string) (end position, exists bool, err error) {
	end, err = integrity.ReadJSON[position](path)
	if integrity.IsDamage(err) {
		return position{}, true, nil
	}
	if errors.Is(err, fs.ErrNotExist) {
		return position{}, false, nil
	}
	return end, err == nil, err
}

// endRecord is the open endFile. The methods of a nil endRecord do nothing.
type endRecord struct {
	file *os.File

	mu sync.Mutex
	position
	unsaved bool // whether a call of save is due
}

// openEnd creates the file, or overwrites it in place, which also works on a full disk. A damaged file is replaced
// if there is room, because its sector may be bad.
func openEnd(path string, end position) (*endRecord, error) {
	text := end.encode()
	// A power cut must not leave an empty file, which would look damaged.
	if _, problem := integrity.ReadJSON[position](path); problem != nil {
		if err := localfile.Write(path, text); err != nil && !integrity.IsDamage(problem) {
			return nil, err
		}
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return nil, err
	}
	if _, err = file.WriteAt(text, 0); err == nil {
		err = errors.Join(file.Truncate(int64(len(text))), machine.Sync(file), localfile.SyncDir(filepath.Dir(path)))
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &endRecord{file: file, position: end}, nil
}

// raise must follow the sync of what reaches that position.
func (e *endRecord) raise(end position) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if end.Index > e.Index {
		e.position = end
	}
	if !e.unsaved {
		e.unsaved = true
		time.AfterFunc(endDelay, e.save)
	}
}

func (e *endRecord) save() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.unsaved {
		e.unsaved = false
		_, _ = e.file.WriteAt(e.encode(), 0) // a record that is behind does no harm
	}
}

// lower must precede the removal of the entries after an index.
func (e *endRecord) lower(index uint64) error {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.position = position{Index: min(index, e.Index)}
	if _, err := e.file.WriteAt(e.encode(), 0); err != nil {
		return err
	}
	return machine.Sync(e.file)
}

func (e *endRecord) close() error {
	if e == nil {
		return nil
	}
	e.save()
	return e.file.Close()
}
