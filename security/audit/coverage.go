package audit

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"time"

	"jeton/internal/localfile"
)

// Gap says that a log may lack events from before a time.
type Gap struct {
	Events string    `json:"events"` // which ones, in words
	Cause  Cause     `json:"cause"`
	Before time.Time `json:"before,omitzero"` // zero for Excluded, which has no end
}

// Cause is the reason for a Gap, as a part of a sentence.
type Cause string

// The causes.
const (
	NewNode    Cause = "the node did not exist"
	NotOn      Cause = "the log was off, had other settings or was written by an older release"
	RolledAway Cause = "older files were deleted"
	Dropped    Cause = "some could not be written in time"
	Excluded   Cause = "xpack.security.audit.logfile.events leaves them out"
)

// coverage is what the log's files cannot tell: whether a time without lines had no events. It is
// stored apart from them, so that it outlives their deletion.
type coverage struct {
	Kinds Kinds     `json:"kinds"`
	Since time.Time `json:"since"`          // from when Kinds were recorded without a break
	Cause Cause     `json:"cause"`          // why not earlier
	First time.Time `json:"first,omitzero"` // of the first line that was written
}

func (l *Log) coveragePath() string { return filepath.Join(l.o.CoverageDir, l.o.Name+".json") }

// resumeCoverage continues the coverage of the previous run, unless that run recorded less.
func (l *Log) resumeCoverage() {
	var c coverage
	data, err := os.ReadFile(l.coveragePath())
	if err != nil || json.Unmarshal(data, &c) != nil || l.o.Kinds.Without(c.Kinds) != 0 {
		c = coverage{Since: time.Now(), Cause: NotOn}
		if l.o.NewNode {
			c.Cause = NewNode
		}
	}
	c.Kinds = l.o.Kinds
	l.setCoverage(c)
}

// setCoverage only logs a failure, because a full disk must not stop the node.
func (l *Log) setCoverage(c coverage) {
	l.coverage.Store(&c)
	data, err := json.Marshal(c)
	if err = errors.Join(err, localfile.MkdirPrivate(l.o.CoverageDir)); err == nil {
		err = localfile.Write(l.coveragePath(), data)
	}
	if err != nil {
		l.o.Logger.Warn("cannot record from when the audit log is complete; after a restart, searches may report a wrong time", "error", err)
	}
}

// noteWritten records the time of the first line.
func (l *Log) noteWritten(lines []byte) {
	if c := l.coverage.Load(); c != nil && c.First.IsZero() {
		first, _ := timeOf(lines)
		l.setCoverage(coverage{c.Kinds, c.Since, c.Cause, first})
	}
}

// gaps returns what the files lack at their beginning.
func (l *Log) gaps() []Gap {
	c := l.coverage.Load()
	if c == nil {
		return nil
	}
	gaps := []Gap{{Cause: c.Cause, Before: c.Since}}
	if oldest := l.oldest(); !c.First.IsZero() && oldest.After(c.First) {
		gaps = append(gaps, Gap{Cause: RolledAway, Before: oldest})
	}
	return gaps
}

// oldest returns the time of the oldest line, or the present if there is none.
func (l *Log) oldest() time.Time {
	files, _ := l.out.rolled() // Search reports the error
	for _, old := range append(files, rolled{path: l.out.path()}) {
		if f, err := os.Open(old.path); err == nil {
			first, ok := firstTime(f)
			if _ = f.Close(); ok {
				return first
			}
		}
	}
	return time.Now()
}

// droppedFrom returns the beginning of the time that an events_dropped line is about. It looks only
// at the end of a line, because it runs for each one.
func droppedFrom(line []byte) (time.Time, bool) {
	const field, rest = `"dropped.from":"`, `","dropped.to":""}`
	tail, ok := bytes.CutPrefix(line[max(0, len(line)-len(field+rest)-2*len(timestamp)):], []byte(field))
	if !ok || len(tail) < len(timestamp) {
		return time.Time{}, false
	}
	from, err := time.Parse(timestamp, string(tail[:len(timestamp)]))
	return from, err == nil
}
