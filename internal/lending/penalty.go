package lending

import (
	"maps"
	"time"
)

const (
	// forgiveness is how much slower a debt of delays shrinks than time passes: a second each minute.
	forgiveness = 60
	// namespaceShare is how many times the debt of a service its namespace may have. Without that limit, a
	// team could create service after service.
	namespaceShare = 3
	// maxDoublings bounds a suspension: 43 minutes by default. An offence is forgotten after twice as long.
	maxDoublings = 8
)

// penalties suspends the leases of guards that delay revocations.
type penalties struct {
	maxDebt time.Duration       // of a service
	first   time.Duration       // the length of the first suspension
	of      map[string]*penalty // by service, or by namespace
}

type penalty struct {
	debt          time.Duration // for how long revocations have waited recently
	suspensions   int
	latest, until time.Duration
}

// judge holds a settled recall against its guard if a revocation had to wait for it.
func (l *Lender[S]) judge(r *recall[S]) {
	now, g := l.cfg.Clock(), r.session.Guard
	delay := min(now, r.deadline) - r.began
	if delay < l.cfg.Length/8 {
		return
	}
	if l.delays++; l.penalties.left(g.Service, now) > 0 {
		return // the service's other guards, in the same incident
	}
	l.penalties.note(g.Service, delay, now, now > r.deadline)
	l.cfg.Log.Warn("a guard has delayed revocations: check whether it crashed, hangs or is cut off. While the leases of a service are suspended, its guards ask about every request",
		"service", g.Service, "guard", g.Name, "address", g.Address, "delay", delay.Round(time.Millisecond).String(), "suspended_for", l.penalties.left(g.Service, now).String())
}

// note records a slow or a missed confirmation.
func (p *penalties) note(service string, delay, now time.Duration, missed bool) {
	maps.DeleteFunc(p.of, func(_ string, old *penalty) bool { return now-old.latest > 2*p.first<<maxDoublings })
	own := p.charge(service, delay, now)
	if own.suspensions == 0 { // one service alone does not suspend its namespace
		if all := p.charge(namespaceOf(service), delay, now); all.debt >= namespaceShare*p.maxDebt {
			p.suspend(all, now)
		}
	}
	if missed || own.debt >= p.maxDebt {
		p.suspend(own, now)
	}
}

// charge adds a delay that ends now. Delays that overlap count once.
func (p *penalties) charge(name string, delay, now time.Duration) *penalty {
	e := p.of[name]
	if e == nil {
		e = &penalty{latest: now - delay}
		p.of[name] = e
	}
	passed := now - e.latest
	e.debt, e.latest = max(0, e.debt-passed/forgiveness)+min(delay, passed), now
	return e
}

func (p *penalties) suspend(e *penalty, now time.Duration) {
	e.debt, e.until = 0, now+p.first<<min(e.suspensions, maxDoublings)
	e.suspensions++
}

// left returns for how much longer the service's guards get no lease.
func (p *penalties) left(service string, now time.Duration) (left time.Duration) {
	for _, name := range []string{service, namespaceOf(service)} {
		if e := p.of[name]; e != nil {
			left = max(left, e.until-now)
		}
	}
	return left
}
