package lending

import "time"

// Status describes the guards of one node.
type Status struct {
	Sessions []Session
	// Delays counts the recalls that a guard confirmed late, or never.
	Delays uint64
}

// Session describes the session of one guard.
type Session struct {
	Guard
	Since     time.Time
	HasLease  bool
	Loans     int
	Suspended time.Duration // how much longer its service gets no lease
}

// Status returns the sessions in no particular order.
func (l *Lender[S]) Status() Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	status, now := Status{Delays: l.delays}, l.cfg.Clock()
	for _, s := range l.sessions {
		if !s.ended {
			status.Sessions = append(status.Sessions, Session{s.Guard, s.since, now < s.until, len(s.loans.entries) - 1, l.penalties.left(s.Guard, now)})
		}
	}
	return status
}
