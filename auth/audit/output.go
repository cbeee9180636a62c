package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// file is the part of *os.File that output uses.
type file interface {
	io.Writer
	Sync() error
	Close() error
}

// output is the current file and the rolled-over ones. Only the writer uses it, except for sync.
type output struct {
	dir, name  string
	maxSize    int64
	maxFiles   int
	open       opener
	checkSpace func(dir string, size int) error // may be nil
	syncFailed func(error)

	// syncing guards the writer's changes of file and info against sync.
	syncing sync.Mutex

	file file        // nil: it must be opened
	info fs.FileInfo // of the open file
	size int64
	// begun is how many bytes of the next line are already in the file.
	begun int
	// limit is the size at which the file is rolled over: maxSize, or more after a
	// rollover has failed.
	limit int64
}

func (o *output) path() string { return filepath.Join(o.dir, o.name+".json") }

// openFile opens or creates a file that only its owner can read.
func openFile(path string) (file, fs.FileInfo, error) {
	if err := remakeDir(filepath.Dir(path)); err != nil {
		return nil, nil, err
	}
	f, err := localfile.OpenLog(path)
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return f, info, nil
}

// remakeDir creates a directory that was deleted, but not its parent. The parent may be a data directory that was
// moved, and a new one would be in the way of its return.
func remakeDir(dir string) error {
	if _, err := os.Stat(filepath.Dir(dir)); err != nil {
		return err
	}
	return localfile.MkdirAll(dir)
}

// tryOpen opens the file, unless it is a pipe, which could block.
func (o *output) tryOpen() error {
	if err := localfile.MkdirAll(filepath.Dir(o.path())); err != nil {
		return err
	}
	if info, err := os.Stat(o.path()); err == nil && !info.Mode().IsRegular() {
		return nil
	}
	return o.reopen()
}

func (o *output) reopen() error {
	f, info, err := o.open(o.path())
	if err != nil {
		return err
	}
	o.syncing.Lock()
	o.file, o.info, o.size, o.limit, o.begun = f, info, info.Size(), o.maxSize, 0
	o.syncing.Unlock()
	if o.regular() && !endsWithLine(o.path(), o.size) {
		// The process was killed in the middle of a line.
		n, err := f.Write([]byte("\n"))
		if o.size += int64(n); err != nil {
			o.close() // or the next event would continue that line
		}
		return err
	}
	return nil
}

func (o *output) regular() bool { return o.info.Mode().IsRegular() }

// endsWithLine reports whether the file ends with a line feed, or cannot be read.
func endsWithLine(path string, size int64) bool {
	if size == 0 {
		return true
	}
	f, err := os.Open(path)
	if err != nil {
		return true
	}
	defer f.Close()
	var last [1]byte
	if _, err := f.ReadAt(last[:], size-1); err != nil {
		return true
	}
	return last[0] == '\n'
}

// write appends lines and returns those that are not completely in the file. The next
// call continues a partly written line, or writes the whole line if there is another
// file. If rest is empty, the lines were written in spite of the error.
func (o *output) write(lines []byte) (rest []byte, err error) {
	rolling, err := o.prepare(int64(len(lines)))
	if err == nil && o.checkSpace != nil && o.regular() {
		err = o.checkSpace(o.dir, len(lines))
	}
	if err != nil {
		return lines, err
	}
	n, err := o.file.Write(lines[o.begun:])
	o.size += int64(n)
	n += o.begun
	if err != nil || n < len(lines) {
		whole := bytes.LastIndexByte(lines[:n], '\n') + 1
		o.begun = n - whole
		return lines[whole:], errors.Join(err, rolling)
	}
	o.begun = 0
	return nil, rolling
}

// prepare reopens the file if it was removed or renamed, and rolls it over if it would
// become too long. If that fails, rolling is the reason and the file is still usable.
func (o *output) prepare(more int64) (rolling, err error) {
	if o.file != nil && o.regular() {
		switch now, err := os.Stat(o.path()); {
		case err != nil || !os.SameFile(now, o.info):
			o.close() // removed, or renamed by a log rotation tool
		default:
			o.size = now.Size() // it may have been truncated
		}
	}
	if o.file != nil && o.regular() && o.begun == 0 && o.size > 0 && o.size+more > o.limit {
		rolling = o.roll()
	}
	if o.file == nil {
		err = o.reopen()
	}
	return rolling, err
}

// sync uses the writer's descriptor, because Linux reports a failure once to each descriptor. After a failure, Linux
// may drop the unwritten pages, and the next sync succeeds without them.
func (o *output) sync() error {
	o.syncing.Lock()
	defer o.syncing.Unlock()
	if o.file == nil || !o.regular() {
		return nil
	}
	err := machine.Sync(o.file)
	if err != nil {
		o.syncFailed(err)
	}
	return err
}

func (o *output) close() {
	if o.file == nil {
		return
	}
	_ = o.sync() // it reports its failure
	o.syncing.Lock()
	defer o.syncing.Unlock()
	_ = o.file.Close()
	o.file, o.begun = nil, 0
}

// rolled is a rolled-over file, such as NAME-2026-05-04-1.json: the day on which it was
// rolled over and its number on that day.
type rolled struct {
	path string
	day  string
	no   int
}

// day is the format of the day in a file's name.
const day = "2006-01-02"

// roll renames the current file and removes the oldest files above maxFiles. If that
// fails, the file is used until it has grown by maxSize again.
func (o *output) roll() error {
	files, err := o.rolled()
	if err != nil {
		return o.notRolled(err)
	}
	today, no := time.Now().UTC().Format(day), 1
	for _, f := range files {
		if f.day == today {
			no = max(no, f.no+1)
		}
	}
	next := rolled{path: filepath.Join(o.dir, fmt.Sprintf("%s-%s-%d.json", o.name, today, no))}
	o.close()
	if err := os.Rename(o.path(), next.path); err != nil {
		return o.notRolled(err)
	}
	var errs []error
	for _, f := range files[:max(0, len(files)+1-o.maxFiles)] {
		errs = append(errs, os.Remove(f.path))
	}
	return errors.Join(errs...)
}

func (o *output) notRolled(err error) error {
	if o.file == nil {
		if again := o.reopen(); again != nil {
			return errors.Join(err, again)
		}
	}
	o.limit = o.size + o.maxSize
	return fmt.Errorf("roll over the audit log: %w", err)
}

// rolled returns the rolled-over files, oldest first.
func (o *output) rolled() ([]rolled, error) {
	entries, err := os.ReadDir(o.dir)
	if err != nil {
		return nil, err
	}
	var files []rolled
	for _, e := range entries {
		inner, ok := strings.CutPrefix(e.Name(), o.name+"-")
		if inner, ok = cutSuffix(inner, ".json", ok); !ok || len(inner) < len(day)+2 || inner[len(day)] != '-' {
			continue
		}
		no, err := strconv.Atoi(inner[len(day)+1:])
		if _, badDay := time.Parse(day, inner[:len(day)]); err != nil || badDay != nil {
			continue
		}
		files = append(files, rolled{filepath.Join(o.dir, e.Name()), inner[:len(day)], no})
	}
	slices.SortFunc(files, func(a, b rolled) int { return cmp.Or(strings.Compare(a.day, b.day), a.no-b.no) })
	return files, nil
}

func cutSuffix(text, suffix string, soFar bool) (string, bool) {
	text, ok := strings.CutSuffix(text, suffix)
	return text, ok && soFar
}
