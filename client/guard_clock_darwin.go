package client

import (
	"encoding/binary"
	"syscall"
	"time"
)

// sinceBoot computes CLOCK_MONOTONIC as Apple's C library does, because package syscall cannot read it. That
// clock is the time of day minus kern.boottime. Setting the time moves both, and a sleep moves only the first.
func sinceBoot() (time.Duration, bool) {
	for {
		var now syscall.Timeval
		before, err := syscall.Sysctl("kern.boottime")
		if err != nil || len(before) < 12 || syscall.Gettimeofday(&now) != nil {
			return 0, false
		}
		if after, _ := syscall.Sysctl("kern.boottime"); after == before { // or else the time has just been set
			raw := []byte(before) // a struct timeval
			boot := syscall.Timeval{Sec: int64(binary.NativeEndian.Uint64(raw)), Usec: int32(binary.NativeEndian.Uint32(raw[8:]))}
			return time.Duration(now.Nano() - boot.Nano()), true
		}
	}
}
