package lending

import (
	"context"
	"maps"
	"slices"
	"time"

	"jeton/internal/overload"
)

// recall is a set of loans that a guard must drop before this node confirms a revocation.
type recall[S State] struct {
	session  *session[S]
	sequence uint64
	loans    []uint64
	// before is the index of a state in which the loans still held.
	before uint64
	// deadline is when the guard's lease expires. Any later lease comes with this recall.
	began, deadline time.Duration
	lateness        overload.Lateness // of the node, when the recall began
	done            chan struct{}
}

// maxChecked bounds the work of a sweep, for which every revocation waits. Further facts that a change has
// touched are recalled unchecked.
const maxChecked = 1000

// sweep recalls the loans that do not hold in a state. It ignores a state that a snapshot has set back,
// because revocations that it lacks may have been confirmed. The caller holds l.mu.
func (l *Lender[S]) sweep(state S) {
	before := l.swept
	if len(l.sessions) == 0 || state == before || state.Index() < before.Index() {
		return
	}
	l.swept = state
	broken := map[*session[S]][]uint64{}
	checked := 0
	for f := range l.suspects(l.cfg.Changes(before, state)) {
		isTerms := f.Key == ""
		if !isTerms {
			checked++
		}
		if (isTerms || checked <= maxChecked) && f.Holds(state) {
			continue
		}
		l.unindex(f)
		for lent := range f.loans.entries {
			if !lent.session.ended {
				broken[lent.session] = append(broken[lent.session], lent.id)
			}
		}
	}
	for s, loans := range broken {
		l.recall(s, loans, before.Index())
	}
}

func (l *Lender[S]) suspects(names []string, all bool) map[*sharedFact[S]]struct{} {
	if all {
		names = slices.Collect(maps.Keys(l.restingOn))
	}
	suspects := map[*sharedFact[S]]struct{}{}
	for _, name := range names {
		maps.Copy(suspects, l.restingOn[name].entries)
	}
	return suspects
}

func (l *Lender[S]) recall(s *session[S], loans []uint64, before uint64) {
	s.sequence++
	s.ended = slices.Contains(loans, termsLoan)
	r := &recall[S]{s, s.sequence, loans, before, l.cfg.Clock(), s.until, l.cfg.Lateness(), make(chan struct{})}
	s.recalls, l.unconfirmed[r] = append(s.recalls, r), struct{}{}
	s.wakeUp()
}

// settle ends the wait for a session's recalls up to a sequence number.
func (l *Lender[S]) settle(s *session[S], sequence uint64) {
	for len(s.recalls) > 0 && s.recalls[0].sequence <= sequence {
		r := s.recalls[0]
		s.recalls = s.recalls[1:]
		for _, id := range r.loans {
			l.remove(s, id)
		}
		delete(l.unconfirmed, r)
		close(r.done)
		l.judge(r)
	}
}

// Recall waits until no guard can admit a request that the node's present state refuses. It returns the
// index up to which that is true, which is a lower one if ctx ends first.
func (l *Lender[S]) Recall(ctx context.Context) uint64 {
	l.mu.Lock()
	state := l.cfg.State()
	l.sweep(state)
	recalls := slices.Collect(maps.Keys(l.unconfirmed))
	l.mu.Unlock()
	if !l.await(ctx, nil, l.inherited) {
		return 0
	}
	index := state.Index()
	for _, r := range recalls {
		if !l.await(ctx, r.done, r.deadline) {
			index = min(index, r.before)
			continue
		}
		l.mu.Lock()
		l.dropIfOverdue(r.session)
		l.mu.Unlock()
	}
	return index
}

// Informed reports whether the guard of a session has dropped every loan that ended at or before an index,
// which the node has applied.
func (l *Lender[S]) Informed(sessionID string, index uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sweep(l.cfg.State())
	s := l.sessions[sessionID]
	return s != nil && l.swept.Index() >= index && !slices.ContainsFunc(s.recalls, func(r *recall[S]) bool { return r.before < index })
}

// await reports whether done was closed, or the deadline passed, before ctx ended.
func (l *Lender[S]) await(ctx context.Context, done <-chan struct{}, deadline time.Duration) bool {
	for deadline != 0 && l.cfg.Clock() <= deadline { // timers run on a different clock
		select {
		case <-done:
			return true
		default:
		}
		select {
		case <-done:
		case <-time.After(deadline - l.cfg.Clock() + time.Millisecond):
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// dropIfOverdue forgets a session whose guard has let a recall's deadline pass. If the guard has a newer
// lease, it has dropped those loans but relies on the others, so the session is recalled as a whole.
//
// A guard that has had no time to confirm keeps its session, and gets the recall with its next lease. Otherwise
// one revocation after a pause would empty the caches of all guards.
func (l *Lender[S]) dropIfOverdue(s *session[S]) {
	now := l.cfg.Clock()
	missed := slices.IndexFunc(s.recalls, func(r *recall[S]) bool {
		return now > r.deadline && r.deadline-r.began-l.ownDelay(r) >= l.cfg.Length/8
	})
	switch {
	case missed < 0:
	case now > s.until:
		l.noteSilence(s)
		l.drop(s)
	default:
		l.noteSilence(s)
		l.settle(s, s.recalls[missed].sequence)
		l.end(s)
	}
}

// end recalls everything that a session has.
func (l *Lender[S]) end(s *session[S]) {
	if !s.ended {
		l.recall(s, []uint64{termsLoan}, 0)
	}
}

// Dismiss ends all sessions and refuses new ones. The next Recall waits for their guards.
func (l *Lender[S]) Dismiss() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dismissed = true
	for _, s := range l.sessions {
		l.end(s)
	}
}

// Disown is Dismiss for a node whose state is wrong. The guards also give up what they would admit in an outage.
func (l *Lender[S]) Disown() {
	l.mu.Lock()
	l.disowned = true
	l.mu.Unlock()
	l.Dismiss()
}

// Close takes back everything that was lent, so that the node's next start need not wait it out.
func (l *Lender[S]) Close(ctx context.Context) error {
	l.Dismiss()
	if l.Recall(ctx); ctx.Err() != nil {
		return nil
	}
	l.mu.Lock()
	for _, s := range l.sessions { // their guards had no lease, and may be dead
		l.noteSilence(s)
	}
	l.mu.Unlock()
	return l.record(false)
}

// record writes whether guards may hold leases, unless the disk already says so.
func (l *Lender[S]) record(lent bool) error {
	l.recording.Lock()
	defer l.recording.Unlock()
	l.mu.Lock()
	dismissed := l.dismissed
	l.mu.Unlock()
	if lent && dismissed { // guards return at once to a node that stops
		return ErrRefused
	}
	if l.recorded == lent {
		return nil
	}
	err := l.cfg.Record(lent)
	l.recorded = lent && err == nil
	return err
}
