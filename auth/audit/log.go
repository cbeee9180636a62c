package audit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"jeton/internal/system/localfile"
)

// Options are what Open needs.
type Options struct {
	Dir      string // created with mode 0700 if it does not exist
	Name     string // of the file, without .json
	Source   Source
	Kinds    Kinds
	MaxSize  int64 // in bytes; a larger file is rolled over
	MaxFiles int   // rolled-over files to keep
	Logger   *slog.Logger
	// CoverageDir is where the log records from when it is complete. Remove it when the node runs
	// without a log. If it is "", a search reports no gaps at the log's beginning.
	CoverageDir string
	NewNode     bool // the node has never run, so it has missed no events
	// CheckSpace returns an error if that many bytes must not be written into the directory now. The events then
	// wait in the queue. If it is nil, the log writes until the disk is full.
	CheckSpace func(dir string, size int) error
	// SyncFailed, if set, is called when the events since the last successful Sync may be lost.
	SyncFailed func()

	Room  int           // capacity of the queue, in events; 0: 8192
	Retry time.Duration // between attempts to write; 0: a second
	open  opener        // nil: openFile
}

// defaultRoom is enough for some seconds on a busy node, and usually takes a few MB.
const defaultRoom = 8192

// usualLine is enough bytes for most events.
const usualLine = 768

// Stats are counters, except Queued.
type Stats struct {
	Events      uint64 // that were written
	Dropped     uint64 // because the queue was full
	WriteErrors uint64 // attempts to write or sync that failed
	Queued      int    // events that wait to be written
}

// Log is an open audit log. Its methods are safe for concurrent use, and all except Close,
// Drain and Sync return at once.
type Log struct {
	o      Options
	queue  *queue
	out    *output
	closed atomic.Bool
	stop   chan struct{} // closed: write the queue and stop
	giveUp chan struct{} // closed: do not try again
	done   chan struct{}

	coverage atomic.Pointer[coverage] // nil without a CoverageDir

	queued, written, dropped, failures atomic.Uint64
	writing                            atomic.Int64 // taken from the queue, and not yet written
	failing                            atomic.Bool  // the last attempt failed
}

// Open opens the log and appends to an existing file. It fails if the directory is not
// writable. A pipe is opened later, because that waits for a reader.
func Open(o Options) (*Log, error) {
	if o.Room == 0 {
		o.Room = defaultRoom
	}
	if o.Retry == 0 {
		o.Retry = time.Second
	}
	if o.open == nil {
		o.open = openFile
	}
	l := &Log{
		o: o, queue: newQueue(o.Room),
		out:  &output{dir: o.Dir, name: o.Name, maxSize: o.MaxSize, maxFiles: o.MaxFiles, open: o.open, checkSpace: o.CheckSpace},
		stop: make(chan struct{}), giveUp: make(chan struct{}), done: make(chan struct{}),
	}
	l.out.syncFailed = l.noteFailedSync
	if err := l.out.tryOpen(); err != nil && !localfile.IsFull(err) { // the first write opens the file again
		return nil, fmt.Errorf("open the audit log: %w; set [path.logs] to a directory that this user may write to", err)
	}
	if o.CoverageDir != "" {
		_ = localfile.MkdirPrivate(o.CoverageDir) // setCoverage reports a failure
		l.resumeCoverage()
	}
	go l.run()
	return l, nil
}

// Wants reports whether events of that kind are recorded.
func (l *Log) Wants(k Kind) bool { return l.o.Kinds.Has(k) }

// Kinds returns the kinds that are recorded.
func (l *Log) Kinds() Kinds { return l.o.Kinds }

// Record queues the event, or drops and counts it if the queue is full. It encodes the
// event at once, so that long texts do not fill the queue.
func (l *Log) Record(e Event) {
	if !l.Wants(e.Kind) {
		return
	}
	if l.closed.Load() || !l.queue.put(l.o.Source.encode(make([]byte, 0, usualLine), e), e.Time) {
		l.dropped.Add(1)
	} else {
		l.queued.Add(1)
	}
}

// Drain waits until the events that were recorded before are written, a write fails, or ctx ends.
func (l *Log) Drain(ctx context.Context) {
	for queued := l.queued.Load(); l.written.Load() < queued && !l.failing.Load() && ctx.Err() == nil; {
		time.Sleep(time.Millisecond)
	}
}

// Sync waits until the events that were recorded before would survive a power loss. It does nothing for a pipe.
func (l *Log) Sync(ctx context.Context) error {
	if l.IsPipe() {
		return nil
	}
	queued := l.queued.Load()
	if l.Drain(ctx); l.written.Load() < queued {
		return errors.New("events of the audit log are waiting to be written")
	}
	return l.out.sync() // the writer syncs each file that it closes
}

func (l *Log) noteFailedSync(err error) {
	l.failures.Add(1)
	l.o.Logger.Error("cannot sync the audit log, so its latest events may be lost; check the disk of path.logs", "error", err)
	if l.o.SyncFailed != nil {
		l.o.SyncFailed()
	}
}

