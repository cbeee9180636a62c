package slowness

import (
	"slices"
	"time"

	"jeton/internal/problem"
)

const (
	// window is how long a poll counts.
	window = 15 * time.Second
	// GoneAfter is how long a member must not respond before it is only unreachable, and no longer slow.
	GoneAfter = 10 * time.Second
	// lateBy is how much longer than a member's quickest response a late response takes. TCP needs 200 ms to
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
	Fault  problem.Problem // what the member has found wrong with itself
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
		if !p.Lags || h.keptUp > 0 && (p.Busy > 0 || p.Disk.Unsteady()) {
			h.keptUp = p.At
		}
	}
	if h.missed <= maxMissed {
		h.polls = append(h.polls, p)
	}
}

// late returns the polls that took far longer than the member's quickest response. So distance makes no poll late,
// and neither does a stopped process, which refuses at once.
func (h *history) late() []Poll {
	quickest := h.latest.Took
	for _, p := range h.polls {
		if !p.Failed {
			quickest = min(quickest, p.Took)
		}
	}
	return slices.DeleteFunc(slices.Clone(h.polls), func(p Poll) bool { return p.Took <= quickest+lateBy+busyFactor*p.Busy })
}

// lagged returns for how long the member has lagged, unless its load, its disk or an outage explains that.
func (h *history) lagged() time.Duration {
	if h.keptUp == 0 {
		return 0
	}
	return h.latest.At - h.keptUp
}
