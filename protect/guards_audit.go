package protect

import (
	"context"
	"maps"
	"slices"
	"time"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/fsm"
	"jeton/protect/lending"
	"jeton/protect/outage"
)

const (
	// reportPatience is how long a search waits for the latest reports of guards.
	reportPatience = 1500 * time.Millisecond
	// lossNoticed is more than the time from a guard's last report until its node has dropped the session, and
	// until the horizon of its row.
	lossNoticed = 30 * time.Second
)

// newGuardUses returns the log of what guards admit. crashed is set if the previous process had guards, and
// did not shut down gracefully.
func newGuardUses(t *auth.AuditTrail, crashed bool, now time.Time) *useLog {
	uses := newUseLog(t.RecordEvent, t.Drain)
	if crashed { // guards may still hold leases from the previous process
		uses.Missing("", 0, time.UnixMilli(0), now.Add(lending.DefaultLength))
	}
	return uses
}

// noteUnreported implements lending.Config.Unreported.
func (s *Service) noteUnreported(g lending.Guard, count int64, age time.Duration) {
	s.guardUses.Missing(g.Service, count, s.core.Now().Add(-age-useLag), s.core.Now())
}

// A guard without a session may admit callers by its outage time. It says how many in its next session, before it
// has its row deleted. If it never gets that far, the row is the only evidence. So a search counts the row of a lost
// guard as a gap, and a node that deletes such a row first writes that gap to its log.

// outageSpan returns between which times the guard of a row may have admitted callers after losing its session.
func outageSpan(state *fsm.State, row *fsm.OutageGuard, now time.Time) (from, to time.Time) {
	horizon := state.Outages().Horizon(row)
	end := min(horizon+row.Outage, now.UnixMilli())
	if row.Forgotten != nil {
		end = min(end, row.Forgotten.At)
	}
	return time.UnixMilli(min(horizon, end)).Add(-lossNoticed), time.UnixMilli(end)
}

// lostGuards returns the rows of the guards that have no session, as far as this node can tell. Each member
// speaks for its own guards, also if it cannot record their loss.
func (s *Service) lostGuards(ctx context.Context, state *fsm.State) (lost []*fsm.OutageGuard) {
	own := map[string]bool{}
	keys, _ := s.outages.Uninformed(ctx, 0) // every state has that index, and every session knows of it
	for _, key := range keys {
		own[outage.DigestOf(key)] = true
	}
	for row := range state.Outages().Guards() {
		if _, isMember := state.Member(row.Node); row.Vanished != 0 || !isMember || own[outage.DigestOf(row.Key)] {
			lost = append(lost, row)
		}
	}
	return lost
}

// writeGaps records in the audit log that the guards of these rows will never report.
func (s *Service) writeGaps(state *fsm.State, rows []*fsm.OutageGuard) {
	since, now := map[string]time.Time{}, s.core.Now()
	for _, row := range rows {
		if from, _ := outageSpan(state, row, now); since[row.Service].IsZero() || from.Before(since[row.Service]) {
			since[row.Service] = from
		}
	}
	s.guardUses.WriteMissing(since, now)
}

// proposeOutages implements outage.Config.Propose. It writes the gaps of the rows that a purge is about to drop.
func (s *Service) proposeOutages(ctx context.Context, c fsm.Command) (fsm.Code, error) {
	if note, is := c.(*fsm.NoteOutages); is && note.Purge && s.core.Audit.Wants(audit.AccessGranted) {
		state, err := s.core.Fresh(ctx) // a node that has just started may not have the rows yet
		if err != nil {
			return "", err
		}
		rows := state.Outages()
		s.writeGaps(state, slices.DeleteFunc(slices.Collect(rows.Guards()), func(row *fsm.OutageGuard) bool {
			return !rows.IsOver(row, note.Now)
		}))
	}
	return s.asNode.Outcome(ctx, c)
}

// noteLeaving writes the gaps of the rows that a guard's last message releases, unless it has a session in which
// to say what it has admitted.
func (s *Service) noteLeaving(service string, r lending.Request) {
	// A guard that begins to drain keeps its session, and names it last.
	if s.lender.Knows(r.Session) || r.Leaving && len(r.Forget) > 0 && s.lender.Knows(r.Forget[len(r.Forget)-1]) {
		return
	}
	state := s.core.State.Current()
	s.writeGaps(state, outage.RowsOf(state, service, r.Forget))
}

// flushGuardUses writes what guards have admitted. While a guard is lost, each call also marks the last minute
// as a gap, for those who ship the log instead of searching it.
func (s *Service) flushGuardUses() {
	rows, now := s.core.State.Current().Outages(), s.core.Now()
	for row := range rows.Guards() {
		// A guard that moves to another node is lost for a moment.
		if lost := now.UnixMilli() - row.Vanished; row.Vanished != 0 && row.Forgotten == nil && lost > reportDelay.Milliseconds() && lost < row.Outage {
			s.guardUses.Missing(row.Service, 0, now.Add(-time.Minute), now)
		}
	}
	s.guardUses.Flush()
}

// PrepareSearch adds to the audit log what this node's guards have admitted so far, and returns what is still missing.
func (s *Local) PrepareSearch(ctx context.Context, q audit.Query) (gaps []audit.Gap) {
	defer s.core.Audit.Drain()
	if !q.CoversGuardsOf("") {
		return nil
	}
	lacks := map[string]audit.Gap{} // by service
	lack := func(service string, cause audit.Cause, before time.Time) {
		if q.CoversGuardsOf(service) && !before.Before(lacks[service].Before) {
			lacks[service] = audit.Gap{Events: "requests that guards of " + service + " admitted", Cause: cause, Before: before}
		}
	}
	if q.Until.IsZero() || s.core.Now().Sub(q.Until) < lossNoticed {
		ctx, cancel := context.WithTimeout(ctx, reportPatience)
		defer cancel()
		for _, late := range s.lender.Poll(ctx, q.CoversGuardsOf) {
			lack(late.Service, audit.NotPolled, s.core.Now())
		}
	}
	// The rows come before the flush, because a guard reports before its row is deleted.
	state := s.core.State.Current()
	for _, row := range s.lostGuards(ctx, state) {
		if from, to := outageSpan(state, row, s.core.Now()); q.Until.IsZero() || !from.After(q.Until) {
			lack(row.Service, audit.InOutage, to)
		}
	}
	for _, o := range s.localOutages() {
		if o.NodeUntil > 0 {
			lack(o.Service, audit.InOutage, s.core.Now())
		}
	}
	s.guardUses.Flush()
	const maxNamed = 5
	for i, service := range slices.Sorted(maps.Keys(lacks)) {
		if i == maxNamed {
			return append(gaps, audit.Gap{Events: "requests that guards of further services admitted", Cause: lacks[service].Cause, Before: s.core.Now()})
		}
		gaps = append(gaps, lacks[service])
	}
	return gaps
}
