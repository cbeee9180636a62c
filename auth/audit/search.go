package audit

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"
)

// Found is the result of a search.
type Found struct {
	Records []Record // the newest first
	// More is true if older events that match were left out.
	More bool
	// Unsearched, unless it is zero, is the time before which some events were not searched,
	// because the search took too long.
	Unsearched time.Time
	// Gaps say which events the log may lack. They may end before the time that was searched.
	Gaps []Gap
}

// maxFound limits the lines of a result, in bytes.
const maxFound = 4 << 20

// ErrPipe: the log is written to a pipe, so it has nothing to search.
var ErrPipe = errors.New("its audit log is written to a pipe")

// Search returns the newest events that the query selects, from the current file and the
// rolled-over ones. When ctx ends, it returns what it has found until then.
func (l *Log) Search(ctx context.Context, q Query) (Found, error) {
	if l.IsPipe() {
		return Found{}, ErrPipe
	}
	found, err := l.searchFiles(ctx, q)
	found.Gaps = append(found.Gaps, l.gaps(q)...) // last, because files may be deleted during the search
	if l.failing.Load() && l.Stats().Queued > 0 {
		found.Gaps = append(found.Gaps, Gap{Cause: Dropped, Before: time.Now()})
	}
	return found, err
}

// IsPipe reports whether the log is written to a pipe or a device.
func (l *Log) IsPipe() bool {
	info, err := os.Stat(l.out.path())
	return err == nil && !info.Mode().IsRegular()
}

func (l *Log) searchFiles(ctx context.Context, q Query) (Found, error) {
	s := search{query: q, sieve: q.sieve()}
	if c := l.coverage.Load(); c != nil {
		s.missing = c.Missing
	}
	if err := s.file(ctx, l.out.path()); err != nil || s.done {
		return s.result(), err
	}
	// Listed only now, so that no file is missed that was rolled over meanwhile.
	files, err := l.out.rolled()
	for _, f := range slices.Backward(files) {
		if err = s.file(ctx, f.path); err != nil || s.done {
			break
		}
	}
	return s.result(), err
}

func (s *search) result() Found {
	s.Gaps = append(s.Gaps, s.damage.gaps()...)
	return s.Found
}

// search reads files from the newest line to the oldest.
type search struct {
	Found
	query   Query
	sieve   func([]byte) bool
	size    int              // of the records' lines
	read    []fs.FileInfo    // the files so far; one of them may come again under its rolled-over name
	missing []missingReports // as in coverage
	damage  damage
	done    bool
	dropped bool // Gaps has the latest dropped events
}

// disorder is how much older than an earlier line a line may be. An event gets its time before it
// is queued, and the clock may be set back.
const disorder = time.Minute

func (s *search) file(ctx context.Context, path string) error {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil || slices.ContainsFunc(s.read, func(other fs.FileInfo) bool { return os.SameFile(info, other) }) {
		return err
	}
	s.read = append(s.read, info)
	if first, ok := firstTime(f); ok && s.tooNew(first.Add(-disorder)) {
		for _, m := range slices.Backward(s.missing) {
			s.noteMissingReports(m)
		}
		s.missing = nil
		return nil
	}
	if s.damage.newer.IsZero() {
		s.damage.newer = info.ModTime()
	}
	unfinished := true // the text after the last line feed, which the writer may be continuing
	return linesBackward(f, info.Size(), func(line []byte) bool {
		switch {
		case !isDamaged(line):
			s.line(ctx, line)
		case len(line) > 0 && (!unfinished || bytes.IndexByte(line, 0) >= 0):
			s.damage.noteDamaged()
		}
		unfinished = false
		return !s.done
	})
}

func firstTime(f io.ReaderAt) (time.Time, bool) {
	var head [len(linePrefix) + len(timestamp)]byte
	_, _ = f.ReadAt(head[:], 0) // an incomplete line has no time
	return timeOf(head[:])
}

func (s *search) tooNew(t time.Time) bool { return !s.query.Until.IsZero() && t.After(s.query.Until) }

