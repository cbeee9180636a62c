package machine

import (
	"os"
	"runtime"
)

// Yielder returns a function with which one goroutine waits for all work that is ready: runnable goroutines, and
// those whose sockets have data. The caller must call release afterwards.
//
// A timer cannot do this, because its goroutine runs ahead of the run queue. runtime.Gosched is not enough either,
// because the scheduler polls the sockets only when it has nothing to run, and else for 128 of them every 10 ms. So
// the goroutine sends itself a byte through a pipe, which waits in the same queue as the sockets.
func (m Machine) Yielder() (yield, release func(), err error) {
	switch {
	case m.Yield != nil:
		return m.Yield, func() {}, nil
	case m.Network != nil || runtime.GOOS == "windows": // no pipe shares a queue with these connections
		return runtime.Gosched, func() {}, nil
	}
	r, w, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	raw, _ := r.SyscallConn() // fails only for a nil file
	message := make([]byte, 1)
	yield = func() {
		sent := 0
		_ = raw.Read(func(uintptr) (done bool) {
			if sent > 0 {
				return true
			}
			sent, _ = w.Write(message)
			return sent == 0 // waits for the poller although the byte has arrived
		})
		_, _ = r.Read(message[:sent])
		runtime.Gosched() // the poller starts the goroutines of one batch in reverse order
	}
	return yield, func() { _, _ = r.Close(), w.Close() }, nil
}
