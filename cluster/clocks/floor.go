package clocks

import (
	"fmt"
	"time"
)

// floorAtStart returns the earliest date that this machine's clock may show until the voters confirm a time.
// If the clock starts over MaxLeap behind, it must reach the saved time.
func (c *Clock) floorAtStart() time.Time {
	saved := c.solo.reached.Add(c.cfg.Boot())
	if lenient := saved.Add(-MaxLeap); c.cfg.Wall().After(lenient) {
		return lenient
	}
	return saved
}

// WhyBehind returns why the node must not use Now to check credentials or sign certificates, or "" if it may.
func (c *Clock) WhyBehind() string {
	floor := c.view.Load().floor
	if floor.IsZero() {
		return ""
	}
	behind := floor.Sub(c.cfg.Wall())
	if behind <= 0 {
		return ""
	}
	return fmt.Sprintf("the clock of this node is at least %s behind the last agreed time, and no majority of the voters agrees on a time; "+
		"correct the clock, or start the missing voters", roughly(behind))
}
