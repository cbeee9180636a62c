package audit

import (
	"bytes"
	"os"
	"path/filepath"
	"time"

	"jeton/internal/integrity"
)

// Gap says that a log may lack events from before a time.
type Gap struct {
	Events string    `json:"events"` // which ones, in words
	Cause  Cause     `json:"cause"`
	Before time.Time `json:"before,omitzero"` // zero for Excluded, which has no end
	// After, unless it is zero, is the time before which the gap lacks nothing. An older release ignores it.
	After time.Time `json:"after,omitzero"`
}

// Cause is the reason for a Gap, as a part of a sentence.
type Cause string

// The causes.
const (
	NewNode    Cause = "the node did not exist"
	NotOn      Cause = "the log was off, had other settings or was written by an older release"
	RolledAway Cause = "older files were deleted"
	Dropped    Cause = "some could not be written in time"
	Crashed    Cause = "it crashed, or stopped before it had written them"
	Unlisted   Cause = "the event of a restore does not name all the records that it changed"
	NotSynced  Cause = "its disk failed to store them"
	Damaged    Cause = "lines of its files are damaged"
	Excluded   Cause = "xpack.security.audit.logfile.events leaves them out"

	NoSummaries Cause = "an older release did not record what guards admitted"
	NotReported Cause = "their reports may be lost, and only their access logs have them"
	NotPolled   Cause = "one has not sent its last reports: it is slow or gone"
	InOutage    Cause = "they may be running on the service's outage time"
)

// coverage is what the log's files cannot tell: whether a time without lines had no events. It is
// stored apart from them, so that it outlives their deletion.
type coverage struct {
	Kinds Kinds     `json:"kinds"`
	Since time.Time `json:"since"`          // from when Kinds were recorded without a break
	Cause Cause     `json:"cause"`          // why not earlier
	First time.Time `json:"first,omitzero"` // of the first line that was written
	// Summaries is from when the requests that guards admit were recorded, if that is later than Since.
	Summaries time.Time `json:"summaries,omitzero"`
	// HasSummaries is false in the file of a release that did not record them.
	HasSummaries bool `json:"has_summaries,omitempty"`
	// Missing repeats the lines about missing reports that reach far back, the oldest first. A search of the past
	// skips the files that have them.
	Missing []missingReports `json:"missing,omitempty"`
}

func (l *Log) coveragePath() string { return filepath.Join(l.o.CoverageDir, l.o.Name+".json") }

func (l *Log) waitingPath() string { return l.coveragePath() + ".waiting" }

// noteWaiting moves the coverage aside while events wait in memory, so that the next run knows if they were lost.
// Unlike a write, a rename works on a full disk. Without a CoverageDir there is nothing to move.
func (l *Log) noteWaiting(waiting bool) {
	from, to := l.coveragePath(), l.waitingPath()
	if !waiting {
		from, to = to, from
	}
	if l.o.CoverageDir != "" {
		_ = os.Rename(from, to) // if the coverage is missing, the next run reports a gap anyway
	}
}

// resumeCoverage continues the coverage of the previous run, unless that run recorded less.
func (l *Log) resumeCoverage() {
	c, err := integrity.ReadJSON[coverage](l.coveragePath())
	if err != nil || l.o.Kinds.Without(c.Kinds) != 0 {
		c = coverage{Since: time.Now(), Cause: NotOn}
		if l.o.NewNode {
			c.Cause = NewNode
		}
	} else if !c.HasSummaries {
		c.Summaries = time.Now()
	}
	if os.Remove(l.waitingPath()) == nil { // the previous run has lost its queue
		c.Since, c.Cause = time.Now(), Dropped
	}
	c.Kinds, c.HasSummaries = l.o.Kinds, true
	l.setCoverage(c)
}

// setCoverage only logs a failure, because a full disk must not stop the node.
func (l *Log) setCoverage(c coverage) {
	l.coverage.Store(&c)
	err := remakeDir(l.o.CoverageDir)
	if err == nil {
		err = integrity.WriteJSON(l.coveragePath(), c)
	}
	if err != nil {
		l.o.Logger.Warn("cannot record from when the audit log is complete; after a restart, searches may report a wrong time", "error", err)
	}
}

// noteWritten records the time of the first line, and the missing reports that reach far back.
func (l *Log) noteWritten(lines []byte) {
	c := l.coverage.Load()
	if c == nil {
		return
	}
	missing := longMissingReports(lines)
	if !c.First.IsZero() && missing == nil {
		return
	}
	written := *c
	if written.Missing = withMissingReports(c.Missing, missing); c.First.IsZero() {
		written.First, _ = timeOf(lines)
	}
	l.setCoverage(written)
}

// gaps returns what the files lack at their beginning.
func (l *Log) gaps(q Query) []Gap {
	c := l.coverage.Load()
	if c == nil {
		return nil
	}
	gaps := []Gap{{Cause: c.Cause, Before: c.Since}}
	if !c.Summaries.IsZero() && c.Kinds.Has(AccessGranted) && q.CoversGuardsOf("") {
		gaps = append(gaps, Gap{Cause: NoSummaries, Before: c.Summaries})
	}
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

// A span is the pair of fields that ends a line about a period of time, without their values.
type span struct{ from, rest string }

var (
	droppedSpan = span{`"dropped.from":"`, `","dropped.to":""}`}
	summarySpan = span{`"guard.from":"`, `","guard.to":""}`}
)

// beginning returns the start of the line's period. It looks only at the end of a line, because it runs for
// each one.
func (s span) beginning(line []byte) (time.Time, bool) {
	tail, ok := bytes.CutPrefix(line[max(0, len(line)-len(s.from)-len(s.rest)-2*len(timestamp)):], []byte(s.from))
	if !ok || len(tail) < len(timestamp) {
		return time.Time{}, false
	}
	from, err := time.Parse(timestamp, string(tail[:len(timestamp)]))
	return from, err == nil
}
