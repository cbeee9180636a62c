//go:build !linux && !darwin && !windows

package client

import "time"

// sinceBoot fails, because no clock is known to run here while the machine sleeps.
func sinceBoot() (time.Duration, bool) { return 0, false }
