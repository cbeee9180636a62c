package disktest

import (
	"runtime"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"
)

// Thread is an OS thread whose file operations are intercepted until the test ends. The processes that it starts
// inherit that, along with any namespace that it has entered.
type Thread struct {
	t    testing.TB
	work chan func()
}

// NewThread starts a thread, and passes its operations to decide, as Listener.Serve does.
func NewThread(t testing.TB, decide func(Call) unix.Errno, ops ...Op) Thread {
	t.Helper()
	thread := Thread{t, make(chan func())}
	go func() {
		runtime.LockOSThread()
		for f := range thread.work {
			f()
		}
	}()
	var listener Listener
	thread.Do(func() { listener = InterceptThread(t, ops...) })
	var ended atomic.Bool
	go listener.Serve(decide, ended.Load)
	t.Cleanup(func() {
		ended.Store(true)
		close(thread.work)
	})
	return thread
}

// Do runs f on the thread, and waits for it. If f ends the test, as with Fatal or Skip, Do does not return.
func (th Thread) Do(f func()) {
	th.t.Helper()
	returned := make(chan bool, 1)
	th.work <- func() {
		defer close(returned)
		f()
		returned <- true
	}
	if <-returned {
		return
	}
	if th.t.Skipped() {
		th.t.SkipNow()
	}
	th.t.FailNow()
}
