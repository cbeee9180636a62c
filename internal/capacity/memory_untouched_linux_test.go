package capacity

import (
	"bytes"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"syscall"
	"testing"
	"unsafe"
)

func TestTheUntouchedHeapTakesNoMemoryEvenAfterACollection(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	runtime.KeepAlive(bytes.Repeat([]byte{1}, 64<<20))
	runtime.GC()

	KeepBallast(48 << 20)
	defer dropBallast()
	untouched := *ballast.Load()

	resident := make([]byte, len(untouched)/os.Getpagesize())
	_, _, errno := syscall.Syscall(syscall.SYS_MINCORE, uintptr(unsafe.Pointer(&untouched[0])), uintptr(len(untouched)), uintptr(unsafe.Pointer(&resident[0])))
	if errno != 0 {
		t.Skipf("the system does not say which pages are resident: %v", errno)
	}
	if slices.ContainsFunc(resident, func(page byte) bool { return page&1 != 0 }) {
		t.Error("some of its pages are resident")
	}
}
