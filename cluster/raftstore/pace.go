package raftstore

import (
	"io"
	"time"
)

// snapshotRate bounds how fast a snapshot is written, in bytes per second. At full speed it takes
// a core and much of the disk, and doubles the time of the slowest changes. The pauses come on top
// of the work, so a slow disk also gets time for the log.
const snapshotRate = 64 << 20

// Hurry lifts the limit on the speed of snapshots, including the one that is being written. It is
// for a node that stops.
func (f *FSM) Hurry() { f.hurried.Store(true) }

// paced is a state that is written below snapshotRate until it is hurried or overdue.
type paced struct {
	state io.WriterTo
	fsm   *FSM
}

// WriteTo implements io.WriterTo.
func (p paced) WriteTo(w io.Writer) (int64, error) { return p.state.WriteTo(pacedWriter{w, p.fsm}) }

type pacedWriter struct {
	io.Writer
	fsm *FSM
}

// Write implements io.Writer.
func (w pacedWriter) Write(p []byte) (int, error) {
	if !w.fsm.hurried.Load() && !w.fsm.Overdue() {
		time.Sleep(time.Duration(len(p)) * time.Second / snapshotRate)
	}
	return w.Writer.Write(p)
}
