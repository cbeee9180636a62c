package client

import (
	"math/bits"
	"syscall"
	"time"
)

var getTickCount64 = syscall.NewLazyDLL("kernel32.dll").NewProc("GetTickCount64")

// sinceBoot reads GetTickCount64. Its steps of 10 to 16 ms are within the margin of a lease.
func sinceBoot() (time.Duration, bool) {
	if getTickCount64.Find() != nil {
		return 0, false
	}
	low, high, _ := getTickCount64.Call() // cannot fail
	millis := uint64(low)
	if bits.UintSize == 32 {
		millis |= uint64(high) << 32
	}
	return time.Duration(millis) * time.Millisecond, true
}
