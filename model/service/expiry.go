package service

import (
	"maps"
	"time"
)

// beforeEveryExpiry is a time at which no rule has expired. CheckForm ensures that.
var beforeEveryExpiry = time.Unix(0, 0)

// IsTemporary reports whether the rule has an expiry, which may have passed.
func (r Rule) IsTemporary() bool { return !r.Expires.IsZero() }

// HasExpired reports whether the rule's expiry has passed.
func (r Rule) HasExpired(now time.Time) bool { return r.IsTemporary() && !now.Before(r.Expires) }

// At returns a policy that also applies the temporary rules that have not expired by now. With the zero time, it
// applies only the permanent rules, like the result of Compile.
func (p *Policy) At(now time.Time) *Policy {
	at := *p
	at.now = now
	return &at
}

// HasTemporaryRules reports whether At can make a difference.
func (p *Policy) HasTemporaryRules() bool { return p.hasTemporary }

func (p *Policy) applies(r *Rule) bool {
	return r.Expires.IsZero() || !p.now.IsZero() && !r.HasExpired(p.now)
}

// InForce returns the service with only the rules that the policy applies.
func (p *Policy) InForce() Service {
	s := p.Service
	if p.hasTemporary {
		s.Allow = maps.Clone(s.Allow)
		maps.DeleteFunc(s.Allow, func(_ string, r Rule) bool { return !p.applies(&r) })
	}
	return s
}

// ExpiredRule returns the rule whose expiry is the reason why the policy refuses a request.
func (p *Policy) ExpiredRule(c Caller, r Request) (name string, found bool) {
	earlier := p.At(beforeEveryExpiry)
	if _, admitted := earlier.Admits(c, r); !admitted {
		return "", false
	}
	target := r.path()
	return earlier.firstRule(c, p.refusedMethod(c, r, &target), &target)
}
