package client

import (
	"syscall"
	"time"
	"unsafe"
)

// bootClock returns CLOCK_BOOTTIME, or nil if a sandbox does not provide it.
func bootClock() func() time.Duration {
	read := func() (time.Duration, bool) {
		const clockBoottime = 7
		var t syscall.Timespec
		_, _, err := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&t)), 0)
		return time.Duration(t.Nano()), err == 0
	}
	if _, ok := read(); !ok {
		return nil
	}
	return func() time.Duration {
		now, ok := read()
		if !ok {
			panic("jeton: CLOCK_BOOTTIME can no longer be read")
		}
		return now
	}
}
