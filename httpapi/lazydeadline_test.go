package httpapi

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestARequestsContextEndsWhetherOrNotAnybodyWaitedBefore(t *testing.T) {
	for _, test := range []struct {
		name string
		end  func(c *lazyDeadline, disconnect func())
		want error
	}{
		{"the deadline passes", func(*lazyDeadline, func()) { time.Sleep(time.Second) }, context.DeadlineExceeded},
		{"the client disconnects", func(_ *lazyDeadline, disconnect func()) { disconnect() }, context.Canceled},
		{"the handler returns", func(c *lazyDeadline, _ func()) { c.cancel() }, context.Canceled},
	} {
		for _, waited := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				parent, disconnect := context.WithCancel(t.Context())
				defer disconnect()
				deadline := time.Now().Add(time.Second)
				lazy := &lazyDeadline{current: parent, deadline: deadline}
				ctx := context.Context(lazy)
				if waited {
					var cancel context.CancelFunc
					ctx, cancel = context.WithCancel(lazy)
					defer cancel()
					if err := ctx.Err(); err != nil {
						t.Fatalf("a new context has the error %v", err)
					}
				}

				test.end(lazy, disconnect)
				synctest.Wait()

				if got, _ := ctx.Deadline(); !errors.Is(context.Cause(ctx), test.want) || !got.Equal(deadline) {
					t.Errorf("%s, waited %t: the cause is %v and the deadline %v, want %v and %v", test.name, waited, context.Cause(ctx), got, test.want, deadline)
				}
				<-ctx.Done()
			})
		}
	}
}
