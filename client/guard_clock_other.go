//go:build !linux

package client

import "time"

// bootClock returns nil, because the standard library has no clock here that runs while the machine sleeps.
func bootClock() func() time.Duration { return nil }
