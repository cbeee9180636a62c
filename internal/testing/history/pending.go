package history

import "time"

// FurtherServices stands in a warning for all services with an outage that it does not name.
const FurtherServices = "*"

// warns reports whether the response to a delete said that a service may admit the key at that moment.
func (o Op) warns(service string, moment time.Duration) bool {
	until, named := o.Pending[service]
	if !named {
		until = o.Pending[FurtherServices]
	}
	return moment < until
}

// unwarned reports whether an operation must not show its key from a moment on, and because of which
// delete. Each response must be true by itself, so a warning does not excuse the silence of another.
func (b *book) unwarned(op Op, moment time.Duration) (because int, is bool) {
	because, is = b.forbidden(op.id(), moment, op.End)
	if because < 0 || op.Service == "" {
		return because, is
	}
	creates, deletes := b.tracks(op.id())
	for _, track := range deletes {
		for _, i := range track.added {
			d := b.ops[i]
			if d.acknowledged() && d.End <= moment && !creates.possible(d.Start, op.End) && !d.warns(op.Service, moment) {
				return i, true
			}
		}
	}
	return -1, false
}

// learned reports whether the key had been revoked before the operation's node asked for a lease that it
// then obtained, and by which delete. No warning excuses that.
func (b *book) learned(op Op) (because int, is bool) {
	leases := b.leases[op.Node]
	if leases == nil {
		return -1, false
	}
	latest := leases.before(op.Start)
	if latest < 0 {
		return -1, false
	}
	return b.forbidden(op.id(), b.ops[latest].Start, op.End)
}
