package lending

import (
	"context"
	"slices"
	"time"
)

// maxUnreportedAge bounds the age that a guard can claim for requests that it has not reported.
const maxUnreportedAge = 30 * 24 * time.Hour

// Poll asks the guards of the chosen services to report their uses now. It returns those that have not done so
// when ctx ends, which includes every guard of a release without polls.
func (l *Lender[S]) Poll(ctx context.Context, chosen func(service string) bool) (late []Guard) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.polls++
	poll := l.polls
	var asked []*session[S]
	for _, s := range l.sessions {
		if s.hasLoans() && chosen(s.Service) {
			s.pollDue, asked = poll, append(asked, s)
			s.wakeUp()
		}
	}
	for len(asked) > 0 && ctx.Err() == nil {
		l.mu.Unlock()
		time.Sleep(5 * time.Millisecond)
		l.mu.Lock()
		asked = slices.DeleteFunc(asked, func(s *session[S]) bool { return s.polled >= poll || l.sessions[s.id] != s })
	}
	for _, s := range asked {
		late = append(late, s.Guard)
	}
	return late
}

// notePolled records that the uses of a guard's answer to a poll have been counted.
func (l *Lender[S]) notePolled(s *session[S], poll uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.polled = min(poll, l.polls)
}

func (s *session[S]) hasLoans() bool { return len(s.loans.entries) > 1 } // one is for the terms

func (s *session[S]) wakeUp() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// noteSilence is for a guard whose loans end without its last report.
func (l *Lender[S]) noteSilence(s *session[S]) {
	if s.hasLoans() {
		l.cfg.Unreported(s.Guard, 0, l.cfg.Clock()-s.heard)
	}
}

// noteUnreported passes on what a request says about admitted requests that no report has.
func (l *Lender[S]) noteUnreported(g Guard, r Request) {
	if r.Unreported > 0 {
		l.cfg.Unreported(g, r.Unreported, time.Duration(min(max(r.UnreportedAge, 0), maxUnreportedAge.Milliseconds()))*time.Millisecond)
	}
}

// noteDiscarded is for a request whose session is unknown. It ignores a last one, which anybody can send.
func (l *Lender[S]) noteDiscarded(service string, r Request) {
	for _, u := range r.Uses {
		r.Unreported += int64(u[2])
	}
	if !r.End {
		l.noteUnreported(Guard{Service: service}, r)
	}
}

// addressesOf returns the addresses for a position in Uses. A repeated use has a negative position, and no addresses.
func (r *Request) addressesOf(position int) Addresses {
	if position < 0 || position >= len(r.Addresses) {
		return Addresses{}
	}
	return r.Addresses[position]
}
