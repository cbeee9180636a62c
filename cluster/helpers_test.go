package cluster

import (
	"context"
	"errors"
	"net"
	"runtime"
	"time"

	"jeton/internal/testing/testkit"
)

// wait lets time pass: the length of a disturbance.
func wait(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

func isTimeout(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}

func stacks() string {
	buffer := make([]byte, 4<<20)
	return string(buffer[:runtime.Stack(buffer, true)])
}

var (
	eventually = testkit.Eventually[func() bool]
	within     = testkit.Within
	wantError  = testkit.WantError
)
