package security

import (
	"context"
	"maps"
	"slices"
	"time"

	"jeton/internal/lending"
	"jeton/security/audit"
	"jeton/security/internal/guarduses"
)

// reportPatience is how long a search waits for the latest reports of guards.
const reportPatience = 1500 * time.Millisecond

// newGuardUses returns the log of what guards admit. crashed is set if the previous process had guards, and
// did not stop in order.
func newGuardUses(t *auditTrail, crashed bool) *guarduses.Log {
	uses := guarduses.New(func(e audit.Event) {
		if t.wants(e.Kind) {
			t.auditor.Record(e)
		}
	}, t.drain)
	if crashed {
		uses.Missing("", 0, time.UnixMilli(0), t.now())
	}
	return uses
}

// drain waits briefly until the recorded events can be found.
func (t *auditTrail) drain() {
	if log, queues := t.auditor.(interface{ Drain(context.Context) }); queues {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		log.Drain(ctx)
	}
}

// noteUnreported implements lending.Config.Unreported.
func (s *Service) noteUnreported(g lending.Guard, count int64, age time.Duration) {
	s.guardUses.Missing(g.Service, count, s.now().Add(-age-guarduses.Lag), s.now())
}

// flushGuardUses writes what guards have admitted. A lost guard may admit callers by its outage time and never
// report them, so each call marks the last minute as a gap while there is one.
func (s *Service) flushGuardUses() {
	for _, o := range s.LocalOutages() {
		if o.GuardUntil > 0 {
			s.guardUses.Missing(o.Service, 0, s.now().Add(-time.Minute), s.now())
		}
	}
	s.guardUses.Flush()
}

// guardedAudit searches a node's audit log after adding what its guards have admitted so far.
type guardedAudit struct {
	AuditSearcher
	service *Service
}

// Prepare implements auditsearch.Preparer.
func (a guardedAudit) Prepare(ctx context.Context, q audit.Query) (gaps []audit.Gap) {
	s := a.service
	defer s.audit.drain()
	if !q.CoversGuardsOf("") {
		return nil
	}
	lacks := map[string]audit.Cause{} // by service
	if q.Until.IsZero() || s.now().Sub(q.Until) < reportDelay {
		ctx, cancel := context.WithTimeout(ctx, reportPatience)
		defer cancel()
		for _, late := range s.lender.Poll(ctx, q.CoversGuardsOf) {
			lacks[late.Service] = audit.NotPolled
		}
	}
	s.guardUses.Flush()
	for _, o := range s.LocalOutages() {
		if max(o.NodeUntil, o.GuardUntil) > 0 && q.CoversGuardsOf(o.Service) {
			lacks[o.Service] = audit.InOutage
		}
	}
	const maxNamed = 5
	for i, service := range slices.Sorted(maps.Keys(lacks)) {
		gap := audit.Gap{Events: "requests that guards of " + service + " admitted", Cause: lacks[service], Before: s.now()}
		if i == maxNamed {
			gap.Events = "requests that guards of further services admitted"
			return append(gaps, gap)
		}
		gaps = append(gaps, gap)
	}
	return gaps
}
