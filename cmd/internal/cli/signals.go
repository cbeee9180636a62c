package cli

import (
	"context"
	"time"
)

// duplicateSignalTime is how long a further signal counts as a duplicate of the first.
const duplicateSignalTime = time.Second

// IgnoreDuplicateSignals wraps the results of signal.NotifyContext. After a signal, its stop function takes effect
// only after a delay. timeout(1) signals its command and then the whole process group, and that duplicate must not
// kill a process that has begun to shut down.
func IgnoreDuplicateSignals(ctx context.Context, stop context.CancelFunc) (context.Context, context.CancelFunc) {
	return ctx, func() {
		if ctx.Err() == nil {
			stop()
		} else {
			time.AfterFunc(duplicateSignalTime, stop)
		}
	}
}
