package node

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/auth/audit"
	"jeton/httpapi"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
)

// The name of a crashRecord's file in coverageDir says whether the node has shut down gracefully. Unlike a write,
// a rename works on a full disk. Earlier releases ignore both names.
const (
	runningFile = "running.json"
	stoppedFile = "stopped.json"
)

// maxCrashes limits the gaps in a crashRecord, because a search names each gap.
const maxCrashes = 20

// crashRecord has the periods for which crashes and failed syncs may have left the audit log without events. It is
// stored apart from the log's files, so that it outlives their deletion.
type crashRecord struct {
	running, stopped string // paths
	// published is a copy of gaps, so that a search does not wait for a disk that hangs.
	published atomic.Pointer[[]audit.Gap]

	mu      sync.Mutex
	gaps    []audit.Gap // the oldest first
	settled time.Time   // as in storedCrashes
	unsaved bool        // the file lacks the newest gap
	closed  bool
}

type storedCrashes struct {
	// Settled is a time before which all requests have their events on the disk.
	Settled time.Time   `json:"settled"`
	Gaps    []audit.Gap `json:"gaps,omitempty"`
}

// openCrashRecord marks the node as running, and adds a gap if the previous run did not close the record. That gap
// ends now, because the time of the crash is unknown, and a change that was in flight can commit after the crash.
func openCrashRecord(dir string, now time.Time) *crashRecord {
	r := &crashRecord{running: filepath.Join(dir, runningFile), stopped: filepath.Join(dir, stoppedFile)}
	stored, err := integrity.ReadJSON[storedCrashes](r.running)
	crashed := !errors.Is(err, fs.ErrNotExist)
	if !crashed {
		stored, err = integrity.ReadJSON[storedCrashes](r.stopped)
		_ = renameDurably(r.stopped, r.running) // if there is no file yet, settle creates it
	}
	r.gaps, r.settled = stored.Gaps, stored.Settled
	r.published.Store(new(slices.Clone(r.gaps)))
	switch {
	case crashed:
		r.add(audit.Gap{Events: "events", Cause: audit.Crashed, After: stored.Settled, Before: now})
	case err != nil && !errors.Is(err, fs.ErrNotExist): // the earlier gaps are lost, as with a damaged coverage
		r.add(audit.Gap{Events: "events", Cause: audit.NotOn, Before: now})
	}
	return r
}

// add appends a gap. It joins overlapping gaps of one cause, as in a crash loop, and the oldest beyond maxCrashes.
func (r *crashRecord) add(gap audit.Gap) {
	if gap.Before.Before(gap.After) { // the clock was set back, so assume the usual length
		gap.Before = gap.After.Add(httpapi.MaxTimeout + auditSyncInterval)
	}
	r.gaps, r.unsaved = append(r.gaps, gap), true
	if previous := len(r.gaps) - 2; previous >= 0 && gap.Cause == r.gaps[previous].Cause && !gap.After.After(r.gaps[previous].Before) {
		r.joinWithNext(previous)
	}
	if len(r.gaps) > maxCrashes {
		r.joinWithNext(0)
	}
	r.published.Store(new(slices.Clone(r.gaps)))
}

func (r *crashRecord) joinWithNext(i int) {
	gap, next := r.gaps[i], &r.gaps[i+1]
	if gap.After.Before(next.After) {
		next.After = gap.After
	}
	if gap.Before.After(next.Before) {
		next.Before = gap.Before
	}
	r.gaps = slices.Delete(r.gaps, i, i+1)
}

// settle records that the requests before a time have their events on the disk. If it fails, the gap of a crash
// only begins earlier.
func (r *crashRecord) settle(before time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.settled = before
	return r.save()
}

// syncFailed adds a gap for the events that were not settled. If the gap cannot be saved, the file keeps its settled
// time, and the next run finds a crash that covers the gap.
func (r *crashRecord) syncFailed(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.add(audit.Gap{Events: "events", Cause: audit.NotSynced, After: r.settled, Before: now})
	_ = r.save() // settle tries again
}

// save writes the file; r.mu is held.
func (r *crashRecord) save() error {
	if r.closed {
		return nil
	}
	err := integrity.WriteJSON(r.running, storedCrashes{r.settled, r.gaps})
	r.unsaved = r.unsaved && err != nil
	return err
}

// close ends the run. If events may be lost, the next run treats this run as crashed.
func (r *crashRecord) close(eventsLost bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !eventsLost && !r.unsaved {
		_ = renameDurably(r.running, r.stopped) // a failure only causes a needless gap
	}
	r.closed = true
}

func renameDurably(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return localfile.SyncName(to)
}
