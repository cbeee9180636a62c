package history

import (
	"slices"
	"time"
)

// CloseWithin is how soon after a revocation a guard must close the requests of that key.
const CloseWithin = time.Second

// openRequests checks how long requests stayed open. It looks only at the last CloseWithin of each, and
// excuses the request if that overlaps an outage.
func (b *book) openRequests(ops []Op) (found []Violation) {
	outages := slices.DeleteFunc(slices.Clone(ops), func(o Op) bool { return o.Kind != Outage })
	for _, op := range ops {
		if op.Kind != Open || op.Outcome != OK && op.Outcome != Refused {
			continue
		}
		last := op.End - CloseWithin
		if slices.ContainsFunc(outages, func(o Op) bool { return o.Start <= op.End && o.End >= last }) {
			continue
		}
		if because, is := b.unwarned(op, last); is && op.Start <= last {
			found = append(found, b.violation("closing", op, "", because))
		}
		if because, is := b.demanded(op.id(), op.Start, op.End); is && op.Outcome == Refused {
			found = append(found, b.violation("creation", op, "", because))
		}
	}
	return found
}
