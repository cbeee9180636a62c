package cluster

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// sinceBoot is CLOCK_BOOTTIME. Go's own monotonic clock stops while the machine sleeps,
// and a lease must not.
func sinceBoot() time.Duration {
	var t unix.Timespec
	// unix.ClockGettime would prepare the scheduler for a call that may block. This one cannot.
	_, _, err := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&t)), 0)
	if err != 0 {
		panic("CLOCK_BOOTTIME cannot be read: " + err.Error()) // there since Linux 2.6.39
	}
	return time.Duration(t.Nano())
}