// Size returns the length of the event's line, in bytes.
func (l *Log) Size(e Event) int64 { return int64(len(l.o.Source.encode(nil, e))) }

// Stats returns the current numbers.
func (l *Log) Stats() Stats {
	return Stats{
		Events: l.written.Load(), Dropped: l.dropped.Load(), WriteErrors: l.failures.Load(),
		Queued: l.queue.length() + int(l.writing.Load()),
	}
}

// Close writes the queued events, for as long as ctx allows. Later events are dropped.
// The error says how many events were not written; Close does not wait for a write that
// hangs.
func (l *Log) Close(ctx context.Context) error {
	if l.closed.Swap(true) {
		return nil
	}
	close(l.stop)
	select {
	case <-l.done:
		return nil
	case <-ctx.Done():
	}
	left := l.Stats().Queued
	close(l.giveUp)
	return fmt.Errorf("%d events of the audit log were not written: %w", left, ctx.Err())
}

// linger is the pause after a write. A busy node then writes many events at a time, instead of
// waking a thread and making two system calls for each.
const linger = 5 * time.Millisecond

// run writes the queue until Close.
func (l *Log) run() {
	defer close(l.done)
	for {
		select {
		case <-l.queue.wake:
			l.drain()
			time.Sleep(linger)
		case <-l.stop:
			l.drain()
			l.out.close()
			return
		}
	}
}

// chunk is the approximate size of one write, in bytes.
const chunk = 64 << 10

// drain writes all queued events, and a line about lost ones.
func (l *Log) drain() {
	lines, lost := l.queue.take()
	l.writing.Store(int64(len(lines)))
	defer l.writing.Store(0)
	var text []byte
	pending := 0
	for i, line := range lines {
		text, pending = append(text, line...), pending+1
		if len(text) < chunk && i < len(lines)-1 {
			continue
		}
		if !l.write(text) {
			return
		}
		l.noteWritten(text)
		l.written.Add(uint64(pending))
		l.writing.Add(int64(-pending))
		text, pending = text[:0], 0
	}
	if lost.count > 0 {
		l.write(l.o.Source.encodeGap(nil, lost))
	}
}

// write retries until all lines are written or Close gives up. Meanwhile new events wait
// in the queue.
func (l *Log) write(lines []byte) bool {
	for waiting := false; ; {
		rest, err := l.out.write(lines)
		if waiting != (len(rest) > 0) {
			waiting = !waiting
			l.noteWaiting(waiting)
		}
		l.note(err)
		if len(rest) == 0 {
			return true
		}
		lines = rest
		if !l.pause() {
			return false
		}
	}
}

// pause waits for the next attempt. It returns false if there is none.
func (l *Log) pause() bool {
	timer := time.NewTimer(l.o.Retry)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-l.giveUp:
		return false
	}
}

// note counts failures and logs the first of a series.
func (l *Log) note(err error) {
	switch {
	case err != nil:
		l.failures.Add(1)
		if !l.failing.Load() {
			l.o.Logger.Error("cannot write the audit log; events are queued, and dropped when the queue is full", "error", err)
		}
	case l.failing.Load():
		l.o.Logger.Info("the audit log can be written again")
	}
	l.failing.Store(err != nil)
}

// opener opens a file for appending and returns its info.
type opener func(path string) (file, fs.FileInfo, error)

// queue has the lines that wait to be written. Adding one never blocks.
type queue struct {
	room int
	wake chan struct{} // has a value when there is something to take

	mu    sync.Mutex
	lines [][]byte
	size  int // of the lines, in bytes
	lost  gap
}

// maxQueued limits the bytes in the queue. It is enough for the default number of events
// at their usual length, but clients can make events longer.
const maxQueued = 8 << 20

func newQueue(room int) *queue { return &queue{room: room, wake: make(chan struct{}, 1)} }

// put adds the line of an event, or counts the event as lost.
func (q *queue) put(line []byte, at time.Time) (taken bool) {
	q.mu.Lock()
	taken = q.lost.count == 0 && len(q.lines) < q.room && q.size+len(line) <= maxQueued
	if taken {
		q.lines = append(q.lines, line)
		q.size += len(line)
	} else {
		q.lost.add(at)
	}
	q.mu.Unlock()
	select {
	case q.wake <- struct{}{}:
	default: // it was already woken
	}
	return taken
}

func (g *gap) add(at time.Time) {
	if g.count == 0 || at.Before(g.from) {
		g.from = at
	}
	if at.After(g.to) {
		g.to = at
	}
	g.count++
}

// take empties the queue. After an event was lost, all further ones are lost until take
// is called, so the lost ones are newer than all lines.
func (q *queue) take() ([][]byte, gap) {
	q.mu.Lock()
	defer q.mu.Unlock()
	lines, lost := q.lines, q.lost
	q.lines, q.size, q.lost = nil, 0, gap{}
	return lines, lost
}

func (q *queue) length() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.lines)
}
