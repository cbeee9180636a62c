package history

import (
	"slices"
	"sync"
	"time"
)

// Recorder records the operations of one run, from any number of clients.
type Recorder struct {
	now func() time.Duration

	mu   sync.Mutex
	last time.Duration
	ops  []Op
}

// NewRecorder returns a recorder that uses the clock now, which starts at 0. No two of the
// recorder's times are equal: if the clock stands still, as a simulated one does, the
// recorder adds a nanosecond.
func NewRecorder(now func() time.Duration) *Recorder {
	return &Recorder{now: now, last: -1}
}

// Call is an operation in progress. Its Op belongs to the caller, who may complete it from
// the answer, until Finish.
type Call struct {
	Op
	recorder *Recorder
	index    int
}

// Begin records the start of an operation. Call it before sending the request.
func (r *Recorder) Begin(op Op) *Call {
	r.mu.Lock()
	defer r.mu.Unlock()
	op.Start = r.tick()
	op.End = op.Start
	op.Outcome = Unknown
	r.ops = append(r.ops, op)
	return &Call{Op: op, recorder: r, index: len(r.ops) - 1}
}

// Finish records the outcome. Call it once, after the answer has arrived.
func (c *Call) Finish(outcome Outcome) {
	r := c.recorder
	r.mu.Lock()
	defer r.mu.Unlock()
	c.End = r.tick()
	c.Outcome = outcome
	r.ops[c.index] = c.Op
}

// Ops returns the recorded operations, ordered by their start. Those in progress have an
// unknown outcome.
func (r *Recorder) Ops() []Op {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.ops)
}

func (r *Recorder) tick() time.Duration {
	r.last = max(r.now(), r.last+1)
	return r.last
}
