package httpapi

import (
	"context"
	"sync"
	"time"
)

// lazyDeadline is the context of context.WithDeadline, which it creates only once somebody asks about cancellation.
// A check that a node decides from its own state never asks, and so saves a timer, a channel and a map.
type lazyDeadline struct {
	deadline time.Time

	mu       sync.Mutex
	current  context.Context    // the parent context, or its child with the deadline
	stop     context.CancelFunc // nil while current is the parent
	canceled bool
}

func (c *lazyDeadline) timed() context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stop == nil {
		c.current, c.stop = context.WithDeadline(c.current, c.deadline)
		if c.canceled {
			c.stop()
		}
	}
	return c.current
}

func (c *lazyDeadline) cancel() {
	c.mu.Lock()
	c.canceled = true
	stop := c.stop
	c.mu.Unlock()
	if stop != nil {
		stop()
	}
}

// Deadline implements context.Context.
func (c *lazyDeadline) Deadline() (time.Time, bool) { return c.timed().Deadline() }

// Done implements context.Context.
func (c *lazyDeadline) Done() <-chan struct{} { return c.timed().Done() }

// Err implements context.Context.
func (c *lazyDeadline) Err() error { return c.timed().Err() }

// Value implements context.Context. Package context finds the timed context through Value, so that a child context
// needs no goroutine.
func (c *lazyDeadline) Value(key any) any {
	c.mu.Lock()
	current := c.current
	c.mu.Unlock()
	return current.Value(key)
}
