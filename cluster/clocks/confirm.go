package clocks

import (
	"errors"
	"fmt"
	"time"

	"jeton/internal/system/localfile"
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
	if err := c.write(confirmed); errors.Is(err, localfile.ErrNotDurable) { // a restart would end the hold too
		c.cfg.Logger.Warn("cannot sync the confirmed time; trying again", "error", err)
		confirmed.saved = time.Time{}
	} else if err != nil {
		return fmt.Sprintf("it cannot save the time: %v; check its disk", err)
	}
	c.solo, v.believed, v.holdEnd, v.jumped = confirmed, v.reached, 0, false
	if previous := c.view.Swap(&v); previous.holdEnd != 0 {
		c.logHold()
	}
	return ""
}
