//go:build !linux && !darwin && !windows

package cluster

import "time"

// sinceBoot is Go's monotonic clock. Where it stops while the machine sleeps, the jump of
// the wall clock afterwards ends the leases (maxSkew).
func sinceBoot() time.Duration { return goClock().Boot }
