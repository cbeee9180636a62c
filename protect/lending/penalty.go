package lending

import (
	"maps"
	"time"
)

const (
	// forgiveness is how much slower a debt of delays shrinks than time passes: a second each minute.
	forgiveness = 60
	// budgetShare is how many times the debt of a service its budget may have. Without that limit, a
	// team could let service after service take a turn.
	budgetShare = 3
	// briefDiscount divides a delay that is too brief to be slow. A distant guard causes such delays, but
	// must not cause them all the time.
	briefDiscount = 5
	// maxDoublings bounds a suspension: 43 minutes by default. An offence is forgotten after twice as long.
	maxDoublings = 8
)

// penalties suspends the leases of guards that delay revocations.
type penalties struct {
	maxDebt time.Duration       // of a service
	first   time.Duration       // the length of the first suspension
	of      map[string]*penalty // by service, or by budgetKey
	pruned  time.Duration       // when old offences were last forgotten
}

type penalty struct {
	debt          time.Duration // for how long revocations have waited recently
	suspensions   int
	since, latest time.Duration // the last period of delays without a gap
	until         time.Duration
}

// ownDelay returns for how long the node itself has stalled during a recall. A stall just before the recall counts
// too, because the node may then have granted a lease to a guard that had given up waiting for it.
func (l *Lender[S]) ownDelay(r *recall[S]) time.Duration {
	return r.lateness.RecentStall + l.cfg.Lateness().Stalled - r.lateness.Stalled
}

// judge holds a settled recall against its guard if a revocation had to wait for it, and not for the node.
func (l *Lender[S]) judge(r *recall[S]) {
	now, g := l.cfg.Clock(), r.session.Guard
	ownDelay := l.ownDelay(r)
	delay := min(now, r.deadline) - r.began - ownDelay
	if delay < l.cfg.Length/40 {
		return
	}
	if delay < l.cfg.Length/8 {
		l.penalties.noteBudget(g, delay/briefDiscount, now)
		return
	}
	l.delays++
	sameIncident := l.penalties.left(g, now) > 0
	if l.penalties.noteBudget(g, delay, now); sameIncident {
		return
	}
	missed := now > r.deadline && ownDelay < l.cfg.Length/8 // or else the guard has not had its full time
	l.penalties.noteService(g, delay, now, missed)
	l.cfg.Log.Warn("a guard has delayed revocations: check whether it crashed, hangs or is cut off. While the leases of a service are suspended, its guards ask about every request",
		"service", g.Service, "guard", g.Name, "address", g.Address, "delay", delay.Round(time.Millisecond).String(), "suspended_for", l.penalties.left(g, now).String())
}

// budgetKey differs from the name of every service, even if the budget is named by a pattern.
func (g Guard) budgetKey() string { return "budget " + g.Budget }

// noteBudget records a delay against the guard's budget. One incident suspends it only once.
func (p *penalties) noteBudget(g Guard, delay, now time.Duration) {
	if now-p.pruned > p.first {
		maps.DeleteFunc(p.of, func(_ string, old *penalty) bool { return now-old.latest > 2*p.first<<maxDoublings })
		p.pruned = now
	}
	if all := p.charge(g.budgetKey(), delay, now); all.debt >= budgetShare*p.maxDebt && now >= all.until {
		p.suspend(all, now)
	}
}

// noteService records a slow or a missed confirmation.
func (p *penalties) noteService(g Guard, delay, now time.Duration, missed bool) {
	if own := p.charge(g.Service, delay, now); missed || own.debt >= p.maxDebt {
		p.suspend(own, now)
	}
}

// charge adds a delay that ends now. Delays that overlap count once.
func (p *penalties) charge(name string, delay, now time.Duration) *penalty {
	e, began := p.of[name], now-delay
	if e == nil {
		e = new(penalty)
		p.of[name] = e
	}
	e.debt = max(0, e.debt-(now-e.latest)/forgiveness)
	if began > e.latest {
		e.since, e.latest = began, began
	}
	e.debt += max(0, e.since-began) + now - e.latest
	e.since, e.latest = min(e.since, began), now
	return e
}

func (p *penalties) suspend(e *penalty, now time.Duration) {
	e.debt, e.until = 0, now+p.first<<min(e.suspensions, maxDoublings)
	e.suspensions++
}

// left returns for how much longer the guard gets no lease.
func (p *penalties) left(g Guard, now time.Duration) (left time.Duration) {
	for _, name := range []string{g.Service, g.budgetKey()} {
		if e := p.of[name]; e != nil {
			left = max(left, e.until-now)
		}
	}
	return left
}