func (s *search) line(ctx context.Context, line []byte) {
	at, _ := timeOf(line) // isDamaged has checked it
	s.damage.noteIntact(at, s.query)
	if from, dropped := droppedSpan.beginning(line); dropped && !s.dropped && !s.tooNew(from) {
		s.Gaps, s.dropped = append(s.Gaps, Gap{Cause: Dropped, Before: at}), true
	}
	s.noteIncompleteRestore(line, at)
	began := at
	if from, isSummary := summarySpan.beginning(line); isSummary {
		began = from
		if m, is := missingReportsIn(line); is {
			s.noteMissingReports(m)
		}
	}
	switch {
	case at.Add(disorder).Before(s.query.Since):
		s.done = true
	case ctx.Err() != nil:
		s.done, s.Unsearched = true, at
	case at.Before(s.query.Since) || s.tooNew(began) || !s.sieve(line):
	default:
		r, ok := ParseRecord(line)
		if !ok {
			s.damage.noteDamaged()
		}
		if !ok || !s.query.Selects(r) {
			return
		}
		if s.done = len(s.Records) >= s.query.Limit || s.size > maxFound; s.done {
			s.More = true
			return
		}
		if len(s.Records) == cap(s.Records) { // records are large, and append would grow a long list by only a quarter
			s.Records = slices.Grow(s.Records, len(s.Records))
		}
		s.Records, s.size = append(s.Records, r), s.size+len(line)
	}
}

// linePrefix precedes the time in every line.
const linePrefix = `{"type":"audit","timestamp":"`

func timeOf(line []byte) (time.Time, bool) {
	rest, ok := bytes.CutPrefix(line, []byte(linePrefix))
	if !ok || len(rest) < len(timestamp) {
		return time.Time{}, false
	}
	t, err := time.Parse(timestamp, string(rest[:len(timestamp)]))
	return t, err == nil
}

// readBlock is how much linesBackward reads at a time, in bytes.
const readBlock = 256 << 10

// linesBackward passes the lines of a file to take, the last one first, until take returns false.
// A line is valid only during the call. It skips lines that are longer than maxFound.
func linesBackward(f io.ReaderAt, size int64, take func(line []byte) bool) error {
	var text, tail []byte // tail is the end of a line that begins in an earlier block
	for size > 0 {
		n := int(min(size, readBlock))
		size -= int64(n)
		text = append(slices.Grow(text[:0], n+len(tail))[:n], tail...)
		if _, err := f.ReadAt(text[:n], size); err != nil {
			return err
		}
		rest := text
		for i := bytes.LastIndexByte(rest, '\n'); i >= 0; i = bytes.LastIndexByte(rest, '\n') {
			if !take(rest[i+1:]) {
				return nil
			}
			rest = rest[:i]
		}
		if tail = append(tail[:0], rest...); len(tail) > maxFound {
			tail = tail[:0]
		}
	}
	take(tail)
	return nil
}

// Merge returns the newest events of several results. It has no gaps: if a result was cut off,
// the others are cut off at the same time.
func Merge(limit int, results ...Found) (all Found) {
	var cutOff time.Time
	for _, f := range results {
		all.Records, all.Gaps = append(all.Records, f.Records...), append(all.Gaps, f.Gaps...)
		if f.Unsearched.After(all.Unsearched) {
			all.Unsearched = f.Unsearched
		}
		if n := len(f.Records); f.More && n > 0 {
			if all.More = true; f.Records[n-1].Time.After(cutOff) {
				cutOff = f.Records[n-1].Time
			}
		}
	}
	slices.SortStableFunc(all.Records, func(a, b Record) int { return b.Time.Compare(a.Time) })
	all.Records = withoutCopies(all.Records)
	size := 0
	for i, r := range all.Records {
		if i >= limit || size > maxFound || r.Time.Before(cutOff) {
			all.Records, all.More = all.Records[:i], true
			break
		}
		size += len(r.Line)
	}
	return all
}

// withoutCopies drops the leader's line about a change that came through another node, if that
// node's own line is there, which also names the caller. It also drops the copy of a denial.
func withoutCopies(records []Record) []Record {
	type change struct{ node, action, detail string }
	originals := map[change][]time.Time{}
	for _, r := range records {
		if r.IsChange() && r.fields.Member == "" {
			c := change{r.fields.NodeID, r.Action, r.Detail}
			originals[c] = append(originals[c], r.Time)
		}
	}
	denials := map[string]bool{} // true: its copy may follow
	return slices.DeleteFunc(records, func(r Record) bool {
		if r.Action == AccessDenied.String() || r.Action == RunAsDenied.String() {
			isCopy := denials[string(r.Line)]
			denials[string(r.Line)] = !isCopy
			return isCopy
		}
		c := change{r.fields.Member, r.Action, r.Detail}
		i := slices.IndexFunc(originals[c], func(t time.Time) bool { return t.Sub(r.Time).Abs() < disorder })
		if r.fields.Member == "" || i < 0 {
			return false
		}
		originals[c] = slices.Delete(originals[c], i, i+1)
		return true
	})
}
