package clocks

import (
	"fmt"
	"time"
)

// Confirm ends the hold, or returns why it refuses. The voters' time must match now, which is the operator's
// time.
func (c *Clock) Confirm(now time.Time) (refusal string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := *c.view.Load()
	if !v.settled {
		return "it finds no majority of the voters that agrees on the time; correct the clocks, or start the missing voters"
	}
	if offset := v.reached.Add(c.cfg.Boot()).Sub(now); offset.Abs() > MaxLeap {
		return "compared with your clock, the cluster is " + Difference(offset) + "; correct the clock that is wrong"
	}
	confirmed := solo{reached: v.reached, observed: v.reached, saved: time.Now()}
	if err := c.write(confirmed); err != nil {
		return fmt.Sprintf("it cannot save the time: %v; check its disk", err)
	}
	c.solo, v.believed, v.holdEnd, v.jumped = confirmed, v.reached, 0, false
	if previous := c.view.Swap(&v); previous.holdEnd != 0 {
		c.logHold()
	}
	return ""
}
