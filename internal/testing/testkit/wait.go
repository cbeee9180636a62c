package testkit

import (
	"errors"
	"testing"
	"time"
)

// Patience is how long a test waits for something that must happen.
const Patience = time.Minute

// Condition says whether something has happened. One that returns an error also says what is missing.
type Condition interface{ func() bool | func() error }

// Eventually waits until the condition is true, or its error is nil.
func Eventually[C Condition](t testing.TB, what string, condition C) {
	t.Helper()
	EventuallyWithin(t, Patience, what, condition)
}

// EventuallyWithin is Eventually for something whose limit differs from Patience.
func EventuallyWithin[C Condition](t testing.TB, limit time.Duration, what string, condition C) {
	t.Helper()
	for began := time.Now(); ; {
		asked := time.Now()
		err := missing(condition)
		if err == nil {
			return
		}
		waited := time.Since(began)
		if waited > limit {
			t.Fatalf("waited %s in vain for %s: %v", limit, what, err)
		}
		// Asking takes processor time, so a long wait asks more rarely. So does a condition that is costly,
		// such as one that starts a process.
		time.Sleep(min(2*time.Millisecond+waited/20+restAfter(t, time.Since(asked)), time.Second))
	}
}

// restAfter returns a pause that grows with the time that a condition took. Virtual time does not measure work.
func restAfter(t testing.TB, took time.Duration) time.Duration {
	if IsVirtual(t) {
		return 0
	}
	return min(5*took, 250*time.Millisecond)
}

func missing[C Condition](condition C) error {
	switch ask := any(condition).(type) {
	case func() error:
		return ask()
	case func() bool:
		if ask() {
			return nil
		}
	}
	return errors.New("it has not happened")
}
