package lending

import (
	"maps"
	"time"
)

const (
	// slowRecalls count as one that was not confirmed.
	slowRecalls = 3
	// suspendedServices of one namespace suspend all of it, or a team could create service after service.
	suspendedServices = 3
	// maxDoublings bounds a suspension: 43 minutes by default. An offence is forgotten after twice as long.
	maxDoublings = 8
)

// penalties suspends the leases of guards that delay revocations.
type penalties struct {
	first time.Duration       // the length of the first suspension
	of    map[string]*penalty // by service, or by namespace
}

type penalty struct {
	slow, suspensions int
	latest, until     time.Duration
}

// judge holds a settled recall against its guard if a revocation had to wait for it.
func (l *Lender[S]) judge(r *recall[S]) {
	now := l.cfg.Clock()
	delay := min(now, r.deadline) - r.began
	if delay < l.cfg.Length/4 {
		return
	}
	l.delays++
	if g := r.session.Guard; l.penalties.note(g.Service, r.began, now, now > r.deadline) {
		l.cfg.Log.Warn("a guard has delayed revocations: check whether it crashed, hangs or is cut off. While the leases of a service are suspended, its guards ask about every request",
			"service", g.Service, "guard", g.Name, "address", g.Address, "delay", delay, "suspended_for", l.penalties.left(g.Service, now))
	}
}

// note records a slow or a missed confirmation of a recall. It reports whether that is a new incident.
func (p *penalties) note(service string, began, now time.Duration, missed bool) bool {
	if p.left(service, now) > 0 {
		return false // the service's other guards, in the same incident
	}
	if own := p.of[service]; own != nil && !missed && began < own.latest {
		return false // one hiccup delays many recalls at once
	}
	maps.DeleteFunc(p.of, func(_ string, old *penalty) bool { return now-old.latest > 2*p.first<<maxDoublings })
	own := p.entry(service, now)
	if own.slow++; !missed && own.slow < slowRecalls {
		return true
	}
	own.slow = 0
	p.suspend(own, now)
	namespace, offenders := namespaceOf(service), 0
	for name, other := range p.of {
		if name != namespace && namespaceOf(name) == namespace && other.suspensions > 0 {
			offenders++
		}
	}
	if offenders >= suspendedServices {
		p.suspend(p.entry(namespace, now), now)
	}
	return true
}

func (p *penalties) entry(name string, now time.Duration) *penalty {
	if p.of[name] == nil {
		p.of[name] = new(penalty)
	}
	p.of[name].latest = now
	return p.of[name]
}

func (p *penalties) suspend(e *penalty, now time.Duration) {
	e.until = now + p.first<<min(e.suspensions, maxDoublings)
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
