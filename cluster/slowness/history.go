package slowness

import (
	"slices"
	"time"

	"jeton/internal/codes"
)

const (
	// window is how long a poll counts.
	window = 15 * time.Second
	// GoneAfter is how long a member must not respond before it is only unreachable, and no longer slow.
	GoneAfter = 10 * time.Second
	// lateBy is how much longer than a member's quick responses a late response takes. TCP needs 200 ms to
	// resend a lost packet.
	lateBy = 150 * time.Millisecond
	// busyFactor scales Poll.Busy, because a poll waits for a processor several times.
	busyFactor = 4
	// maxMissed is how many successive polls without a response count. One long pause is not a repeated fault.
	maxMissed = 2
)

// LagAfter is how long a member may lack a committed entry before it lags.
const LagAfter = 2 * time.Second

// Poll is one request of the leader for a member's status.
type Poll struct {
	At, Took time.Duration // At is the end
	// Busy is the delay that the leader and the member have caused themselves. A team's load can raise it.
	Busy   time.Duration
	Failed bool // if it is set, the fields below are not
	Lags   bool
	Disk   Disk
	Fault  codes.Problem // what the member has found wrong with itself
	// DiskStalled is set while the member's disk takes no entries. A full disk still takes small writes quickly.
	DiskStalled bool
}

// history has a member's polls within the window.
type history struct {
	polls  []Poll
	latest Poll // the latest response
	missed int  // polls since then
	// keptUp is when the member was last seen without lag. It is 0 while the member catches up after a join or an outage.
	keptUp time.Duration
}

func (h *history) add(p Poll) {
	h.polls = slices.DeleteFunc(h.polls, func(old Poll) bool { return p.At-old.At > window })
	if p.Failed {
		h.missed, h.keptUp = h.missed+1, 0
	} else {
		h.missed, h.latest = 0, p
		if p.DiskStalled {
			h.keptUp = 0 // as after an outage, the member has to catch up once its disk has room
		} else if !p.Lags || (h.keptUp > 0 && (p.Busy > 0 || p.Disk.Unsteady())) {
			h.keptUp = p.At
		}
	}
	if h.missed <= maxMissed {
		h.polls = append(h.polls, p)
	}
}

// late returns the polls that took far longer than both an earlier and a later response. So distance makes no poll late,
// even if it changes. A failed poll needs no later response, and the refusal of a stopped process is too quick to count.
func (h *history) late() (late []Poll) {
	later, best := make([]time.Duration, len(h.polls)), window
	for i, p := range slices.Backward(h.polls) {
		later[i], best = best, quickest(best, p)
	}
	earlier := window
	for i, p := range h.polls {
		usual := max(earlier, later[i])
		if p.Failed {
			usual = best
		}
		if p.exceeds(usual) {
			late = append(late, p)
		}
		earlier = quickest(earlier, p)
	}
	return late
}

// perhapsLate counts the polls that are late, or will be if a quick response follows.
func (h *history) perhapsLate() (n int) {
	earlier := window
	for _, p := range h.polls {
		if p.exceeds(earlier) {
			n++
		}
		earlier = quickest(earlier, p)
	}
	return max(n, len(h.late()))
}

func (p Poll) exceeds(usual time.Duration) bool { return p.Took > usual+lateBy+busyFactor*p.Busy }

// quickest returns the shorter of a time and that of a response.
func quickest(d time.Duration, p Poll) time.Duration {
	if p.Failed {
		return d
	}
	return min(d, p.Took)
}

// lagged returns for how long the member has lagged, unless its load, its disk or an outage explains that.
func (h *history) lagged() time.Duration {
	if h.keptUp == 0 {
		return 0
	}
	return h.latest.At - h.keptUp
}
