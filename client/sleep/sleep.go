// Package sleep has a time.Sleep that a context can cancel.
//
// The package is exported only so that Jeton's server can share it. It may change in any release.
package sleep

import (
	"context"
	"time"
)

// For waits for d, and reports false if ctx ends first.
func For(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
